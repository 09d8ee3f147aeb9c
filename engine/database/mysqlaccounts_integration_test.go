//go:build integration

package database

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/test/helpers/mysqltest"
)

// allowListing lets keeper read mysql.user until the test ends.
func allowListing(t *testing.T, db *mysqltest.Server) {
	db.Query(t, "GRANT SELECT (User, Host) ON mysql.user TO keeper")
	t.Cleanup(func() { db.Query(t, "REVOKE SELECT (User, Host) ON mysql.user FROM keeper") })
}

func wantError(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Errorf("got %v, want an error with %q", err, words)
	}
}

// withoutAccounts returns a lease's data as Vault's importer and earlier releases store it.
func withoutAccounts(revoke []byte) []byte {
	var l lent
	_ = json.Unmarshal(revoke, &l) // the engine encoded it
	l.Accounts = nil
	return must(json.Marshal(l))
}

// Someone else's account with the same name is neither changed nor dropped: not by the rollback, and not by the lease.
func testMySQLExistingUser(t *testing.T, db *mysqltest.Server) {
	m := mountMySQL(t, db)
	m.must(engine.Update, "config/my", object{"username_template": "app"})
	before := db.Query(t, "SHOW CREATE USER app")
	refused := func(why string) {
		t.Helper()
		_, err := m.Do(engine.Read, "creds/reader", nil)
		if _, nothing := errors.AsType[engine.NothingDone](err); !nothing || !strings.Contains(err.Error(), why) {
			t.Errorf("got %#v, want NothingDone with %q", err, why)
		}
		if after := db.Query(t, "SHOW CREATE USER app"); !slices.Equal(after, before) {
			t.Fatalf("the existing user has changed from %q to %q", before, after)
		}
	}
	resp := m.response(engine.Read, "creds/reader") // app@% is invisible, and no statement names it
	t.Run("listing", func(t *testing.T) {
		allowListing(t, db)
		wantError(t, m.Revoke(resp.Lease.Revoke), "did not create")
		refused("already has a user")
	})
	if err := m.Revoke(resp.Lease.Revoke); err != nil || !slices.Equal(db.Hosts(t, "app"), []string{"%"}) || db.Login("app", "first") != nil {
		t.Fatalf("%v, hosts %q", err, db.Hosts(t, "app"))
	}
	m.must(engine.Update, "roles/reader", object{"rollback_statements": "DROP USER '{{name}}'"})
	refused("already has a user")
	m.must(engine.Update, "roles/reader", object{"rollback_statements": "", "creation_statements": "CREATE USER IF NOT EXISTS '{{name}}'"})
	refused("already has a user")
	m.must(engine.Update, "config/my", object{"password": "wrong", "verify_connection": false})
	refused("username and password")

	// With skip-name-resolve, only CREATE USER notices this account on MariaDB.
	db.Query(t, "CREATE USER dormant@'old.example.test'; FLUSH PRIVILEGES")
	m.must(engine.Update, "config/my", object{"password": "first", "username_template": "dormant"})
	m.must(engine.Update, "roles/reader", object{"creation_statements": "CREATE USER '{{name}}'@'old.example.test'"})
	refused("no user was created")
}

