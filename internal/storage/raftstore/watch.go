package raftstore

import (
	"iter"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage"
)

// Watch reports the batches and merges that this node proposes to w, until stop is called. A Store has one Watcher at a time.
// The marks continue after stop, because requests in flight can commit then.
func (s *Store) Watch(w *storage.Watcher) (stop func()) {
	s.watcher.Store(w)

	silent := *w
	silent.Applied = func(uint64) {}
	return func() { s.watcher.CompareAndSwap(w, &silent) }
}

// watchBatch returns batch with the Watcher's mark and callback, if the Watcher wants it.
func (s *Store) watchBatch(batch storage.Batch) storage.Batch {
	w := s.watcher.Load()
	if w == nil || !w.Wants(batch) {
		return batch
	}

	// Sorted writes are cheaper to validate.
	mark := w.Mark()
	at, _ := slices.BinarySearchFunc(batch.Writes, mark.Key, func(write storage.Write, key string) int {
		return strings.Compare(write.Key, key)
	})
	batch.Writes = slices.Insert(slices.Clip(batch.Writes), at, mark)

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

// watchMerge returns m with the Watcher's mark, and the function to call when it has been applied, or nil.
func (s *Store) watchMerge(m storage.Merge) (storage.Merge, func(uint64)) {
	w := s.watcher.Load()
	if w == nil {
		return m, nil
	}

	m.Puts = insertSorted(m.Puts, w.MarkMerge())
	return m, w.Applied
}

func insertSorted(writes iter.Seq2[storage.Write, error], extra storage.Write) iter.Seq2[storage.Write, error] {
	return func(yield func(storage.Write, error) bool) {
		isPending := true
		for write, err := range writes {
			if isPending && write.Key > extra.Key {
				isPending = false
				if !yield(extra, nil) {
					return
				}
			}
			if !yield(write, err) {
				return
			}
		}

		if isPending {
			yield(extra, nil)
		}
	}
}
