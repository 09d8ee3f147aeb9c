package raftstore

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

func TestWatch(t *testing.T) {
	t.Parallel()
	s := lead(t, Config{})
	var reported, own atomic.Int64
	stop := s.Watch(&storage.Watcher{Wants: func(b storage.Batch) bool { return !b.Routine }, Applied: func(uint64) { reported.Add(1) }})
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

func TestWatchInvalidatesAKey(t *testing.T) {
	t.Parallel()
	s := lead(t, Config{})
	stop := s.Watch(&storage.Watcher{Wants: func(b storage.Batch) bool { return !b.Routine }, Applied: func(uint64) {}, Invalidates: "mark"})
	write := func(key string, routine bool) error {
		return s.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: key}}, Routine: routine})
	}

	for _, test := range []struct {
		name    string
		deletes bool
		do      func() error
	}{
		{"a routine write", false, func() error { return write("a", true) }},
		{"a write", true, func() error { return write("z", false) }},
		{"a merge", true, func() error {
			return s.Merge(t.Context(), storage.Merge{Puts: storagetest.Puts(storagetest.Put("m", ""))})
		}},
		{"a write after stop", true, func() error {
			stop()
			return write("a", false)
		}},
	} {
		if err := errors.Join(write("mark", true), test.do()); err != nil {
			t.Fatal(err)
		}

		version, err := s.Version(t.Context(), "mark")
		if err != nil || (version == 0) != test.deletes {
			t.Errorf("%s leaves the key at version %d: %v", test.name, version, err)
		}
	}
}
