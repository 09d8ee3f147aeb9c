package database

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/mysqltest"
)

// mysqlCreation creates two accounts, so that a crash can fall between them.
const mysqlCreation = `CREATE USER '{{name}}'@'127.0.0.1' IDENTIFIED BY '{{password}}'; CREATE USER '{{name}}'@'10.%' IDENTIFIED BY '{{password}}';
GRANT SELECT ON app.* TO '{{name}}'@'127.0.0.1';`

// newMySQL starts a server whose user keeper has only the privileges that docs/guides/mysql.md lists.
func newMySQL(t *testing.T) *mysqltest.Server {
	db := mysqltest.New(t)
	db.Query(t, `CREATE USER keeper IDENTIFIED BY 'first'; CREATE USER app IDENTIFIED BY 'first';
		GRANT CREATE USER ON *.* TO keeper; GRANT SELECT (User, Host) ON mysql.user TO keeper; GRANT SELECT ON app.* TO keeper WITH GRANT OPTION`)
	return db
}

func startMySQL(t *testing.T) realDatabase {
	db := newMySQL(t)
	return realDatabase{
		addr: db.Addr(), creation: mysqlCreation, login: db.Login,
		config: func(addr string) object {
			return object{"plugin_name": mysqlPlugin, "connection_url": "{{username}}:{{password}}@tcp(" + addr + ")/"}
		},
		dynamicUsers: func() []string { return db.Users(t, "v-") },
	}
}

func newMount(t *testing.T) *mounted {
	m := &mounted{enginetest.New(t, storage.NewMem(), "database/", Factory, nil), t}
	t.Cleanup(m.Engine.(engine.Closer).Close)
	return m
}

// mountMySQL returns an engine with the connection my and the role reader.
func mountMySQL(t *testing.T, db *mysqltest.Server) *mounted {
	m := newMount(t)
	m.Before = func(req *engine.Request) { req.Caller.DisplayName = `token-'; DROP` }
	m.must(engine.Update, "config/my", object{"plugin_name": mysqlPlugin, "connection_url": db.URL(), "username": "keeper", "password": "first", "allowed_roles": "*"})
	m.must(engine.Update, "roles/reader", object{"db_name": "my", "creation_statements": mysqlCreation})
	return m
}

func TestMySQL(t *testing.T) {
	db := newMySQL(t)
	t.Run("dynamic user", func(t *testing.T) { testMySQLDynamicUser(t, db) })
	t.Run("existing user", func(t *testing.T) { testMySQLExistingUser(t, db) })
	t.Run("partial rotation", func(t *testing.T) { testMySQLPartialRotation(t, db) })
	t.Run("rotation", func(t *testing.T) { testMySQLRotation(t, db) }) // last: it changes the password of keeper
}

func testMySQLDynamicUser(t *testing.T, db *mysqltest.Server) {
	m := mountMySQL(t, db)
	for plugin, want := range map[string]string{
		mysqlPlugin: `^v-token-___D-reader-\w{12}$`, mysqlAuroraPlugin: `^v-read-\w{9}$`, mysqlRDSPlugin: `^v-read-\w{9}$`, mysqlLegacyPlugin: `^v-read-\w{9}$`,
	} {
		m.must(engine.Update, "config/my", object{"plugin_name": plugin})
		resp := m.response(engine.Read, "creds/reader")
		creds := resp.Data.(Credentials)
		if err := db.Login(creds.Username, creds.Password); err != nil || !regexp.MustCompile(want).MatchString(creds.Username) {
			t.Errorf("%s created %q: %v", plugin, creds.Username, err)
		}
		if _, err := m.Renew(*resp.Lease); err != nil {
			t.Error(err)
		}
		for range 2 { // the second time, the user is already gone
			if err := m.Revoke(resp.Lease.Revoke); err != nil || len(db.Users(t, "v-")) > 0 {
				t.Errorf("after the revocation: %v, users %q", err, db.Users(t, "v-"))
			}
		}
	}
	// A refusal halfway leaves an account, so the lease must be revoked.
	m.must(engine.Update, "roles/reader", object{"creation_statements": mysqlCreation + "GRANT NOTHING"})
	resp, err := m.Do(engine.Read, "creds/reader", nil)
	if _, nothing := errors.AsType[engine.NothingDone](err); engine.KindOf(err) != engine.Upstream || nothing {
		t.Fatalf("a wrong statement: %#v", err)
	}
	if err := m.Revoke(resp.Lease.Revoke); err != nil || len(db.Users(t, "v-")) > 0 {
		t.Errorf("after the revocation: %v, users %q", err, db.Users(t, "v-"))
	}
}

