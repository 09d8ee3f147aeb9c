package gateway_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

// Otherwise a test copy that nobody touches counts as changed, and blocks production's restore.
func TestExpiryOfASecretIDIsRoutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, store := activetest.StartMethods(t)
		s.Must(s.Root, engine.Update, "sys/auth/robots", `{"type":"approle"}`)
		s.Must(s.Root, engine.Update, "auth/robots/role/r", `{"secret_id_ttl":"10s"}`)
		s.Must(s.Root, engine.Update, "auth/robots/role/r/secret-id", "")
		time.Sleep(8 * time.Second)
		before := store.Routine.Load()

		time.Sleep(5 * time.Second)
		if routine := store.Routine.Load() - before; routine != 1 {
			t.Errorf("%d routine commits, want 1", routine)
		}
	})
}
