//go:build services

package ldap

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/rotation"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
)

// checkEarly runs the queued checks of the role ada and of the bind account, and the rotations that they cause.
func (f *fixture) checkEarly() {
	f.t.Helper()
	advance := func(req *engine.Request, w *rotation.Watch, id string) {
		if w.Next != 0 {
			w.Next = time.Now().Add(-time.Hour).Unix()
			req.Work.Add(w.Next, rotation.WatchPrefix+id)
		}
	}
	f.check(editRole(f.t.Context(), f.Committer(), "ada", func(req *engine.Request, r *role) error {
		advance(req, &r.Watch, rolePrefix+"ada")
		return r.save(req, r.Next)
	}))
	f.check(editConfig(f.t.Context(), f.Committer(), func(req *engine.Request, c *config) { advance(req, &c.Watch, rootWork) }))
	f.work()
	f.work()
}

func TestDelayedPasswordIsRepaired(t *testing.T) {
	f := newFixture(t)
	f.write("static-role/ada", daily("ada"))
	f.interrupt("rotate-role/ada", loseRequest)
	f.interrupt("rotate-root", loseRequest)
	delayed, delayedRoot := string(f.role("ada").Pending), string(f.config().Root.Pending)
	for range 2 {
		f.write("rotate-root", nil)
		f.write("rotate-role/ada", nil)
	}
	before, failed := f.valid("ada", ada), f.proxy.failedBinds.Load()
	if f.checkEarly(); f.valid("ada", ada) != before || f.proxy.failedBinds.Load() != failed {
		t.Error("a valid password was rotated, or a bind failed")
	}
	f.dir.Set(t, ada, "userPassword", delayed)
	f.checkEarly()
	f.valid("ada", ada)

	f.dir.Set(t, ldaptest.Manager, "userPassword", delayedRoot)
	f.checkEarly()
	f.accepts(ldaptest.Manager, string(f.config().BindPass))
	f.workEarly("ada")
	if f.role("ada").Tries != 0 {
		t.Error("rotations do not resume")
	}

	// When no stored password works, the checks end before they lock the account.
	f.write("rotate-root", nil)
	f.dir.Set(t, ldaptest.Manager, "userPassword", "by-hand")
	if f.checkEarly(); f.config().Watch.Until != 0 {
		t.Error("the checks do not end")
	}
}
