package raftstore

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// markingWatcher marks batches at "mark", and merges at "merge".
func markingWatcher(applied func(uint64)) *storage.Watcher {
	return &storage.Watcher{
		Wants:     func(b storage.Batch) bool { return !b.Routine },
		Applied:   applied,
		Mark:      func() storage.Write { return storage.Write{Key: "mark"} },
		MarkMerge: func() storage.Write { return storage.Write{Key: "merge"} },
	}
}

func TestWatch(t *testing.T) {
	t.Parallel()
	s := lead(t, Config{})
	var reported, own atomic.Int64
	stop := s.Watch(markingWatcher(func(uint64) { reported.Add(1) }))
	commit := func(prepare func(*storage.Tx)) error {
		tx := storage.Begin(s)
		tx.Put("k", nil)
		prepare(tx)
		return tx.Commit(t.Context())
	}
	want := func(what string, n int64, err error) {
		t.Helper()
		if got := reported.Swap(0); got != n || err != nil && !errors.Is(err, storage.ErrConflict) {
			t.Errorf("%s: reported %d times, want %d: %v", what, got, n, err)
		}
	}
	want("a write", 1, commit(func(tx *storage.Tx) { tx.OnApplied(func(uint64) { own.Add(1) }) }))
	want("a routine write", 0, commit((*storage.Tx).MarkRoutine))
	want("an essential write", 1, commit(func(tx *storage.Tx) { tx.MarkEssential(); tx.MarkRoutine() }))
	want("a conflict", 0, commit(func(tx *storage.Tx) { _ = tx.Expect("k", 0) }))
	want("a merge", 1, s.Merge(t.Context(), storage.Merge{Puts: storagetest.Puts(storagetest.Put("m", ""))}))
	stop()
	want("after stop", 0, commit(func(*storage.Tx) {}))
	if own.Load() != 1 {
		t.Errorf("the batch's own function ran %d times", own.Load())
	}
}

func TestWatchMarksInTheSameCommit(t *testing.T) {
	t.Parallel()
	s := lead(t, Config{})
	stop := s.Watch(markingWatcher(func(uint64) {}))
	write := func(key string, routine bool) error {
		return s.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: key}}, Routine: routine})
	}
	wantMark := func(mark, key string, want bool, err error) {
		t.Helper()
		marked, markErr := s.Version(t.Context(), mark)
		written, keyErr := s.Version(t.Context(), key)
		if err := errors.Join(err, markErr, keyErr); err != nil || (marked == written) != want {
			t.Errorf("%s has version %d, and its mark %d: %v", key, written, marked, err)
		}
	}

	wantMark("mark", "routine", false, write("routine", true))
	wantMark("mark", "z", true, write("z", false))
	wantMark("merge", "n", true, s.Merge(t.Context(), storage.Merge{Puts: storagetest.Puts(storagetest.Put("b", ""), storagetest.Put("n", ""))}))
	stop()
	wantMark("mark", "after stop", true, write("after stop", false))
}
