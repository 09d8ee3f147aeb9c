package database

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/engine/database/redis"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// The plugin names of Vault and OpenBao. Either works with Redis and with Valkey.
const (
	redisPlugin  = "redis-database-plugin"
	valkeyPlugin = "valkey-database-plugin"
)

func isRedis(c *connection) bool { return c != nil && c.params() == (redisParams{}) }

func redisKind() kind {
	return kind{
		open:     func(s dbms.Settings) (server, error) { return redis.Open(s) },
		rotation: redis.Rotation,
		renewal:  redis.Renewal,
		template: redis.Template,
		maxName:  redis.MaxName,
	}
}

// redisConfig is the stored form of the parameters that only Redis has. ca_cert is stored as the connection's CA.
type redisConfig struct {
	Host        string `json:"host,omitempty"`
	Port        int    `json:"port,omitempty"`
	TLS         bool   `json:"tls,omitempty"`
	InsecureTLS bool   `json:"insecure_tls,omitempty"`
	Persistence string `json:"persistence,omitempty"`
	SingleNode  bool   `json:"single_node,omitempty"`
	// SaveOptional is set for a new connection, and cleared permanently once ACL SAVE is permitted.
	SaveOptional bool `json:"save_optional,omitempty"`
}

// savesIfPossible reports whether persistence_mode is auto.
func (r redisConfig) savesIfPossible() bool {
	return r.Persistence == "" || r.Persistence == redis.PersistAuto
}

// RedisDetails are the Details of a connection to Redis or Valkey.
type RedisDetails struct {
	Host        string `json:"host,omitempty"`
	Port        int    `json:"port,omitempty"`
	TLS         bool   `json:"tls,omitempty"`
	InsecureTLS bool   `json:"insecure_tls,omitempty"`
	CACert      string `json:"ca_cert,omitempty"`
	Persistence string `json:"persistence_mode,omitempty" enum:"auto,aclfile,rewrite,none"`
	SingleNode  bool   `json:"single_node,omitempty"`
}

func redisFields() []engine.Field {
	return []engine.Field{
		{Name: "host", Help: "Redis and Valkey: host name or IP address."},
		{Name: "port", Type: engine.Int, Help: "Redis and Valkey: TCP port."},
		{Name: "tls", Type: engine.Bool, Help: "Redis and Valkey: connect with TLS."},
		{Name: "insecure_tls", Type: engine.Bool, Help: "Redis and Valkey: do not verify the server's certificate."},
		{Name: "ca_cert", Help: "Redis and Valkey: CA of the server's certificate, in PEM."},
		{
			Name: "persistence_mode",
			Enum: []string{"auto", "aclfile", "rewrite", "none"},
			Help: "Redis and Valkey: how users are saved to disk. " +
				"With \"auto\", ACL SAVE runs if the database has an ACL file. With \"aclfile\", ACL SAVE always runs. " +
				"With \"rewrite\", ACL SAVE runs if there is an ACL file, and CONFIG REWRITE runs otherwise. " +
				"With \"none\", users are not saved.",
		},
		{
			Name: "single_node",
			Type: engine.Bool,
			Help: "Redis and Valkey: allow connecting to a node that has replicas or is in a cluster. " +
				"Users are created only on the node that this connection points to.",
		},
	}
}

type redisParams struct{}

func (redisParams) names() []string {
	return []string{
		"host",
		"port",
		"tls",
		"insecure_tls",
		"ca_cert",
		"tls_certificate",
		"private_key",
		"persistence_mode",
		"single_node",
		"connection_url",
	}
}

func (redisParams) readParams(c *connection, d engine.Data) error {
	r := &c.Redis
	isNew := r.Host == ""

	readStrings(d, map[string]*string{
		"host":             &r.Host,
		"ca_cert":          &c.CA,
		"tls_certificate":  &c.Certificate,
		"private_key":      &c.Key,
		"persistence_mode": &r.Persistence,
	})
	readBools(d, map[string]*bool{"tls": &r.TLS, "insecure_tls": &r.InsecureTLS, "single_node": &r.SingleNode})
	neverSaved := isNew || r.SaveOptional
	r.SaveOptional = neverSaved && r.savesIfPossible()
	if d.Has("port") {
		r.Port = int(min(max(d.Int("port"), -1), 1<<16)) // an invalid port must not wrap around to a valid one
	}

	if d.String("connection_url") != "" {
		if d.String("host") != "" {
			return engine.Invalidf("set either connection_url, or host and port")
		}
		if err := readRedisURL(c, d.String("connection_url")); err != nil {
			return err
		}
	}
	return checkRandomNames(c)
}

