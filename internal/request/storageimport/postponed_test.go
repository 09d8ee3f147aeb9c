package storageimport_test

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/storageimport"
	"github.com/strongroom/strongroom/internal/storage"
)

// An export of an earlier release can contain an irrevocable lease that was postponed by a day.
func TestImportedLeaseIsRetriedSoon(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, old *activetest.Server, accounts *activetest.Accounts) {
		id, _ := old.LeaseUser(old.Root, `{"ttl":"24h"}`)
		old.Session.Close()
		tx := storage.Begin(old.Store)
		l, _, err := lease.Open(lease.Root).Get(t.Context(), tx, id)
		if err != nil {
			t.Fatal(err)
		}
		l.Expires, l.Tries = time.Now().Unix(), lease.MaxTries
		tx.Put("ns/root/lease/irrevocable/"+id, nil)
		if err := storage.PutJSON(tx, "ns/root/lease/id/"+id, l); err != nil {
			t.Fatal(err)
		}
		if err := tx.Commit(t.Context()); err != nil {
			t.Fatal(err)
		}

		s := activetest.StartWith(t, old.Types)
		defer s.Session.Close()
		s.Must(s.Root, engine.Update, "sys/namespaces/org", "")
		activetest.Settle()
		if _, err := s.Session.ImportRecords(t.Context(), exportRecords(t, old), storageimport.Options{Namespace: "org"}); err != nil {
			t.Fatal(err)
		}
		activetest.Settle()
		if len(accounts.ExistingUsers()) != 0 {
			t.Error("the user still exists")
		}
	})
}