// The connection may not list accounts. Revocation finds them whatever happened to the role.
func testMySQLRevocation(t *testing.T, db *mysqltest.Server) {
	const creation = mysqlCreation + "CREATE USER 'v-more-{{name}}'@'old.example.test'"
	for name, change := range map[string]func(*mounted){
		"unchanged": func(*mounted) {},
		"changed": func(m *mounted) {
			m.must(engine.Update, "roles/reader", object{"creation_statements": "CREATE USER {{name}}"})
		},
		"deleted": func(m *mounted) { m.must(engine.Delete, "roles/reader", nil) },
	} {
		for _, stored := range []func([]byte) []byte{slices.Clone[[]byte], withoutAccounts} {
			m := mountMySQL(t, db)
			m.must(engine.Update, "config/my", object{"username_template": "v-{{random 8}}"})
			m.must(engine.Update, "roles/reader", object{"creation_statements": creation})
			revoke := stored(m.response(engine.Read, "creds/reader").Lease.Revoke)
			db.Query(t, "FLUSH PRIVILEGES") // MariaDB now ignores the account for a host name
			change(m)
			for range 2 { // the second time, the user is already gone
				if err := m.Revoke(revoke); err != nil || len(db.Users(t, "v-")) > 0 {
					t.Fatalf("%s role, lease %s: %v, users %q", name, revoke, err, db.Users(t, "v-"))
				}
			}
		}
	}
	m := mountMySQL(t, db)
	m.must(engine.Update, "roles/reader", object{"revocation_statements": "DROP USER '{{name}}'@'10.%'"})
	resp := m.response(engine.Read, "creds/reader")
	creds := resp.Data.(Credentials)
	if err := m.Revoke(resp.Lease.Revoke); err != nil || db.Login(creds.Username, creds.Password) == nil {
		t.Errorf("the account that the statements miss must be locked: %v", err)
	}
	orphan := must(json.Marshal(lent{Connection: "my", Role: "deleted-before-the-import", Name: creds.Username}))
	wantError(t, m.Revoke(orphan), "may have one for another host")
	allowListing(t, db)
	if err := m.Revoke(orphan); err != nil || len(db.Users(t, "v-")) > 0 {
		t.Errorf("%v, users %q", err, db.Users(t, "v-"))
	}
}

// The connection's user may only call procedures, which hide the host.
func testMySQLProcedures(t *testing.T, db *mysqltest.Server) {
	for name, verb := range map[string]string{"add_user": "CREATE", "drop_user": "DROP"} {
		db.Query(t, fmt.Sprintf(`CREATE PROCEDURE app.%s(name TEXT) BEGIN SET @s = CONCAT('%s USER ', QUOTE(name), '@''10.%%'''); PREPARE s FROM @s; EXECUTE s; END`, name, verb))
	}
	db.Query(t, "CREATE USER taken@'10.%', caller IDENTIFIED BY 'first'; GRANT EXECUTE ON app.* TO caller, keeper")
	for _, user := range []string{"keeper", "caller"} {
		m := mountMySQL(t, db)
		m.must(engine.Update, "config/my", object{"username": user})
		m.must(engine.Update, "roles/reader", object{"creation_statements": "CALL app.add_user('{{name}}')"})
		revoke := m.response(engine.Read, "creds/reader").Lease.Revoke
		for _, wrong := range []string{"", "CALL app.missing('{{name}}')", "DO 1"} {
			m.must(engine.Update, "roles/reader", object{"revocation_statements": wrong})
			wantError(t, m.Revoke(revoke), "was not deleted")
		}
		m.must(engine.Update, "roles/reader", object{"revocation_statements": "CALL app.drop_user('{{name}}')"})
		for range 2 {
			if err := m.Revoke(revoke); err != nil || len(db.Users(t, "v-")) > 0 {
				t.Errorf("%s: %v, users %q", user, err, db.Users(t, "v-"))
			}
		}
		m.must(engine.Update, "config/my", object{"username_template": "taken"})
		if _, err := m.Do(engine.Read, "creds/reader", nil); !errors.As(err, new(engine.NothingDone)) {
			t.Errorf("%s: someone else's account would be revoked after %v", user, err)
		}
	}
}

