package database

import (
	"cmp"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/engine/database/postgres"
)

func sqlFields() []engine.Field {
	return []engine.Field{
		{Name: "connection_url", Help: "Connection string, with {{username}} and {{password}} as placeholders."},
		{Name: "max_open_connections", Type: engine.Int, Help: "Maximum number of open connections. 0 means 4, and -1 is unlimited."},
		{
			Name: "max_idle_connections",
			Type: engine.Int,
			Help: "Maximum number of idle connections. 0 uses the value of max_open_connections, and -1 allows no idle connections.",
		},
		{Name: "max_connection_lifetime", Type: engine.Duration, Help: "Maximum lifetime of a connection. 0 is unlimited."},
		{Name: "disable_escaping", Type: engine.Bool, Help: "Do not URL-escape the username and password."},
		{
			Name: "password_authentication",
			Enum: []string{"password", "scram-sha-256"},
			Help: "How passwords are sent to the database: password (unhashed) or scram-sha-256 (hashed).",
		},
		{Name: "tls_ca", Help: "CA of the database's certificate, in PEM."},
		{Name: "tls_certificate", Help: "Client certificate, in PEM."},
		{Name: "private_key", Help: "Private key of the client certificate, in PEM format. It is never returned."},
	}
}

// sqlParams implements the part of params that all SQL databases share.
type sqlParams struct{}

func (sqlParams) names() []string {
	return []string{
		"connection_url",
		"max_open_connections",
		"max_idle_connections",
		"max_connection_lifetime",
		"disable_escaping",
		"tls_ca",
	}
}

// readSQLParams stores the shared parameters. masked returns a connection_url as a read shows it.
func (sqlParams) readSQLParams(c *connection, d engine.Data, masked func(string) string) error {
	if err := c.readURL(d, masked); err != nil {
		return err
	}

	readStrings(d, map[string]*string{"tls_ca": &c.CA})
	if d.Has("max_open_connections") {
		c.MaxOpen = clampLimit(d.Int("max_open_connections"))
	}
	if d.Has("max_idle_connections") {
		c.MaxIdle = clampLimit(d.Int("max_idle_connections"))
	}
	if d.Has("max_connection_lifetime") {
		c.MaxLifetime = int64(d.Duration("max_connection_lifetime").Seconds())
	}
	if d.Has("disable_escaping") {
		c.Escaped = d.Bool("disable_escaping")
	}
	return nil
}

// readURL ignores a masked connection_url that a client read and wrote back. It rejects an edited or outdated
// masked URL, because the mask would replace the password.
func (c *connection) readURL(d engine.Data, masked func(string) string) error {
	const stars = "*****"
	url := d.String("connection_url")
	if !d.Has("connection_url") || url == masked(c.URL) {
		return nil
	}

	hasUnmaskedURL := c.URL != "" && !strings.Contains(c.URL, stars) // a copy from another server starts with the mask
	if hasUnmaskedURL && strings.Contains(url, stars) {
		return engine.Invalidf("connection_url contains *****, the mask that responses show instead of the password: " +
			"replace the asterisks with the real password. Or replace them with {{password}}, and set the password parameter")
	}

	c.URL = url
	return nil
}

func (sqlParams) apply(*connection, *dbms.Settings) {}

func (sqlParams) addDetails(c *connection, d *Details) {
	d.CA = c.CA
	d.MaxOpen = &c.MaxOpen
	d.MaxIdle = &c.MaxIdle
	d.MaxLifetime = (time.Duration(c.MaxLifetime) * time.Second).String()
	d.Escaped = &c.Escaped
}

type postgresParams struct{ sqlParams }

func (p postgresParams) names() []string {
	return append(p.sqlParams.names(), "password_authentication", "tls_certificate", "private_key")
}

func (p postgresParams) readParams(c *connection, d engine.Data) error {
	if err := p.readSQLParams(c, d, postgres.Mask); err != nil {
		return err
	}

	readStrings(d, map[string]*string{"tls_certificate": &c.Certificate, "private_key": &c.Key})
	if d.Has("password_authentication") {
		method := cmp.Or(d.String("password_authentication"), "password")
		c.Hash = method == "scram-sha-256"
		if method != "password" && method != "scram-sha-256" {
			return engine.Invalidf("password_authentication must be password or scram-sha-256")
		}
	}

	if c.URL == "" {
		return engine.Invalidf("connection_url is required: " +
			"use a URL such as postgresql://{{username}}:{{password}}@db.example.com:5432/app")
	}
	return nil
}

func (p postgresParams) addDetails(c *connection, d *Details) {
	p.sqlParams.addDetails(c, d)
	d.URL = postgres.Mask(c.URL)
	d.Authentication = c.authentication()
	d.Certificate = c.Certificate
}

func (c *connection) authentication() string {
	if c.Hash {
		return "scram-sha-256"
	}
	return "password"
}

// maxOpen returns the limit on open connections. The default is applied here, so that a stored 0 reads back as 0.
func (c *connection) maxOpen() int { return cmp.Or(c.MaxOpen, defaultOpen) }

// maxIdle returns the limit on idle connections. A stored 0 means the open limit, and reads back as 0.
func (c *connection) maxIdle() int {
	exceedsOpen := c.maxOpen() > 0 && c.MaxIdle > c.maxOpen()
	if c.MaxIdle == 0 || exceedsOpen {
		return max(c.maxOpen(), 0)
	}
	return c.MaxIdle
}

func clampLimit(n int64) int { return int(min(max(n, -1), 10_000)) }
