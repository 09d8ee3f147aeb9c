package raftstore

import (
	"errors"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/hashicorp/raft"
)

type corruptLog struct{ raft.LogStore }

func (corruptLog) GetLog(uint64, *raft.Log) error { return errCorrupt }

func TestSavedForkLacksTheLogOnlyAfterDamage(t *testing.T) {
	h, _ := newTestFSM(t)
	log := raft.NewInmemStore()
	if err := log.StoreLog(&raft.Log{Index: 1, Data: encodeEntry(put("k", "only copy"))}); err != nil {
		t.Fatal(err)
	}

	// The disk fills up after the checkpoint, when the copy is opened.
	disk := h.fs
	h.fs = errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpLock {
			return syscall.ENOSPC
		}
		return nil
	}))
	if err := h.saveFork(log, 0); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("on a full disk: %v", err)
	}

	h.fs = disk
	if err := h.saveFork(log, 0); err != nil {
		t.Fatal(err)
	}
	wantSavedKey(t, h, 1, "k")

	if err := h.saveFork(corruptLog{log}, 0); err != nil {
		t.Errorf("with a damaged log: %v", err)
	}
}