// A name that is taken, on any host, is neither changed nor dropped: not by the rollback, and not by the lease.
func testMySQLExistingUser(t *testing.T, db *mysqltest.Server) {
	m := mountMySQL(t, db)
	m.must(engine.Update, "config/my", object{"username_template": "app"})
	m.must(engine.Update, "roles/reader", object{"rollback_statements": "DROP USER '{{name}}'"})
	for _, c := range []struct{ password, why string }{{"first", "already has a user"}, {"wrong", "username and password"}} {
		m.must(engine.Update, "config/my", object{"password": c.password, "verify_connection": false})
		_, err := m.Do(engine.Read, "creds/reader", nil)
		if _, nothing := errors.AsType[engine.NothingDone](err); !nothing || !strings.Contains(err.Error(), c.why) {
			t.Errorf("got %#v, want NothingDone with %q", err, c.why)
		}
		if hosts := db.Hosts(t, "app"); !slices.Equal(hosts, []string{"%"}) || db.Login("app", "first") != nil {
			t.Fatalf("the existing user has changed: hosts %q", hosts)
		}
	}
}

// The first statement changes the password, and the second is refused. The new password must not be forgotten.
func testMySQLPartialRotation(t *testing.T, db *mysqltest.Server) {
	const partial = "ALTER USER '{{name}}' IDENTIFIED BY '{{password}}'; GRANT NOTHING"
	db.Query(t, `CREATE USER half IDENTIFIED BY 'first'; GRANT CREATE USER ON *.* TO half; CREATE USER fresh IDENTIFIED BY 'first'`)
	m := mountMySQL(t, db)
	m.fails(engine.Update, "static-roles/fresh", object{"db_name": "my", "username": "fresh", "rotation_period": "1h", "rotation_statements": partial}, engine.Upstream, "error 1064")
	if s := m.static("fresh"); s == nil || db.Login("fresh", s.Pending) != nil {
		t.Error("the password of a new static role is lost")
	}
	m.must(engine.Delete, "static-roles/fresh", nil)

	m.must(engine.Update, "config/my", object{"username": "half", "root_rotation_statements": partial})
	m.fails(engine.Update, "rotate-root/my", nil, engine.Upstream, "may or may not have changed")
	m.must(engine.Update, "rotate-root/my", nil)
	if c := m.connection("my"); c.Root.Pending != "" || db.Login("half", c.Password) != nil {
		t.Error("the stored password does not log in")
	}
}

func testMySQLRotation(t *testing.T, db *mysqltest.Server) {
	db.Query(t, `CREATE USER app@'127.0.0.1' IDENTIFIED BY 'first'; CREATE USER keeper@'127.0.0.%' IDENTIFIED BY 'first';
		GRANT ALL ON *.* TO keeper@'127.0.0.%'`)
	m := mountMySQL(t, db)
	m.fails(engine.Update, "static-roles/none", object{"db_name": "my", "username": "none", "rotation_period": "1h"}, engine.Upstream, "no user with this name")
	m.fails(engine.Read, "static-creds/none", nil, engine.Invalid, "unknown role")
	m.must(engine.Update, "static-roles/app", object{"db_name": "my", "username": "app", "rotation_period": "1h"})
	m.must(engine.Update, "rotate-root/my", nil)
	m.must(engine.Update, "rotate-role/app", nil)
	passwords := map[string]string{"app": fmt.Sprint(m.must(engine.Read, "static-creds/app", nil)["password"]), "keeper": m.connection("my").Password}
	for _, then := range []string{`DROP USER app@'127.0.0.1', keeper@'127.0.0.%'`, `DO 1`} { // the drop exposes the accounts on %
		for user, password := range passwords {
			if err := db.Login(user, password); err != nil || db.Login(user, "first") == nil {
				t.Errorf("%s on %q: only the new password must log in: %v", user, db.Hosts(t, user), err)
			}
		}
		db.Query(t, then)
	}
}

