package raftstore

import (
	"testing"

	"github.com/hashicorp/raft"
)

func wantSavedKey(t *testing.T, h *home, index uint64, key string) {
	t.Helper()
	saved, err := openHome(h.fs, h.savedPath(index), h.logger)
	if err != nil {
		t.Fatal(err)
	}
	defer saved.close()

	if version, err := saved.current.Load().version(key); version == 0 || err != nil {
		t.Errorf("copy %d lacks %q: %v", index, key, err)
	}
}

func TestSuspectStateIsSavedAtTheIndexOfAFork(t *testing.T) {
	for _, trigger := range []string{"verdict", "snapshot"} {
		t.Run(trigger, func(t *testing.T) {
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			h, f := newTestFSM(t)
			s := new(Store)
			s.home = h

			f.Apply(&raft.Log{Index: 5, Data: encodeEntry(put("fork", "1"))})
			check(h.saveFork(raft.NewInmemStore(), 5))
			check(receive(f, source(t, 3), 3))

			write := &raft.Log{Index: 5, Data: encodeEntry(put("suspect", "1"))}
			if trigger == "verdict" {
				f.Apply(write)
				check(s.SetVerdict(Verdict{SuspectSince: 5}))
				check(s.SetVerdict(s.Verdict()))
			} else {
				check(s.SetVerdict(Verdict{SuspectSince: 3}))
				f.Apply(write)
				check(receive(f, source(t, 9), 9))
			}

			wantSavedKey(t, h, 5, "fork")
			wantSavedKey(t, h, 6, "suspect")
			if h.hasSaved(7) {
				t.Error("the state was saved twice")
			}
		})
	}
}

// A second copy would have the highest index, but lack the fork's log.
func TestUnchangedSuspectStateIsNotSavedAgain(t *testing.T) {
	h, f := newTestFSM(t)
	h.verdict.Store(&Verdict{SuspectSince: 5})
	f.Apply(&raft.Log{Index: 5, Data: encodeEntry(put("fork", "1"))})
	if err := h.saveFork(raft.NewInmemStore(), 5); err != nil {
		t.Fatal(err)
	}

	if err := h.saveIfSuspect(); err != nil || h.hasSaved(6) {
		t.Errorf("the state was saved twice: %v", err)
	}

	if err := h.fs.RemoveAll(h.savedPath(5)); err != nil {
		t.Fatal(err)
	}
	if err := h.saveIfSuspect(); err != nil {
		t.Fatal(err)
	}
	wantSavedKey(t, h, 5, "fork")
}
