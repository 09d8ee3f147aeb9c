// Package lease owns the due index and the records of leases: everything that
// expires stands in storage as a key in the order of its time, so that nothing is
// loaded at unseal and no timer exists a lease. What is due it hands to the owner
// of its kind. It never knows what a lease is for, and calls no engine.
package lease

import (
	"context"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/storage"
)

const duePrefix = "lease/due/"

// DueKey is the index key of id of kind, due at the given time (Unix, in
// seconds). Its value is empty. Each kind, which has no '/', is a queue of its
// own: one that cannot be worked off holds no other up.
func DueKey(at int64, kind, id string) string {
	return fmt.Sprintf("%s%s/%020d/%s", duePrefix, kind, at, id)
}

// Item is something that is due.
type Item struct {
	At       int64 // Unix time, seconds
	Kind, ID string
}

// Key is the item's key in the index.
func (it Item) Key() string { return DueKey(it.At, it.Kind, it.ID) }

func parseDue(key string) (Item, error) {
	parts := strings.SplitN(strings.TrimPrefix(key, duePrefix), "/", 3)
	if len(parts) != 3 {
		return Item{}, fmt.Errorf("lease: malformed key %q in the expiry index", key)
	}
	at, err := strconv.ParseInt(parts[1], 10, 64)
	if err != nil {
		return Item{}, fmt.Errorf("lease: malformed key %q in the expiry index", key)
	}
	return Item{at, parts[0], parts[2]}, nil
}

// Queue yields the items of kind in the order of their time, due or not.
func Queue(ctx context.Context, store storage.Store, kind string) iter.Seq2[Item, error] {
	return items(ctx, store, kind, "", math.MaxInt64)
}

// DueAfter yields the items of kind that are due at now, the oldest first. It starts after the key after ("": at the start).
func DueAfter(ctx context.Context, store storage.Store, kind, after string, now time.Time) iter.Seq2[Item, error] {
	return items(ctx, store, kind, after, now.Unix())
}

// NotDue yields the items of kind that are due after now.
func NotDue(ctx context.Context, store storage.Store, kind string, now time.Time) iter.Seq2[Item, error] {
	return items(ctx, store, kind, DueKey(now.Unix()+1, kind, ""), math.MaxInt64)
}

func items(ctx context.Context, store storage.Store, kind, after string, until int64) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		for k, err := range store.Keys(ctx, duePrefix+kind+"/", after) {
			var it Item
			if err == nil {
				it, err = parseDue(k)
			}
			if it.At > until || !yield(it, err) || err != nil {
				return
			}
		}
	}
}

// Due returns up to limit items of kind that are due at now, the oldest first.
func Due(ctx context.Context, store storage.Store, kind string, now time.Time, limit int) ([]Item, error) {
	var due []Item
	for it, err := range DueAfter(ctx, store, kind, "", now) {
		if err != nil {
			return nil, err
		}
		if due = append(due, it); len(due) == limit {
			break
		}
	}
	return due, nil
}

// Expirer ends one due item in a transaction, the index key included; it is
// called again after a conflict, and must delete the key even if the item is gone.
type Expirer func(ctx context.Context, tx *storage.Tx, it Item) error

// Sweep expires the due items of a kind, and returns their number. Up to perCommit of them share a transaction.
func Sweep(ctx context.Context, store storage.Store, kind string, perCommit int, expire Expirer) (int, error) {
	const perScan = 256
	done := 0
	for {
		items, err := Due(ctx, store, kind, time.Now(), perScan)
		if err != nil {
			return done, err
		}

		for group := range slices.Chunk(items, perCommit) {
			if err := expireTogether(ctx, store, group, expire); err != nil {
				return done, fmt.Errorf("lease: expire a %s: %w", kind, err)
			}
			done += len(group)
		}

		if len(items) < perScan {
			return done, nil
		}
	}
}

func expireTogether(ctx context.Context, store storage.Store, items []Item, expire Expirer) error {
	return storage.Transact(ctx, store, func(tx *storage.Tx) error {
		for _, it := range items {
			if err := expire(ctx, tx, it); err != nil {
				return err
			}
		}
		return nil
	})
}

// Job is periodic work on a store, such as Sweep.
type Job func(ctx context.Context) (int, error)

// Run does jobs every second, and when woken, until ctx ends; it logs failures.
func Run(ctx context.Context, logger hclog.Logger, woken <-chan struct{}, jobs map[string]Job) {
	next := timing.NextTick(time.Second)
	for {
		select {
		case <-ctx.Done():
			return
		case <-next:
			next = timing.NextTick(time.Second) // before the jobs: after long ones, a backlog must not wait
		case <-woken:
		}
		for name, job := range jobs {
			if n, err := job(ctx); err != nil && ctx.Err() == nil {
				logger.Error("background work failed and will be retried", "job", name, "error", err)
			} else if n > 0 {
				logger.Debug("background work done", "job", name, "items", n)
			}
		}
	}
}
