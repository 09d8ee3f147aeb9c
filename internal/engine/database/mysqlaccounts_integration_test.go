//go:build services

package database

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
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
		wantError(t, m.Revoke(resp.Lease.Revoke), "may be older than the lease")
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
			if err := m.Revoke(revoke); err != nil || len(db.Users(t, "v-")) > 0 {
				t.Fatalf("%s role, lease %s: %v, users %q", name, revoke, err, db.Users(t, "v-"))
			}
			// The user is already gone. Only a lease that stores its accounts can tell.
			if err := m.Revoke(revoke); !strings.Contains(string(revoke), `"accounts"`) {
				wantError(t, err, "may have one for another host")
			} else if err != nil {
				t.Error(err)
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
		resp, err := m.Do(engine.Update, "roles/reader", object{"creation_statements": "CALL app.add_user('{{name}}')"})
		if err != nil || !strings.Contains(fmt.Sprint(resp), "accounts that they do not name") {
			t.Errorf("no warning: %v, %v", resp, err)
		}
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
		if resp, err := m.Do(engine.Update, path, data); err != nil || resp != nil { // 204, as in Vault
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

	db.Query(t, "DROP USER near; RENAME USER near@'127.0.0.1' TO near@'127.0.0.%'")
	m.must(engine.Update, "static-roles/near", object{"rotation_statements": "ALTER USER '{{name}}'@'127.0.0.%' IDENTIFIED BY '{{password}}'"})
	m.must(engine.Update, "rotate-role/near", nil)
	works("near")
}

// A role never takes over another account by itself. Readers are warned that its rotations fail.
func testMySQLDroppedAccount(t *testing.T, db *mysqltest.Server) {
	db.Query(t, "CREATE USER gone, gone@'127.0.0.1' IDENTIFIED BY 'mine'")
	allowListing(t, db)
	m := mountMySQL(t, db)
	m.must(engine.Update, "static-roles/gone", object{"db_name": "my", "username": "gone", "rotation_period": "1h"})
	warnings := func() string { return strings.Join(m.response(engine.Read, "static-creds/gone").Warnings, "") }
	db.Query(t, "DROP USER gone")
	m.backInTime(2 * time.Hour)
	must(m.Work(time.Now()))
	if !strings.Contains(warnings(), "the last rotation failed") {
		t.Errorf("warnings after a failed rotation: %q", warnings())
	}
	m.must(engine.Update, "static-roles/gone", object{"rotation_period": "1h"})
	m.fails(engine.Update, "rotate-role/gone", nil, engine.Upstream, "rotation_statements")
	if err := db.Login("gone", "mine"); err != nil {
		t.Fatalf("the owner of the other account is locked out: %v", err)
	}

	db.Query(t, "CREATE USER gone")
	m.must(engine.Update, "rotate-role/gone", nil)
	if !hasPassword(t, m, db, "gone", "%") || warnings() != "" || db.Login("gone", "mine") != nil {
		t.Errorf("only the recreated account must be rotated; warnings: %q", warnings())
	}
}

// The statement that succeeds changes another user, so clients keep the previous password.
func testMySQLPartialRotationOfOtherUser(t *testing.T, db *mysqltest.Server) {
	for user, other := range map[string]string{"z": "'{{name}}_ro'@'%'", "localhost": "bystander@'localhost'"} {
		db.Query(t, fmt.Sprintf("CREATE USER %s@'10.1.%%', %[1]s@'10.2.%%', %s", user, strings.ReplaceAll(other, "{{name}}", user)))
		var statements string
		for _, account := range []string{other, "'{{name}}'@'10.2.%'", "'{{name}}'@'10.1.%'"} {
			statements += "ALTER USER " + account + " IDENTIFIED BY '{{password}}';"
		}
		m := mountMySQL(t, db)
		m.must(engine.Update, "static-roles/"+user, object{"db_name": "my", "username": user, "rotation_period": "1h", "rotation_statements": statements})
		db.Query(t, "DROP USER "+user+"@'10.2.%'")
		for range 2 {
			_, err := m.Do(engine.Update, "rotate-role/"+user, nil)
			wantError(t, err, "could not be changed")
			if !hasPassword(t, m, db, user, "10.1.%") {
				t.Errorf("%s gets a password that none of its accounts has", user)
			}
		}
	}
}

// hasPassword reports whether user@host has the password that its static role gives to clients.
func hasPassword(t *testing.T, m *mounted, db *mysqltest.Server, user, host string) bool {
	password := m.must(engine.Read, "static-creds/"+user, nil)["password"]
	if !db.MariaDB { // MySQL salts the hash, so log in to an account with a copy of it
		hash := db.Query(t, fmt.Sprintf("SELECT HEX(authentication_string) FROM mysql.user WHERE User = '%s' AND Host = '%s'", user, host))[0]
		if hash == "" {
			return false
		}
		db.Query(t, "CREATE USER copy IDENTIFIED WITH caching_sha2_password AS 0x"+hash)
		defer db.Query(t, "DROP USER copy")
		return db.Login("copy", fmt.Sprint(password)) == nil
	}
	return len(db.Query(t, fmt.Sprintf("SELECT 1 FROM mysql.user WHERE User = '%s' AND Host = '%s' AND authentication_string = PASSWORD('%s')", user, host, password))) == 1
}

// An earlier release gave all accounts the password, so a client of any of them may read it.
func testMySQLEarlierStaticRole(t *testing.T, db *mysqltest.Server) {
	db.Query(t, "CREATE USER old, old@'10.%', old@'old.example.test', moved, moved@'10.%'; FLUSH PRIVILEGES")
	m := mountMySQL(t, db)
	if err := m.Committer().Commit(t.Context(), func(_ ctx, req *engine.Request) error {
		old := static{name: "old", Connection: "my", Username: "old", Password: "first", Schedule: schedule{Period: 3600}}
		moved := old
		moved.name, moved.Username, moved.Rotation = "moved", "moved", importedRotation(mysqlPlugin, nil)
		return errors.Join(old.save(req, 1), moved.save(req, 1))
	}); err != nil {
		t.Fatal(err)
	}
	rotates := func(t *testing.T, hosts ...string) {
		t.Helper()
		m.must(engine.Update, "rotate-role/old", nil)
		for _, host := range hosts {
			if !hasPassword(t, m, db, "old", host) {
				t.Errorf("the account for %s lacks the password", host)
			}
		}
	}
	m.fails(engine.Update, "rotate-role/old", nil, engine.Upstream, "ON mysql.user for one rotation")
	if len(m.response(engine.Read, "static-creds/old").Warnings) == 0 {
		t.Error("readers are not warned that rotations fail")
	}
	t.Run("listing", func(t *testing.T) {
		allowListing(t, db)
		rotates(t, "%", "10.%")
		m.must(engine.Update, "static-roles/moved", object{"rotation_statements": ""})
		m.must(engine.Update, "rotate-role/moved", nil)
		if !hasPassword(t, m, db, "moved", "%") || hasPassword(t, m, db, "moved", "10.%") {
			t.Error("an imported role without its statement must still change only the host %")
		}
	})
	rotates(t, "%", "10.%")
	db.Query(t, "RENAME USER old@'10.%' TO old@'192.%'")
	allowListing(t, db)
	if rotates(t, "%"); hasPassword(t, m, db, "old", "192.%") {
		t.Error("a role that lost one account has taken over another")
	}
}

// A rotation applies in part, and the user cannot log in as the connection does.
func testMySQLPartialRotationWithoutLogin(t *testing.T, db *mysqltest.Server) {
	for user, c := range map[string]struct{ host, separator string }{
		"nodb":   {"%", ","}, // one statement, so only a login shows its effect
		"remote": {"10.1.%", "; ALTER USER"},
	} {
		db.Query(t, fmt.Sprintf("CREATE USER %s@'%s', %[1]s@'10.2.%%'", user, c.host))
		m := mountMySQL(t, db)
		m.must(engine.Update, "config/my", object{"connection_url": db.URL() + "app?timeout=20s"})
		m.must(engine.Update, "static-roles/"+user, object{"db_name": "my", "username": user, "rotation_period": "1h",
			"rotation_statements": fmt.Sprintf("ALTER USER '{{name}}'@'%s' IDENTIFIED BY '{{password}}'%s '{{name}}'@'10.2.%%' IDENTIFIED BY '{{password}}'", c.host, c.separator)})
		db.Query(t, "DROP USER "+user+"@'10.2.%'")
		want := "has its new password"
		if c.separator == "," && !db.MariaDB { // MySQL applies a statement atomically
			want = "could not be changed"
		}
		for range 3 {
			m.fails(engine.Update, "rotate-role/"+user, nil, engine.Upstream, want)
			if !hasPassword(t, m, db, user, c.host) || len(m.response(engine.Read, "static-creds/"+user).Warnings) == 0 {
				t.Errorf("%s must get the password that works, with a warning", user)
			}
		}
	}
}

func testMySQLRenamedAccount(t *testing.T, db *mysqltest.Server) {
	allowListing(t, db)
	m := mountMySQL(t, db)
	resp := m.response(engine.Read, "creds/reader")
	db.Query(t, fmt.Sprintf("RENAME USER '%s'@'127.0.0.1' TO '%[1]s'@'127.0.0.%%'", resp.Data.(Credentials).Username))
	if err := m.Revoke(resp.Lease.Revoke); err != nil || len(db.Users(t, "v-")) > 0 {
		t.Errorf("%v, users %q", err, db.Users(t, "v-"))
	}
}

// The connection's user may create and drop accounts, but neither lock nor list them.
func testMySQLWithoutLocking(t *testing.T, db *mysqltest.Server) {
	db.Query(t, "CREATE USER inserter IDENTIFIED BY 'first'; GRANT INSERT, DELETE ON mysql.* TO inserter; GRANT SELECT ON app.* TO inserter WITH GRANT OPTION")
	m := mountMySQL(t, db)
	m.must(engine.Update, "config/my", object{"username": "inserter"})
	m.must(engine.Update, "roles/plain", object{"db_name": "my", "creation_statements": "CREATE USER '{{name}}'; GRANT SELECT ON app.* TO '{{name}}'", "revocation_statements": "REVOKE SELECT ON app.* FROM '{{name}}'"})
	revoke := m.response(engine.Read, "creds/plain").Lease.Revoke
	wantError(t, m.Revoke(revoke), "add DROP USER")
	m.must(engine.Update, "roles/plain", object{"revocation_statements": "DROP USER '{{name}}'"})
	if err := m.Revoke(withoutAccounts(revoke)); err != nil || len(db.Users(t, "v-")) > 0 {
		t.Errorf("%v, users %q", err, db.Users(t, "v-"))
	}
	wantError(t, m.Revoke(withoutAccounts(revoke)), "cannot check whether")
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

	before = db.Query(t, "SHOW CREATE USER boss@'10.%'")
	for _, user := range []string{"{{username}}", "boss"} {
		m.must(engine.Update, "config/my", object{"root_rotation_statements": "ALTER USER '" + user + "'@'10.%' IDENTIFIED BY '{{password}}'"})
		m.fails(engine.Update, "rotate-root/my", nil, engine.Upstream, "logs in to 'boss'@'127.0.0.%'")
	}
	if !slices.Equal(before, db.Query(t, "SHOW CREATE USER boss@'10.%'")) {
		t.Error("another account has a password that is not stored")
	}
	setOwn := "SET PASSWORD = '{{password}}'"
	if db.MariaDB {
		setOwn = "SET PASSWORD = PASSWORD('{{password}}')"
	}
	m.must(engine.Update, "config/my", object{"root_rotation_statements": "ALTER USER '{{name}}'@'10.%' IDENTIFIED BY '{{password}}'; " + setOwn})
	m.must(engine.Update, "rotate-root/my", nil)

	db.Query(t, "RENAME USER boss@'127.0.0.%' TO boss@'%'")
	m.must(engine.Update, "config/my", object{"root_rotation_statements": ""})
	if resp, err := m.Do(engine.Update, "rotate-root/my", nil); err != nil || !strings.Contains(fmt.Sprint(resp), "not 'boss'@'10.%'") {
		t.Errorf("the host %% must be rotated, with a warning: %v, %v", resp, err)
	}
}