// readRedisURL stores the parts of a connection_url as separate parameters, so that the password can be rotated.
// It never turns TLS off.
func readRedisURL(c *connection, raw string) error {
	u, err := url.Parse(strings.Replace(raw, "{{username}}:{{password}}@", "", 1))
	if err != nil || !isRedisURL(u) {
		return engine.Invalidf("connection_url must have the form valkey://user:password@host:6379, without options; " +
			"use valkeys:// or rediss:// for TLS")
	}

	c.Redis.Host = u.Hostname()
	c.Redis.Port, _ = strconv.Atoi(cmp.Or(u.Port(), "6379")) // it has only digits, and redis.Open checks the range
	c.Redis.TLS = c.Redis.TLS || u.Scheme == "rediss" || u.Scheme == "valkeys"

	if password, ok := u.User.Password(); ok {
		c.Username, c.Password = cmp.Or(u.User.Username(), "default"), password
	} else {
		c.Username = cmp.Or(u.User.Username(), c.Username)
	}
	if unquotable(c.Username) {
		return engine.Invalidf("connection_url: %s", quotable)
	}
	return nil
}

// isRedisURL reports whether u has a Redis or Valkey scheme, and at most a database number after its address.
func isRedisURL(u *url.URL) bool {
	hasExtras := u.RawQuery != "" || u.Fragment != "" || strings.Trim(u.Path, "/0123456789") != ""
	return slices.Contains([]string{"redis", "rediss", "valkey", "valkeys"}, u.Scheme) && !hasExtras
}

// checkRandomNames rejects a username_template that could collide with an existing user. Redis has no create-if-absent,
// and revoking an interrupted creation deletes whichever user has that name.
func checkRandomNames(c *connection) error {
	for _, input := range []string{"a", strings.Repeat("a", 64)} { // a long name can push the random part out of a truncate
		if err := checkRandomNamesFor(c, input, input); err != nil {
			return err
		}
	}
	return nil
}

// checkRandomNamesFor checks one caller and role. Each request needs it, because a template can have a branch for either.
func checkRandomNamesFor(c *connection, displayName, role string) error {
	const samples, minRandom = 16, 10
	var first string
	varies := map[int]bool{} // the positions at which a name differs from the first
	for n := 0; n < samples && len(varies) < minRandom; n++ {
		name, err := c.username(redisKind(), displayName, role)
		if err != nil {
			return engine.Invalidf("%v", err)
		}
		first = cmp.Or(first, name)
		for i := range min(len(first), len(name)) {
			if name[i] != first[i] {
				varies[i] = true
			}
		}
	}

	if len(varies) < minRandom || strings.Contains(first, " ") {
		return engine.Invalidf("username_template must generate names with at least %d random characters and no spaces for every role, "+
			"even if its name is long: use {{random 20}}", minRandom)
	}
	return nil
}

// readRedisRole validates a role's ACL rules, and warns about ignored statements. It stores a string of rules verbatim.
// If "[]" were unpacked like SQL statements, it would select the default, which allows reading all keys.
func readRedisRole(r *role, d engine.Data) (warnings []string, err error) {
	var rules string
	if err := json.Unmarshal(d.Raw("creation_statements"), &rules); err == nil && strings.TrimSpace(rules) != "" {
		r.Creation = []string{rules}
	}
	if _, err := redis.ParseRules(r.Creation); err != nil {
		return nil, engine.Invalidf("%v", err)
	}

	if len(r.Revocation)+len(r.Rollback)+len(r.Renewal) > 0 {
		warnings = append(warnings, "Redis and Valkey use only creation_statements and ignore the other statements. "+
			"A revocation always deletes the user")
	}
	return warnings, nil
}

// importRedis adjusts an imported connection so that it behaves as it did on the old server.
func importRedis(r mountimport.Record) {
	r.Set("single_node", true)                                              // the old server never checked for other nodes
	r.Drop("username_template", "tls_ca", "tls_certificate", "private_key") // it stored these, and ignored them
	if r.IsBlank("host") {
		return
	}
	r.Drop("connection_url")
	if tls, _ := strconv.ParseBool(strings.Trim(string(r["tls"]), `"`)); !tls {
		r.Drop("ca_cert")
	}
}

func (redisParams) apply(c *connection, s *dbms.Settings) { s.Redis = dbms.Redis(c.Redis) }

func (redisParams) addDetails(c *connection, d *Details) {
	r := c.Redis
	d.Certificate = c.Certificate
	d.RedisDetails = RedisDetails{
		Host:        r.Host,
		Port:        r.Port,
		TLS:         r.TLS,
		InsecureTLS: r.InsecureTLS,
		CACert:      c.CA,
		Persistence: r.Persistence,
		SingleNode:  r.SingleNode,
	}
}
