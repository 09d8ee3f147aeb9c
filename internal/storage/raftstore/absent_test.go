package raftstore

import (
	"errors"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// loneFSM is a state machine without Raft, so the test decides which entries share a batch.
func loneFSM(t *testing.T) *fsm {
	t.Helper()
	h, err := openHome(vfs.NewMem(), "/mem", hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := h.close(); err != nil { // also reports an iterator that is still open
			t.Error(err)
		}
	})
	f, err := newFSM(h, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// conflicts applies the entries together, and tells which of them were refused.
func conflicts(t *testing.T, f *fsm, entries ...storage.Batch) (refused []bool) {
	t.Helper()
	var logs []*raft.Log
	for i, entry := range entries {
		logs = append(logs, &raft.Log{Index: f.applied.Load() + 1 + uint64(i), Data: encodeEntry(entry)})
	}
	for _, answer := range f.ApplyBatch(logs) {
		err, _ := answer.(error)
		if err != nil && !errors.Is(err, storage.ErrConflict) {
			t.Fatal(err)
		}
		refused = append(refused, err != nil)
	}
	return refused
}

// create writes key only if it is absent.
func create(key string) storage.Batch {
	entry := put(key, "new")
	entry.Checks = []storage.Check{{Key: key}}
	return entry
}

// The check that a key is absent is right for keys and deletions in every level, and for keys that begin with another.
func TestAbsenceIsLikeTheModel(t *testing.T) {
	t.Parallel()
	f, r, stored := loneFSM(t), rand.New(rand.NewPCG(1, 2)), map[string]bool{}
	s := f.home.current.Load()
	for round := range 200 {
		var entries []storage.Batch
		var want []bool
		for range 1 + r.IntN(20) {
			key := strconv.Itoa(r.IntN(300))
			entry, remove := create(key), r.IntN(3) == 0
			if remove {
				entry = storage.Batch{Writes: []storage.Write{storagetest.Delete(key)}}
			}
			entries, want = append(entries, entry), append(want, !remove && stored[key])
			stored[key] = !remove
		}
		for i, refused := range conflicts(t, f, entries...) {
			if refused != want[i] {
				t.Fatalf("round %d, %+v: refused is %v", round, entries[i], refused)
			}
		}
		var err error
		switch r.IntN(10) {
		case 0:
			err = s.db.Compact(t.Context(), []byte{0}, []byte{0xff}, false)
		case 1, 2:
			err = s.db.Flush()
		}
		if err != nil {
			t.Fatal(err)
		}
		s.known.replace(func() {}) // the next round must ask Pebble
	}
}

// A large batch is committed in parts. The checks of one part see the writes of the parts before it.
func TestAbsenceSeesEarlierParts(t *testing.T) {
	t.Parallel()
	refused := conflicts(t, loneFSM(t), create("a"), put("b", strings.Repeat("x", chunk)), create("b"))
	if refused[0] || refused[1] || !refused[2] {
		t.Errorf("only the second write of b should be refused: %v", refused)
	}
}
