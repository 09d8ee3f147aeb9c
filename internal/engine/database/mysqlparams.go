package database

import (
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/engine/database/mysql"
)

// Vault's plugin names for MySQL and MariaDB. They differ only in their default username_template.
const (
	mysqlPlugin       = "mysql-database-plugin"
	mysqlAuroraPlugin = "mysql-aurora-database-plugin"
	mysqlRDSPlugin    = "mysql-rds-database-plugin"
	mysqlLegacyPlugin = "mysql-legacy-database-plugin"
)

// The default templates. MySQL limits usernames to 32 characters, or 16 before 5.7.
const (
	mysqlTemplate      = `{{ printf "v-%s-%s-%s" (.DisplayName | truncate 10) (.RoleName | truncate 10) (random 20) | truncate 32 }}`
	mysqlShortTemplate = `{{ printf "v-%s-%s" (.RoleName | truncate 4) (random 20) | truncate 16 }}`
)

// mysqlKind uses MariaDB's limit as maxName. A server with a lower limit rejects the name itself.
func mysqlKind(template string) kind {
	return kind{
		open:       func(s dbms.Settings) (server, error) { return mysql.Open(s) },
		rotation:   mysql.Rotation,
		template:   template,
		maxName:    128,
		keepUnique: true,
	}
}

// importedRotation makes Vault's default rotation for MySQL explicit on import.
// Vault always changes the account for host %, while our default may choose another.
func importedRotation(plugin string, statements []string) []string {
	if len(statements) > 0 || paramsOf(plugin) != (mysqlParams{}) {
		return statements
	}
	return []string{`ALTER USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'`}
}

// mysqlConfig is the stored form of the parameters that only MySQL has. tls_certificate_key is stored as the connection's Key.
type mysqlConfig struct {
	ServerName string `json:"tls_server_name,omitempty"`
	SkipVerify bool   `json:"tls_skip_verify,omitempty"`
}

// MySQLDetails are the Details of a connection to MySQL or MariaDB.
type MySQLDetails struct {
	ServerName string `json:"tls_server_name,omitempty"`
	SkipVerify bool   `json:"tls_skip_verify,omitempty"`
}

func mysqlFields() []engine.Field {
	return []engine.Field{
		{
			Name: "tls_certificate_key",
			Help: "MySQL and MariaDB: client certificate and its private key, in PEM format. It is never returned.",
		},
		{Name: "tls_server_name", Help: "MySQL and MariaDB: host name that the server's certificate must have."},
		{
			Name: "tls_skip_verify",
			Type: engine.Bool,
			Help: "MySQL and MariaDB: do not verify the server's certificate. If tls_ca is set, only the host name check is skipped.",
		},
	}
}

type mysqlParams struct{ sqlParams }

func (p mysqlParams) names() []string {
	return append(p.sqlParams.names(), "tls_certificate_key", "tls_server_name", "tls_skip_verify")
}

func (p mysqlParams) readParams(c *connection, d engine.Data) error {
	if err := p.readSQLParams(c, d, mysql.Mask); err != nil {
		return err
	}
	readStrings(d, map[string]*string{"tls_certificate_key": &c.Key, "tls_server_name": &c.MySQL.ServerName})
	readBools(d, map[string]*bool{"tls_skip_verify": &c.MySQL.SkipVerify})
	if c.URL == "" {
		return engine.Invalidf("connection_url is required: use a value such as %s", mysql.Example)
	}
	return nil
}

func (mysqlParams) apply(c *connection, s *dbms.Settings) { s.MySQL = dbms.MySQL(c.MySQL) }

func (p mysqlParams) addDetails(c *connection, d *Details) {
	p.sqlParams.addDetails(c, d)
	d.URL = mysql.Mask(c.URL)
	d.MySQLDetails = MySQLDetails(c.MySQL)
}
