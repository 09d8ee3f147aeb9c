package gateway

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Of many requests that all change one record at once none is refused, though their paths differ.
func TestNoneConflictsForever(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		locks := newPathLocks()
		var record atomic.Int64
		var all sync.WaitGroup
		const clients, each = 200, 5
		for client := range clients {
			all.Go(func() {
				for i := range each {
					if err := locks.retry(t.Context(), updateIn("", fmt.Sprintf("sys/mounts/%d-%d", client, i)), func() error {
						read := record.Load()
						time.Sleep(time.Millisecond)
						if !record.CompareAndSwap(read, read+1) {
							return storage.ErrConflict
						}
						return nil
					}); err != nil {
						t.Errorf("client %d: %v", client, err)
					}
				}
			})
		}
		all.Wait()
		if got := record.Load(); got != clients*each {
			t.Errorf("%d changes, want %d", got, clients*each)
		}
	})
}

// A client that is always faster, and so never meets a conflict, does not keep a slower one from writing.
func TestAFasterWriterStarvesNobody(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		locks := newPathLocks()
		var record atomic.Int64
		write := func(takes time.Duration) {
			if err := locks.retry(t.Context(), updateIn("", "secret/data/a"), func() error {
				read := record.Load()
				<-time.After(takes)
				if !record.CompareAndSwap(read, read+1) {
					return storage.ErrConflict
				}
				return nil
			}); err != nil {
				t.Errorf("a write of %v: %v", takes, err)
			}
		}
		var slow sync.WaitGroup
		slow.Go(func() { write(3 * time.Millisecond) })
		for range 1000 {
			write(time.Millisecond)
		}
		slow.Wait()
		if record.Load() != 1001 || locks.starving.Load() != nil {
			t.Errorf("%d writes; others still wait: %v", record.Load(), locks.starving.Load() != nil)
		}
	})
}

func updateIn(namespace, path string) *Request {
	return &Request{Operation: engine.Update, Namespace: namespace, Path: path}
}

// A tenant's server can cause conflicts until its request has every lock, and then stop responding.
func TestHungRequestKeepsNoSharedLock(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		locks := newPathLocks()
		write := func(namespace string, lastAttempt time.Duration) {
			conflicts := 0
			if err := locks.retry(t.Context(), updateIn(namespace, "database/config/db"), func() error {
				if conflicts < lockedAttempts {
					conflicts++
					return storage.ErrConflict
				}
				<-time.After(lastAttempt)
				return nil
			}); err != nil {
				t.Error(err)
			}
		}
		var hung sync.WaitGroup
		hung.Go(func() { write("a", time.Minute) })
		<-time.After(longestHold)

		start := time.Now()
		write("b", 0)
		if waited := time.Since(start); waited > 0 {
			t.Errorf("another namespace waited for %v", waited)
		}

		hung.Wait()
		if len(locks.paths) > 0 {
			t.Errorf("%d unused locks remain", len(locks.paths))
		}
	})
}
