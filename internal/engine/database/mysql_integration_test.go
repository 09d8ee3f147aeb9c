//go:build services

package database

import (
	"errors"
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/mysqltest"
)

// mysqlCreation creates two accounts, so that a crash can fall between them.
const mysqlCreation = `CREATE USER '{{name}}'@'127.0.0.1' IDENTIFIED BY '{{password}}'; CREATE USER '{{name}}'@'10.%' IDENTIFIED BY '{{password}}';
GRANT SELECT ON app.* TO '{{name}}'@'127.0.0.1';`

// newMySQL starts a server whose user keeper has only the privileges that Vault needs.
func newMySQL(t *testing.T) *mysqltest.Server {
	db := mysqltest.New(t)
	db.Query(t, `CREATE USER keeper IDENTIFIED BY 'first'; CREATE USER app IDENTIFIED BY 'first';
		GRANT CREATE USER ON *.* TO keeper; GRANT SELECT ON app.* TO keeper WITH GRANT OPTION`)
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
	t.Run("revocation", func(t *testing.T) { testMySQLRevocation(t, db) })
	t.Run("procedures", func(t *testing.T) { testMySQLProcedures(t, db) })
	t.Run("static role", func(t *testing.T) { testMySQLStaticRole(t, db) })
	t.Run("earlier static role", func(t *testing.T) { testMySQLEarlierStaticRole(t, db) })
	t.Run("partial rotation without a login", func(t *testing.T) { testMySQLPartialRotationWithoutLogin(t, db) })
	t.Run("partial rotation of another user", func(t *testing.T) { testMySQLPartialRotationOfOtherUser(t, db) })
	t.Run("dropped account", func(t *testing.T) { testMySQLDroppedAccount(t, db) })
	t.Run("renamed account", func(t *testing.T) { testMySQLRenamedAccount(t, db) })
	t.Run("without locking", func(t *testing.T) { testMySQLWithoutLocking(t, db) })
	t.Run("root rotation", func(t *testing.T) { testMySQLRootRotation(t, db) })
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
