package active

import (
	"context"
	"iter"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/observe/history"
	"github.com/strongroom/strongroom/internal/storage"
)

// slowStore takes two seconds for a scan, and counts the scans.
type slowStore struct {
	storage.Store
	scans atomic.Int64
}

func (s *slowStore) Keys(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	s.scans.Add(1)
	time.Sleep(2 * time.Second)
	return s.Store.Keys(ctx, prefix, after)
}

func TestLeasesAreCountedOnlyAfterAChangeAndAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &slowStore{Store: storage.NewMem()}
		c := &leaseCounter{store: store, logger: hclog.NewNullLogger(), ctx: t.Context()}
		add := func(kind, id string) {
			if err := store.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: lease.DueKey(1, kind, id), Value: []byte{}}}}); err != nil {
				t.Fatal(err)
			}
		}
		check := func(when string, want history.Leases, scans int64) {
			t.Helper()
			if got := c.get(t.Context()); got == nil || *got != want || store.scans.Load() != scans {
				t.Errorf("%s: %v after %d scans, want %v after %d", when, got, store.scans.Load(), want, scans)
			}
		}
		add(token.LeaseKind, "a")
		short, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if got := c.get(short); got != nil {
			t.Errorf("%v before the first count has ended", got)
		}
		check("at first", history.Leases{Total: 1, Tokens: 1}, 1)
		add("secret:db", "b")
		time.Sleep(3 * time.Minute)
		check("during the pause", history.Leases{Total: 1, Tokens: 1}, 1)
		time.Sleep(time.Minute)
		check("after the pause", history.Leases{Total: 2, Tokens: 1}, 2)
		time.Sleep(time.Hour)
		check("without a change", history.Leases{Total: 2, Tokens: 1}, 2)
	})
}
