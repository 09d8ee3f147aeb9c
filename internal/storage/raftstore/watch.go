package raftstore

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage"
)

// Watch reports the batches and merges that this node proposes to w, until stop is called. A Store has one Watcher at a time.
// w.Invalidates still applies after stop, because requests in flight can commit then.
func (s *Store) Watch(w *storage.Watcher) (stop func()) {
	s.watcher.Store(w)

	silent := &storage.Watcher{Wants: w.Wants, Invalidates: w.Invalidates, Applied: func(uint64) {}}
	return func() { s.watcher.CompareAndSwap(w, silent) }
}

// watchBatch returns batch with the Watcher's deletion and callback, if the Watcher wants it.
func (s *Store) watchBatch(batch storage.Batch) storage.Batch {
	w := s.watcher.Load()
	if w == nil || !w.Wants(batch) {
		return batch
	}

	if w.Invalidates != "" {
		// Sorted writes are cheaper to validate.
		at, _ := slices.BinarySearchFunc(batch.Writes, w.Invalidates, func(write storage.Write, key string) int {
			return strings.Compare(write.Key, key)
		})
		batch.Writes = slices.Insert(slices.Clip(batch.Writes), at, storage.Write{Key: w.Invalidates, Delete: true})
	}

	own := batch.Applied
	batch.Applied = w.Applied
	if own != nil {
		batch.Applied = func(version uint64) {
			own(version)
			w.Applied(version)
		}
	}
	return batch
}

// watchMerge returns m with the Watcher's deletion, and the function to call when it has been applied, or nil.
func (s *Store) watchMerge(m storage.Merge) (storage.Merge, func(uint64)) {
	w := s.watcher.Load()
	if w == nil {
		return m, nil
	}

	if w.Invalidates != "" {
		m.Deletes = append(slices.Clip(m.Deletes), w.Invalidates)
	}
	return m, w.Applied
}
