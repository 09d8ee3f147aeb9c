package raftstore

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

func TestMerge(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := lead(t, Config{Dir: dir})
	storagetest.TestMerge(t, s)
	unordered := storage.Merge{Puts: storagetest.Puts(storagetest.Put("y", ""), storagetest.Put("x", ""))}
	if err := s.Merge(t.Context(), unordered); !errors.Is(err, storage.ErrMalformed) {
		t.Errorf("keys out of order: %v", err)
	}
	if s.fsm.staging.Load() != 0 || s.Replaced() != 0 {
		t.Errorf("staging is %d, and the state was replaced %d times", s.fsm.staging.Load(), s.Replaced())
	}
	if got, want := storagetest.Dump(t, lead(t, Config{Dir: image(t, dir)})), storagetest.Dump(t, s); !reflect.DeepEqual(got, want) {
		t.Errorf("after a kill and a replay: %v, want %v", got, want)
	}
}

// Writes that are acknowledged while a merge is replicated survive it. If they collide with it, the merge is refused.
func TestMergeKeepsConcurrentWrites(t *testing.T) {
	t.Parallel()
	s := lead(t, Config{})
	during := func(key string) error {
		return s.Merge(t.Context(), storage.Merge{Empty: []string{"empty/"}, Puts: func(yield func(storage.Write, error) bool) {
			yield(storagetest.Put("merged", strings.Repeat("x", restorePiece)), nil)
			if e, err := s.Get(t.Context(), "merged"); err != nil || e.Exists() {
				t.Errorf("a replicated pair is visible before the commit: %v", err)
			}
			must(t, s, key, "written")
		}})
	}
	for _, key := range []string{"merged", "empty/x"} {
		if err := during(key); !errors.Is(err, storage.ErrConflict) || contents(t, s) != key+"=written" {
			t.Errorf("a write of %s: %v, and the store has %.50s", key, err, contents(t, s))
		}
		if err := s.Apply(t.Context(), storage.Batch{Writes: []storage.Write{storagetest.Delete(key)}}); err != nil {
			t.Fatal(err)
		}
	}
	if err := during("another"); err != nil || !strings.HasPrefix(contents(t, s), "another=written merged=xxx") {
		t.Errorf("a write of another key: %v, and the store has %.50s", err, contents(t, s))
	}
}

// A crash at any file operation leaves the state before a merge or the state after it. The existing data is larger than a memtable,
// so some crashes leave half of its copy on the disk.
func TestExhaustiveCrashesWhileMerging(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, 1<<30)
	s := openOn(t, errorfs.Wrap(w.fs, w), 5)
	if err := s.Bootstrap(""); err != nil {
		t.Fatal(err)
	}
	awaitTerm(t, s)
	var puts []storage.Write
	for i := range 100 {
		must(t, s, fmt.Sprintf("old/%03d", i), strings.Repeat("o", 2*memtableSize/100))
		puts = append(puts, storagetest.Put(fmt.Sprintf("new/%03d", i), strings.Repeat("n", 3*restorePiece/100)))
	}
	if err := s.Snapshot(t.Context()); err != nil { // keeps the log short, which every crash copies
		t.Fatal(err)
	}
	before := storagetest.Dump(t, s)
	w.mu.Lock()
	w.picture("the beginning")
	w.every = 40
	w.mu.Unlock()
	if err := s.Merge(t.Context(), storage.Merge{Puts: storagetest.Puts(puts...)}); err != nil {
		t.Fatal(err)
	}
	after := storagetest.Dump(t, s)
	w.mu.Lock()
	w.pictureKeeping("the response", 0)
	w.every = 1 << 30
	w.mu.Unlock()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	merged := false
	for _, c := range w.crashes {
		s := openOn(t, c.fs, 5)
		awaitTerm(t, s)
		got := storagetest.Dump(t, s)
		if merged = reflect.DeepEqual(got, after); !merged && !reflect.DeepEqual(got, before) || s.fsm.staging.Load() != 0 {
			t.Errorf("a crash at %s leaves %d keys, and the staging %d", c.at, len(got), s.fsm.staging.Load())
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
	if !merged {
		t.Error("an acknowledged merge was lost")
	}
}

// The replay of a merge does not take the copies of its first attempt for a collision.
func TestMergeIsReplayedAfterItsCopy(t *testing.T) {
	t.Parallel()
	s := lead(t, Config{})
	must(t, s, "old", "1")
	err := s.Merge(t.Context(), storage.Merge{Puts: func(yield func(storage.Write, error) bool) {
		yield(storagetest.Put("new", "2"), nil)
		if err := s.home.current.Load().copyExisting(nil); err != nil {
			t.Error(err)
		}
	}})
	if got := contents(t, s); err != nil || got != "new=2 old=1" {
		t.Errorf("%s, %v", got, err)
	}
}
