package database

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// A static role is not rotated while its connection does not allow it, but a rotation in flight finishes.
func TestDisallowedRoleIsNotRotated(t *testing.T) { synctest.Test(t, testDisallowedRoleIsNotRotated) }

func testDisallowedRoleIsNotRotated(t *testing.T) {
	db := newFakeDB()
	m := node(t, storage.NewMem(), db)
	var log bytes.Buffer
	m.Engine.(*backend).logger = hclog.New(&hclog.LoggerOptions{Output: &log})
	work := func(seconds int) (runs int) {
		for range seconds {
			time.Sleep(time.Second)
			runs += must(m.Work(time.Now()))
		}
		return runs
	}
	m.configured()
	m.must(engine.Update, "static-roles/app", object{"db_name": "pg", "username": "app", "rotation_period": "5s"})
	db.lose = true
	if _, err := m.Do(engine.Update, "rotate-role/app", nil); err == nil {
		t.Fatal("the rotation is not in flight")
	}
	db.lose = false
	password := db.password("app")
	m.must(engine.Update, "config/pg", object{"allowed_roles": "other"})

	runs := work(600)
	m.fails(engine.Update, "rotate-role/app", nil, engine.Invalid, "not an allowed role")
	if s := m.static("app"); db.password("app") != password || s.Password != password || s.Pending != "" {
		t.Error("the role was rotated again, or the rotation in flight did not finish")
	}
	if lines := strings.Count(log.String(), "\n"); runs > 20 || lines != 1 {
		t.Errorf("%d attempts and %d log lines in ten minutes", runs, lines)
	}

	m.must(engine.Update, "config/pg", object{"allowed_roles": "app"})
	work(600)
	if got := m.must(engine.Read, "static-creds/app", nil)["password"]; got == password || got != db.password("app") {
		t.Error("rotation did not resume")
	}
}
