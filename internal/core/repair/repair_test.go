package repair_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/repair"
	"github.com/strongroom/strongroom/internal/storage"
)

// httpapi's TestOldDataIsRepaired checks each repair after an unseal, a restore and an import.

// watchedStore counts commits, and fails them with err if that is set.
type watchedStore struct {
	storage.Store
	commits int
	err     error
}

func (s *watchedStore) Apply(ctx context.Context, b storage.Batch) error {
	if s.err != nil {
		return s.err
	}
	s.commits++
	return s.Store.Apply(ctx, b)
}

// makeIrrevocable stores a lease as irrevocable, and leaves its place in the queue.
func makeIrrevocable(t *testing.T, store storage.Store, id string) {
	err := storage.Transact(t.Context(), store, func(tx *storage.Tx) error {
		l, _, err := lease.Open(lease.Root).Get(t.Context(), tx, id)
		if err != nil {
			return err
		}

		l.Expires = time.Now().Unix()
		l.Tries = lease.MaxTries
		tx.Put("ns/root/lease/irrevocable/"+id, nil)
		return storage.PutJSON(tx, "ns/root/lease/id/"+id, l)
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestCurrentDataIsNotWritten(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, _ *activetest.Accounts) {
		s.LeaseUser(s.Root, `{"ttl":"24h"}`)
		retriedSoon, _ := s.LeaseUser(s.Root, `{"ttl":"30s"}`)
		s.Session.Close()
		makeIrrevocable(t, s.Store, retriedSoon)

		store := &watchedStore{Store: s.Store}
		if err := repair.BeforeServing(t.Context(), store); err != nil {
			t.Fatal(err)
		}
		if n, err := (&repair.Background{Store: store}).Run(t.Context()); n != 0 || err != nil {
			t.Errorf("repaired %d records: %v", n, err)
		}
		if store.commits != 0 {
			t.Errorf("%d commits", store.commits)
		}
	})
}

func TestBackgroundRunsUntilItSucceeds(t *testing.T) {
	activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, _ *activetest.Accounts) {
		first, _ := s.LeaseUser(s.Root, `{"ttl":"24h"}`)
		second, _ := s.LeaseUser(s.Root, `{"ttl":"24h"}`)
		s.Session.Close()

		store := &watchedStore{Store: s.Store, err: errors.New("the disk is full")}
		background := &repair.Background{Store: store}
		run := func(when string, want int) {
			t.Helper()
			if n, err := background.Run(t.Context()); n != want || !errors.Is(err, store.err) {
				t.Errorf("%s: repaired %d records, want %d: %v", when, n, want, err)
			}
		}

		makeIrrevocable(t, s.Store, first)
		run("while commits fail", 0)
		store.err = nil
		run("after the failure", 1)

		makeIrrevocable(t, s.Store, second)
		run("without a reset", 0)
		background.Reset()
		run("after a reset", 1)
	})
}
