package database

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Whether a user that is not there was never made is known at once by who was asked
// to make it, and to others when it is too late for that.
func TestNotYetMade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, db := storage.NewMem(), newFakeDB()
		m, other := node(t, store, db), node(t, store, db)
		m.configured()
		db.refuse = "create"
		resp, err := m.Do(engine.Read, "creds/reader", nil)
		if err == nil {
			t.Fatal("a user was made")
		}
		for _, wait := range []time.Duration{0, operation, operation - 2*time.Second} {
			time.Sleep(wait)
			if err := other.Revoke(resp.Lease.Revoke); engine.KindOf(err) != engine.Unavailable || !strings.Contains(err.Error(), "may still be creating it") {
				t.Errorf("another node: %v", err)
			}
			if err := m.Revoke(resp.Lease.Revoke); err != nil {
				t.Error(err)
			}
		}
		time.Sleep(2 * time.Second)
		if err := other.Revoke(resp.Lease.Revoke); err != nil {
			t.Error(err)
		}
	})
}

// lagging is a store that takes a minute for each entry.
type lagging struct{ storage.Store }

func (l lagging) Apply(ctx ctx, b storage.Batch) error {
	err := l.Store.Apply(ctx, b)
	time.Sleep(time.Minute)
	return err
}

// The time in which a user may be made begins before its lease is durable: a node that
// was frozen between the two makes none, as others count from there too.
func TestFrozenBeforeMaking(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := newFakeDB()
		m := node(t, lagging{storage.NewMem()}, db)
		m.configured()
		m.Before = func(req *engine.Request) { req.Storage.Put("lease", nil) } // as its lease is stored by a server
		m.fails(engine.Read, "creds/reader", nil, engine.Upstream, "did not respond in time")
		if left := db.names(); len(left) != 2 {
			t.Errorf("left are %v", left)
		}
	})
}

// Two static roles would each change the password of one user behind the other's back:
// there is one, also of many that are written at once.
func TestOneKeeper(t *testing.T) {
	store, db := storage.NewMem(), newFakeDB()
	db.users["two"] = "first"
	m := node(t, store, db)
	m.configured()
	settings := object{"db_name": "pg", "username": "app", "rotation_period": "1h"}
	var all sync.WaitGroup
	names := []string{"a", "b", "c", "d", "e", "f", "g", "h"}
	errs := make([]error, len(names))
	for i, name := range names {
		all.Go(func() { _, errs[i] = m.Do(engine.Update, "static-roles/"+name, settings) })
	}
	all.Wait()
	var keeper string
	for i, err := range errs {
		if err == nil {
			keeper += names[i]
		}
	}
	if len(keeper) != 1 {
		t.Fatalf("%q keep one user: %v", keeper, errs)
	}
	m.fails(engine.Update, "static-roles/late", settings, engine.Invalid, `managed by the static role "`+keeper+`"`)
	if s := m.static(keeper); s.Password != db.password("app") {
		t.Error("another one's password was set")
	}
	m.must(engine.Update, "static-roles/"+keeper, settings)
	m.must(engine.Update, "static-roles/two", object{"db_name": "pg", "username": "two", "rotation_period": "1h"})
	// It is free with the static role that kept it, and where none could be made.
	m.must(engine.Delete, "static-roles/"+keeper, nil)
	db.refuse = "password"
	m.fails(engine.Update, "static-roles/late", settings, engine.Upstream, "refused")
	db.refuse = ""
	m.must(engine.Update, "static-roles/last", settings)
}
