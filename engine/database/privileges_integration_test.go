//go:build integration

package database

import (
	"testing"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

// These accounts are enough for Vault 2.0.1.
func TestPostgresLeastPrivilege(t *testing.T) {
	m, pg := real(t)
	pg.Query(t, `CREATE ROLE creator LOGIN CREATEROLE NOINHERIT PASSWORD 'p'; CREATE ROLE caller LOGIN PASSWORD 'p';
		CREATE SCHEMA "Shop"; CREATE SEQUENCE ids; GRANT ALL ON things, ids TO creator WITH GRANT OPTION;
		GRANT USAGE ON SCHEMA "Shop" TO creator WITH GRANT OPTION; GRANT CONNECT ON DATABASE postgres TO creator WITH GRANT OPTION;
		CREATE FUNCTION run(s text) RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN EXECUTE s; END'`)
	for user, role := range map[string]object{
		"creator": {"creation_statements": `CREATE ROLE "{{name}}" LOGIN; GRANT SELECT ON things, ids TO "{{name}}"; GRANT UPDATE (id) ON things TO "{{name}}";
			GRANT USAGE ON SCHEMA "Shop" TO "{{name}}"; GRANT CONNECT ON DATABASE postgres TO "{{name}}"`},
		"caller": {"creation_statements": `SELECT run('CREATE ROLE "{{name}}" LOGIN')`, "revocation_statements": `SELECT run('DROP ROLE "{{name}}"')`},
	} {
		role["db_name"] = "pg"
		m.must(engine.Update, "config/pg", object{"username": user, "password": "p"})
		m.must(engine.Update, "roles/"+user, role)
		if err := m.Revoke(m.response(engine.Read, "creds/"+user).Lease.Revoke); err != nil || len(roles(t, pg)) != 0 {
			t.Errorf("%s: %v, roles %q", user, err, roles(t, pg))
		}
	}
}

func TestRedisLeastPrivilege(t *testing.T) {
	withRedisAndValkey(t, redistest.Options{}, func(t *testing.T, m redisMount) {
		m.server.Do(t, "ACL", "SETUSER", "least", "on", ">p", "+acl|setuser", "+acl|deluser")
		resp := must(m.Do(engine.Update, "config/r", object{"username": "least", "password": "p", "verify_connection": true}))
		if len(resp.Warnings) != 2 {
			t.Errorf("warnings %q", resp.Warnings)
		}
		_, lease := m.issue("reader")
		must(m.Renew(*lease))
		for range 2 { // the second time, the user is already gone
			if err := m.Revoke(lease.Revoke); err != nil {
				t.Fatal(err)
			}
		}
		m.wantUsers("app", "least")
		m.server.Do(t, "ACL", "SETUSER", "least", "+acl|getuser")
		m.must(engine.Update, "static-roles/app", redisStaticRole("app"))
		m.wantLogin("app", m.appPassword(), true)
		m.fails(engine.Update, "rotate-root/r", nil, engine.Invalid, "persistence_mode=none")
		m.must(engine.Update, "config/r", object{"persistence_mode": "none"})
		m.must(engine.Update, "rotate-root/r", nil)
	})
}
