package database

import (
	"context"
	"reflect"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// The server isolates connections, and counts failing rotations, by what the engine reports here.
func TestRotationStatus(t *testing.T) {
	db := newFakeDB()
	m := node(t, storage.NewMem(), db)
	m.configured()
	m.must(engine.Update, "static-roles/app", object{"db_name": "pg", "username": "app", "rotation_period": "1h"})
	want := func(id string, want *engine.RotationStatus) {
		t.Helper()
		err := m.Committer().Commit(t.Context(), func(ctx context.Context, req *engine.Request) error {
			got, err := m.Engine.(engine.Rotator).RotationStatus(ctx, req, id)
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %+v, want %+v", id, got, want)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	work := func() {
		m.backInTime(2 * time.Hour)
		must(m.Work(time.Now()))
	}
	want("static/none", nil)
	want("root/none", nil)
	want("static/app", &engine.RotationStatus{System: "pg"})
	want("root/pg", &engine.RotationStatus{System: "pg"})

	db.refuse = "password"
	work()
	want("static/app", &engine.RotationStatus{System: "pg", Failed: true})
	db.refuse = ""
	work()
	want("static/app", &engine.RotationStatus{System: "pg"})

	db.lose = true
	m.fails(engine.Update, "rotate-root/pg", nil, engine.Upstream, "may or may not")
	want("root/pg", &engine.RotationStatus{System: "pg", Failed: true})
}

func TestLeaseSystem(t *testing.T) {
	m := node(t, storage.NewMem(), newFakeDB())
	m.configured()
	resp := must(m.Do(engine.Read, "creds/reader", nil))
	if got := m.Engine.(engine.MultiSystem).LeaseSystem(resp.Lease.Revoke); got != "pg" {
		t.Errorf("the lease's system is %q", got)
	}
}
