package database

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/rotation"
)

// withDelayedChange runs test after a rotation at path got no response, was retried, and was followed by another.
// delayed is the password of the first attempt.
func withDelayedChange(t *testing.T, path string, prepare func(*strictDB), test func(t *testing.T, m *mounted, db *strictDB, delayed string)) {
	withStrictDB(t, func(t *testing.T, m *mounted, db *strictDB) {
		prepare(db)
		db.hang = true
		m.fails(engine.Update, path, nil, engine.Upstream, "")
		delayed := m.static("app").Pending + m.connection("db").Root.Pending
		db.hang = false
		m.retries(1)
		m.must(engine.Update, path, nil)
		if c := m.connection("db"); c.External != nil {
			test(t, m, db, delayed)
		} else if m.static("app").Watch.Until+c.Watch.Until != 0 {
			t.Error("a database with a fence is watched")
		}
	})
}

func TestDelayedStaticPasswordIsRepaired(t *testing.T) {
	withDelayedChange(t, "rotate-role/app", func(*strictDB) {}, func(t *testing.T, m *mounted, db *strictDB, delayed string) {
		before := m.static("app").Password
		if m.retries(7); m.static("app").Password != before || db.failedLogins != 0 {
			t.Errorf("a valid password was rotated, or %d logins failed", db.failedLogins)
		}
		// An outage that outlasts the watch does not end it.
		db.users["app"], db.noLogin = delayed, "admin"
		m.retries(5)
		db.noLogin = ""
		m.retries(1)
		must(m.Work(time.Now()))
		if s := m.static("app"); s.Password != db.users["app"] || s.Password == delayed {
			t.Error("the stored password does not work, or is an old one")
		}
		if m.retries(1); m.static("app").Watch.Until != 0 {
			t.Error("the checks do not end")
		}
	})
}

func TestUserThatCannotLogInIsNotWatched(t *testing.T) {
	withDelayedChange(t, "rotate-role/app", func(db *strictDB) { db.noLogin = "app" }, func(t *testing.T, m *mounted, db *strictDB, _ string) {
		before, failed := m.static("app").Password, db.failedLogins
		if m.retries(12); m.static("app").Password != before || db.failedLogins != failed {
			t.Errorf("the password was rotated, or %d more logins failed", db.failedLogins-failed)
		}
	})
}

func TestDelayedRootPasswordIsRepaired(t *testing.T) {
	withDelayedChange(t, "rotate-root/db", func(*strictDB) {}, func(t *testing.T, m *mounted, db *strictDB, delayed string) {
		m.retries(7)
		db.users["admin"] = delayed
		m.retries(1)
		m.must(engine.Update, "rotate-role/app", nil)
		m.retries(int(rotation.WatchPeriod/rotation.MaxBackoff) + 1)
		if c := m.connection("db"); c.Password != db.users["admin"] || c.Password == delayed || c.Root.Pending != "" || c.Watch.Until != 0 {
			t.Errorf("the repair is unfinished: %+v", c)
		}
	})
}