func testMySQLStaticRole(t *testing.T, db *mysqltest.Server) {
	db.Query(t, `CREATE USER two IDENTIFIED BY 'first', two@'old.example.test' IDENTIFIED BY 'first', near@'127.0.0.1' IDENTIFIED BY 'first'; FLUSH PRIVILEGES`)
	m := mountMySQL(t, db)
	role := func(user string) object { return object{"db_name": "my", "username": user, "rotation_period": "1h"} }
	works := func(user string) {
		t.Helper()
		if err := db.Login(user, fmt.Sprint(m.must(engine.Read, "static-creds/"+user, nil)["password"])); err != nil {
			t.Error(err)
		}
	}
	m.fails(engine.Update, "static-roles/near", role("near"), engine.Upstream, "rotation_statements")
	for _, path := range []string{"static-roles/two", "rotate-role/two"} {
		data := map[string]object{"static-roles/two": role("two")}[path]
		if resp, err := m.Do(engine.Update, path, data); err != nil || resp == nil || !strings.Contains(fmt.Sprint(resp.Warnings), "'two'@'%'") {
			t.Errorf("%s: %v, %v", path, resp, err)
		}
		works("two")
	}

	allowListing(t, db)
	m.fails(engine.Update, "static-roles/none", role("none"), engine.Upstream, "no user with this name")
	m.must(engine.Update, "static-roles/near", role("near"))
	works("near")
	db.Query(t, "CREATE USER near") // the role keeps its account
	m.must(engine.Update, "rotate-role/near", nil)
	works("near")

	db.Query(t, "CREATE USER wide, wide@'10.%', narrow@'10.%', narrow@'192.%'")
	other := db.Query(t, "SHOW CREATE USER wide@'10.%'")
	if resp, err := m.Do(engine.Update, "static-roles/wide", role("wide")); err != nil || !strings.Contains(fmt.Sprint(resp), "not 'wide'@'10.%'") ||
		!slices.Equal(other, db.Query(t, "SHOW CREATE USER wide@'10.%'")) {
		t.Errorf("only the host %% must change, with a warning: %v, %v", resp, err)
	}
	works("wide")
	m.fails(engine.Update, "static-roles/narrow", role("narrow"), engine.Upstream, "several accounts")

	// An earlier release gave all accounts the password, so a client of any of them may read it.
	if err := m.Committer().Commit(t.Context(), func(c ctx, req *engine.Request) error {
		s := must(loadStatic(c, req.Storage, "two"))
		s.Account = ""
		return s.save(req, s.Next)
	}); err != nil {
		t.Fatal(err)
	}
	m.fails(engine.Update, "rotate-role/two", nil, engine.Upstream, "'two'@'%', 'two'@'old.example.test'")
	works("two")
	m.must(engine.Update, "static-roles/two", object{"rotation_statements": "ALTER USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'"})
	if resp, err := m.Do(engine.Update, "rotate-role/two", nil); err != nil || resp != nil {
		t.Errorf("%v, %v", resp, err)
	}
	works("two")
}

// The default changes only the account that the connection logs in to.
func testMySQLRootRotation(t *testing.T, db *mysqltest.Server) {
	db.Query(t, `CREATE USER boss@'127.0.0.%' IDENTIFIED BY 'first', boss@'::1' IDENTIFIED BY 'first'; GRANT CREATE USER ON *.* TO boss@'127.0.0.%'`)
	before := db.Query(t, "SHOW CREATE USER boss@'::1'")
	m := mountMySQL(t, db)
	m.must(engine.Update, "config/my", object{"username": "boss"})
	for _, warning := range []string{"Only the account 'boss'@'127.0.0.%'", "not 'boss'@'::1'"} {
		if resp, err := m.Do(engine.Update, "rotate-root/my", nil); err != nil || resp == nil || !strings.Contains(fmt.Sprint(resp.Warnings), warning) {
			t.Errorf("%v, %v", resp, err)
		}
		db.Query(t, "GRANT SELECT (User, Host) ON mysql.user TO boss@'127.0.0.%'")
	}
	db.Query(t, "CREATE USER boss@'10.%'") // another node may log in to this one
	m.fails(engine.Update, "rotate-root/my", nil, engine.Upstream, "root_rotation_statements")
	if err := db.Login("boss", m.connection("my").Password); err != nil || db.Login("boss", "first") == nil || !slices.Equal(before, db.Query(t, "SHOW CREATE USER boss@'::1'")) {
		t.Errorf("only the connection's account must have the new password: %v", err)
	}
}
