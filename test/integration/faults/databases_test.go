//go:build faults

package faults

import (
	"crypto/sha256"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/gobuild"
	"github.com/strongroom/strongroom/test/helpers/mysqltest"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

func databaseOperations() []string {
	return []string{"issue", "revoke", "expire", "create role", "rotate role", "rotate root"}
}

func (tr *trial) admin() string      { return tr.name + "_admin" }
func (tr *trial) app() string        { return tr.name + "_app" }
func (tr *trial) userPrefix() string { return tr.name + "_v" }

// mountDatabase mounts the database engine, and returns what all databases have in common.
func mountDatabase(tr *trial, connection object, creation string, login func(user, password string) error) accounts {
	connection["username"], connection["password"], connection["allowed_roles"] = tr.admin(), firstPassword, "*"
	connection["username_template"] = tr.userPrefix() + "{{random 20}}"
	tr.enable("database")
	tr.write(tr.name+"/config/db", connection)
	tr.write(tr.name+"/roles/reader", object{"db_name": "db", "creation_statements": creation})
	return accounts{
		issue: func() (*api.Secret, error) { return tr.server.Logical().Read(tr.name + "/creds/reader") },
		works: func(s *api.Secret) error { return login(s.Data["username"].(string), s.Data["password"].(string)) },
		role:  tr.name + "/static-roles/app", creds: tr.name + "/static-creds/app",
		rotateRole: tr.name + "/rotate-role/app", rotateRoot: tr.name + "/rotate-root/db",
		roleParams: object{"db_name": "db", "username": tr.app(), "rotation_period": "24h"},
		login:      func(password string) error { return login(tr.app(), password) },
	}
}

func startPostgres(t *testing.T, _ *suite) service {
	db := pgtest.New(t, "-c", "max_connections=1000")
	return service{addr: db.Addr(), operations: append(databaseOperations(), "renew"), mount: func(tr *trial) accounts {
		db.Query(tr, fmt.Sprintf("CREATE ROLE %s LOGIN CREATEROLE PASSWORD '%[3]s'; CREATE ROLE %[2]s LOGIN PASSWORD '%[3]s' ADMIN %[1]s", tr.admin(), tr.app(), firstPassword))
		a := mountDatabase(tr, object{"plugin_name": "postgresql-database-plugin", "connection_url": "postgresql://{{username}}:{{password}}@" + tr.proxy.addr() + "/postgres?sslmode=disable"},
			`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'; ALTER ROLE "{{name}}" VALID UNTIL '{{expiration}}'`, db.Login)
		a.users = func() []string {
			return db.Query(tr, "SELECT rolname FROM pg_roles WHERE starts_with(rolname, '"+tr.userPrefix()+"')")
		}
		a.allow = func(yes bool) { // a transaction that changes the administrator's password has locked its row
			db.Query(tr, fmt.Sprintf("SET lock_timeout = '1s'; DO $$ BEGIN ALTER ROLE %s %s; EXCEPTION WHEN lock_not_available THEN END $$",
				tr.admin(), map[bool]string{true: "LOGIN CREATEROLE", false: "NOLOGIN NOCREATEROLE"}[yes]))
		}
		return a
	}}
}

func startMariaDB(t *testing.T, _ *suite) service {
	return mariaDBService(mysqltest.New(t, "--max-connections=1000"))
}

// startMariaDBWithStatements rotates two accounts. MariaDB commits each statement, so a rotation can stop between them.
func startMariaDBWithStatements(t *testing.T, _ *suite) service {
	db := mysqltest.New(t, "--max-connections=1000")
	return service{addr: db.Addr(), operations: []string{"create role", "rotate role"}, mount: func(tr *trial) accounts {
		a := mariaDBService(db).mount(tr)
		db.Query(tr, fmt.Sprintf("CREATE USER %s@'127.0.0.1' IDENTIFIED BY '%s'", tr.app(), firstPassword))
		a.roleParams["rotation_statements"] = `ALTER USER '{{name}}'@'127.0.0.1' IDENTIFIED BY '{{password}}'; ALTER USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'`
		return a
	}}
}

func mariaDBService(db *mysqltest.Server) service {
	return service{addr: db.Addr(), operations: databaseOperations(), mount: func(tr *trial) accounts {
		db.Query(tr, fmt.Sprintf(`CREATE USER %s IDENTIFIED BY '%[3]s', %[2]s IDENTIFIED BY '%[3]s';
			GRANT SELECT ON app.* TO %[1]s WITH GRANT OPTION`, tr.admin(), tr.app(), firstPassword))
		// A session keeps the privileges that it had at its login, but a new limit applies to it.
		allow := func(yes bool) {
			db.Query(tr, fmt.Sprintf(map[bool]string{
				true:  "GRANT CREATE USER ON *.* TO %s WITH MAX_QUERIES_PER_HOUR 1000000",
				false: "REVOKE CREATE USER ON *.* FROM %s; GRANT USAGE ON *.* TO %[1]s WITH MAX_QUERIES_PER_HOUR 1",
			}[yes], tr.admin()))
		}
		allow(true)
		a := mountDatabase(tr, object{"plugin_name": "mysql-database-plugin", "connection_url": "{{username}}:{{password}}@tcp(" + tr.proxy.addr() + ")/"},
			`CREATE USER '{{name}}'@'127.0.0.1' IDENTIFIED BY '{{password}}'; CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}';
			GRANT SELECT ON app.* TO '{{name}}'@'127.0.0.1'`, db.Login)
		a.allow, a.users = allow, func() []string { return db.Users(tr, tr.userPrefix()) }
		return a
	}}
}

func startRedis(t *testing.T, _ *suite) service {
	return redisService(t, func(addr string) object {
		host, port, _ := net.SplitHostPort(addr)
		return object{"plugin_name": "redis-database-plugin", "host": host, "port": port}
	})
}

// startPlugin registers a plugin on Vault's SDK whose database is a Redis.
func startPlugin(t *testing.T, s *suite) service {
	path := filepath.Join(s.pluginDir, "redisdb")
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-ldflags", "-s -w", "-o", path, "./redisdb")
	build.Dir, build.Env = "../plugins/testdata", append(os.Environ(), gobuild.Env()...)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the plugin: %v\n%s", err, out)
	}
	binary, err := os.ReadFile(path)
	must(t, err)
	svc := redisService(t, func(addr string) object { return object{"plugin_name": "redisdb", "address": addr} })
	svc.plugin = &api.RegisterPluginInput{Name: "redisdb", Type: api.PluginTypeDatabase, Command: "redisdb", SHA256: fmt.Sprintf("%x", sha256.Sum256(binary))}
	return svc
}

func redisService(t *testing.T, connection func(addr string) object) service {
	db := redistest.New(t, redistest.Options{})
	return service{addr: db.Addr(), operations: databaseOperations(), mount: func(tr *trial) accounts {
		db.RunCommand(tr, "ACL", "SETUSER", tr.admin(), "on", ">"+firstPassword, "+@all", "~*")
		db.RunCommand(tr, "ACL", "SETUSER", tr.app(), "on", ">"+firstPassword, "+@all", "~app:*")
		a := mountDatabase(tr, connection(tr.proxy.addr()), `["~*", "+@read"]`, db.Login)
		a.users = func() []string {
			return slices.DeleteFunc(db.Users(tr), func(name string) bool { return !strings.HasPrefix(name, tr.userPrefix()) })
		}
		a.allow = func(yes bool) {
			db.RunCommand(tr, "ACL", "SETUSER", tr.admin(), map[bool]string{true: "+acl", false: "-acl"}[yes])
		}
		return a
	}}
}
