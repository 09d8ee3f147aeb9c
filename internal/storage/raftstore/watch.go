package raftstore

import "github.com/strongroom/strongroom/internal/storage"

// Watch reports the batches and merges that this node proposes to w, until stop is called. A Store has one Watcher at a time.
func (s *Store) Watch(w *storage.Watcher) (stop func()) {
	s.watcher.Store(w)
	return func() { s.watcher.CompareAndSwap(w, nil) }
}

// onApplied returns the function to call when batch has been applied, or nil.
func (s *Store) onApplied(batch storage.Batch) func(uint64) {
	w, own := s.watcher.Load(), batch.Applied
	switch {
	case w == nil || !w.Wants(batch):
		return own
	case own == nil:
		return w.Applied
	}
	return func(version uint64) { own(version); w.Applied(version) }
}

// onMerged returns the function to call when a merge has been applied, or nil.
func (s *Store) onMerged() func(uint64) {
	if w := s.watcher.Load(); w != nil {
		return w.Applied
	}
	return nil
}
