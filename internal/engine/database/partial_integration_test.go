//go:build services

package database

import (
	"fmt"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/redistest"
)

func TestPostgresStatementsThatCommit(t *testing.T) {
	m, pg := real(t)
	const partial = `ALTER ROLE "{{name}}" PASSWORD '{{password}}'; COMMIT; SELECT 1/0`
	m.fails(engine.Update, "static-roles/app", object{"db_name": "pg", "username": "app", "rotation_period": "1h", "rotation_statements": partial}, engine.Upstream, "did not finish")
	if err := pg.Login("app", fmt.Sprint(m.must(engine.Read, "static-creds/app", nil)["password"])); err != nil {
		t.Error(err)
	}
	m.must(engine.Update, "config/pg", object{"root_rotation_statements": partial})
	m.fails(engine.Update, "rotate-root/pg", nil, engine.Upstream, "may or may not have changed")
	m.must(engine.Read, "creds/reader", nil)
}

// A node has set a static role's password, and died before ACL SAVE. Saving fails from then on.
func TestRedisUnsavedPasswordIsServed(t *testing.T) {
	withRedisAndValkey(t, redistest.Options{}, func(t *testing.T, m redisMount) {
		m.must(engine.Update, "static-roles/app", redisStaticRole("app"))
		s := m.static("app")
		s.Pending, s.Doubt = "new", 1
		if err := m.Committer().Commit(t.Context(), func(_ ctx, req *engine.Request) error { return s.save(req, time.Now().Unix()) }); err != nil {
			t.Fatal(err)
		}
		defer m.breakSaving()()
		for _, password := range []string{"new", s.Password} { // a restart restores the old one
			m.server.RunCommand(t, "ACL", "SETUSER", "app", "resetpass", ">"+password)
			m.backInTime(time.Hour)
			must(m.Work(time.Now()))
			if m.appPassword() != password || m.static("app").Pending != "new" {
				t.Errorf("static role %+v, want the password %q", m.static("app"), password)
			}
		}
	})
}