func TestMySQLNamesStayUnique(t *testing.T) {
	const long = "kubernetes-production-payments-frontend"
	for template, want := range map[string]string{
		"": `^v-kubernetes-kubernetes-\w{8}$`,
		`{{printf "%s-%s" .DisplayName (random 20) | truncate 32}}`:             `^kubernetes-production-pa[a-z2-7]{8}$`,
		`{{printf "%.29s-%s" .DisplayName uuid | truncate 32}}`:                 `^kubernetes-production-pa[a-z2-7]{8}$`,
		`{{printf "%s-%s" .RoleName unix_time | truncate 16 | replace "-" ""}}`: `^kuberne[a-z2-7]{8}$`,
		`{{printf "%s-%s" (.RoleName | truncate 4) uuid | truncate 16}}`:        `^kube-[0-9a-f]{8}-[0-9a-f]{2}$`,
		`{{.RoleName | truncate 12}}_{{random 7 | uppercase}}`:                  `^kubernetes-p_[A-Z0-9]{7}$`,
	} {
		seen := map[string]bool{}
		for range 50 {
			name, err := (&connection{Template: template}).username(kinds()[mysqlPlugin], long, long)
			if err != nil || seen[name] || !regexp.MustCompile(want).MatchString(name) {
				t.Fatalf("%s generates %q, want a new one like %s: %v", template, name, want, err)
			}
			seen[name] = true
		}
	}
}

func TestMySQLParameters(t *testing.T) {
	const url = "root:p@s/s:(word)@tcp(127.0.0.1:1)/app?timeout=1s"
	m := newMount(t)
	m.must(engine.Update, "config/my", object{"plugin_name": mysqlPlugin, "connection_url": url, "verify_connection": false, "tls_server_name": "db", "tls_skip_verify": true})
	details := m.must(engine.Read, "config/my", nil)["connection_details"].(object)
	if details["connection_url"] != "root:*****@tcp(127.0.0.1:1)/app?timeout=1s" || details["tls_server_name"] != "db" || details["tls_skip_verify"] != true {
		t.Errorf("details %v", details)
	}
	m.must(engine.Update, "config/my", details) // what was read can be written back
	page := string(must(os.ReadFile("../../docs/format/database.md")))
	if got := string(must(json.Marshal(m.connection("my")))); !strings.Contains(page, "\n"+got+"\n") {
		t.Errorf("stored %s, which is not the vector", got)
	}
	for why, change := range map[string]object{
		"does not accept private_key":      {"private_key": "x"},
		"tls_certificate_key must contain": {"tls_certificate_key": "x"},
		"connection_url is required":       {"connection_url": ""},
		"cannot connect":                   {"verify_connection": true},
	} {
		m.fails(engine.Update, "config/my", change, engine.Invalid, why)
	}
}

// A form shows the masked connection_url, and sends it back with an edit.
func TestMaskNeverReplacesAPassword(t *testing.T) {
	m := newMount(t)
	for _, c := range []struct{ plugin, url, edit string }{
		{mysqlPlugin, "root:secret@tcp(127.0.0.1:1)/", "?timeout=5s"},
		{plugin, "postgresql://root:secret@127.0.0.1:1/app", "?sslmode=disable"},
		{plugin, "postgresql://root@127.0.0.1:1/app?password=secret", "&sslmode=disable"},
		{plugin, "host=127.0.0.1 port=1 user=root password=secret", " sslmode=disable"},
	} {
		m.must(engine.Update, "config/db", object{"plugin_name": c.plugin, "connection_url": c.url, "verify_connection": false})
		shown := fmt.Sprint(m.must(engine.Read, "config/db", nil)["connection_details"].(object)["connection_url"])
		m.fails(engine.Update, "config/db", object{"connection_url": shown + c.edit}, engine.Invalid, "the mask that responses show instead of the password")
		if got := m.connection("db").URL; got != c.url {
			t.Errorf("stored %s, want %s", got, c.url)
		}
		m.must(engine.Update, "config/db", object{"connection_url": c.url + c.edit})
		m.must(engine.Update, "config/db", object{"connection_url": strings.Replace(c.url, "secret", "{{password}}", 1), "password": "secret"})
		m.fails(engine.Update, "config/db", object{"connection_url": shown}, engine.Invalid, "the mask that responses show instead of the password")
		m.must(engine.Delete, "config/db", nil)
	}
}

// PostgreSQL has always ignored tls_skip_verify, and ignoring it weakens nothing.
func TestPostgreSQLIgnoresSkipVerify(t *testing.T) {
	resp, err := newMount(t).Do(engine.Update, "config/pg", object{"plugin_name": "postgresql-database-plugin", "connection_url": "postgresql://u:p@127.0.0.1:1/app",
		"verify_connection": false, "tls_skip_verify": true})
	if err != nil || !strings.Contains(fmt.Sprint(resp.Warnings), "tls_skip_verify is ignored") {
		t.Errorf("got %v, %v", resp, err)
	}
}
