//go:build services

package database

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
)

// maxSteps bounds the steps of one request, so that a test that never completes it fails.
const maxSteps = 300

// crashes is an engine's storage beside a real database, with one node after another.
type crashes struct {
	realDatabase
	store storage.Store
	wire  *wire
}

// start returns a new node that dies after so many steps, or never if steps is negative.
func (c *crashes) start(t *testing.T, steps int) (*mounted, *death) {
	d := &death{after: steps}
	c.wire.death.Store(d)
	m := &mounted{enginetest.New(t, c.store, "database/", Factory, nil), t}
	m.Before = func(req *engine.Request) {
		if req.Committer != nil {
			req.Committer = mortal{req.Committer, d}
		}
	}
	return m, d
}

// atEveryStep kills a node at each step of request in turn. After each crash the next node does the queued work, and
// check examines the result.
func (c *crashes) atEveryStep(t *testing.T, request func(*mounted) error, check func(m *mounted, step int)) {
	t.Helper()
	for step := range maxSteps {
		m, d := c.start(t, step)
		err := request(m)
		died := d.isDead()
		m.Engine.(engine.Closer).Close()
		if !died && err != nil {
			t.Fatalf("without a crash: %v", err)
		}
		m, _ = c.start(t, -1)
		if _, err := m.Work(time.Now()); err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
		check(m, step)
		m.Engine.(engine.Closer).Close()
		if !died {
			if step < 4 {
				t.Errorf("the request has only %d steps", step)
			}
			return
		}
	}
	t.Errorf("the request has more than %d steps", maxSteps)
}

// Wherever a node dies, in its storage or on the wire to a real database, no user outlives its lease and every stored
// password logs in.
func TestCrashWithEveryDatabase(t *testing.T) {
	for name, open := range realDatabases() {
		t.Run(name, func(t *testing.T) {
			db := open(t)
			c := &crashes{realDatabase: db, store: storage.NewMem(), wire: newWire(t, db.addr)}
			m, _ := c.start(t, -1)
			config := db.config(c.wire.addr())
			config["username"], config["password"], config["allowed_roles"] = "keeper", "first", "*"
			m.must(engine.Update, "config/db", config)
			m.must(engine.Update, "roles/reader", object{"db_name": "db", "creation_statements": db.creation})
			m.Engine.(engine.Closer).Close()
			t.Run("create a user", c.createUser)
			t.Run("revoke a user", c.revokeUser)
			t.Run("create a static role", c.createStaticRole)
			t.Run("rotate a static role", c.rotateStaticRole)
			t.Run("rotate root", c.rotateRoot)
		})
	}
}

// revoke revokes a lease whose creation deadline has passed, and expects no dynamic user afterwards.
func (c *crashes) revoke(m *mounted, step int, lease *engine.Lease) {
	m.t.Helper()
	var l lent
	if err := json.Unmarshal(lease.Revoke, &l); err != nil {
		m.t.Fatal(err)
	}
	l.Until = time.Now().Add(-time.Hour).Unix()
	if err := m.Revoke(must(json.Marshal(l))); err != nil {
		m.t.Fatalf("step %d: %v", step, err)
	}
	if left := c.dynamicUsers(); len(left) != 0 {
		m.t.Fatalf("step %d: these users have no lease: %v", step, left)
	}
}

func (c *crashes) createUser(t *testing.T) {
	var resp *engine.Response
	created := 0
	c.atEveryStep(t, func(m *mounted) (err error) {
		resp, err = m.Do(engine.Read, "creds/reader", nil)
		return err
	}, func(m *mounted, step int) {
		if resp == nil {
			t.Fatalf("step %d: there is no lease", step)
		}
		created += len(c.dynamicUsers())
		c.revoke(m, step, resp.Lease)
	})
	if created == 0 {
		t.Error("no user was ever created")
	}
}

func (c *crashes) revokeUser(t *testing.T) {
	m, _ := c.start(t, -1)
	lease := m.response(engine.Read, "creds/reader").Lease
	m.Engine.(engine.Closer).Close()
	c.atEveryStep(t, func(m *mounted) error { return m.Revoke(lease.Revoke) }, func(m *mounted, step int) {
		c.revoke(m, step, lease)
		lease = m.response(engine.Read, "creds/reader").Lease
	})
}

// checkStaticRole expects the role's password to log in, and returns it.
func (c *crashes) checkStaticRole(m *mounted, step int) string {
	m.t.Helper()
	password := fmt.Sprint(m.must(engine.Read, "static-creds/app", nil)["password"])
	if err := c.login("app", password); err != nil || m.static("app").Pending != "" {
		m.t.Fatalf("step %d: the rotation is unfinished, or its password does not log in: %v", step, err)
	}
	return password
}

func createStaticRole(m *mounted) error {
	_, err := m.Do(engine.Update, "static-roles/app", object{"db_name": "db", "username": "app", "rotation_period": "1h"})
	return err
}

func (c *crashes) createStaticRole(t *testing.T) {
	known := "first"
	c.atEveryStep(t, createStaticRole, func(m *mounted, step int) {
		if _, err := m.Do(engine.Read, "static-roles/app", nil); err == nil {
			known = c.checkStaticRole(m, step)
			m.must(engine.Delete, "static-roles/app", nil)
		} else if err := c.login("app", known); err != nil {
			t.Fatalf("step %d: there is no role, but the password has changed: %v", step, err)
		}
	})
	if c.login("app", "first") == nil {
		t.Error("the first password still logs in")
	}
}

func (c *crashes) rotateStaticRole(t *testing.T) {
	m, _ := c.start(t, -1)
	if err := createStaticRole(m); err != nil {
		t.Fatal(err)
	}
	first := c.checkStaticRole(m, -1)
	m.Engine.(engine.Closer).Close()
	c.atEveryStep(t, func(m *mounted) error {
		_, err := m.Do(engine.Update, "rotate-role/app", nil)
		return err
	}, func(m *mounted, step int) { c.checkStaticRole(m, step) })
	if c.login("app", first) == nil {
		t.Error("the first password still logs in")
	}
}

func (c *crashes) rotateRoot(t *testing.T) {
	c.atEveryStep(t, func(m *mounted) error {
		_, err := m.Do(engine.Update, "rotate-root/db", nil)
		return err
	}, func(m *mounted, step int) {
		stored := m.connection("db")
		if err := c.login("keeper", stored.Password); err != nil || stored.Root.Pending != "" {
			t.Fatalf("step %d: the rotation is unfinished, or its password does not log in: %v", step, err)
		}
	})
	if c.login("keeper", "first") == nil {
		t.Error("the first password still logs in")
	}
}
