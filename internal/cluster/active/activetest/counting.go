package activetest

import (
	"context"
	"iter"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/storage"
)

// CountingStore is a Store that counts what is read and written.
type CountingStore struct {
	storage.Store
	Gets, Keyed atomic.Int64 // values read, and keys listed
	Batches     atomic.Int64 // one Raft log entry each
	Routine     atomic.Int64 // batches that are marked as routine
}

// Get implements storage.Store.
func (c *CountingStore) Get(ctx context.Context, key string) (storage.Entry, error) {
	c.Gets.Add(1)
	return c.Store.Get(ctx, key)
}

// Apply implements storage.Store.
func (c *CountingStore) Apply(ctx context.Context, b storage.Batch) error {
	c.Batches.Add(1)
	if b.Routine {
		c.Routine.Add(1)
	}
	return c.Store.Apply(ctx, b)
}

// Keys implements storage.Store.
func (c *CountingStore) Keys(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for k, err := range c.Store.Keys(ctx, prefix, after) {
			c.Keyed.Add(1)
			if !yield(k, err) {
				return
			}
		}
	}
}
