package raftstore

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/hashicorp/raft"
)

// saveFork saves the state and the rest of the log, before another history replaces them. They may have the only copy of a write.
func (h *home) saveFork(log raft.LogStore, applied uint64) error {
	h.saving.Lock()
	defer h.saving.Unlock()

	last, err := log.LastIndex()
	if err != nil {
		return err
	}

	index := h.unusedIndex(max(last, applied))
	err = h.saveAs(index, func(dir string) error {
		err := h.applyLogTo(dir, log)
		if err == nil {
			return nil
		}

		// Only unreadable data may be left out, because no retry would save it.
		isUnreadable := IsDamage(err) || errors.Is(err, errEntry) || h.stateDamage() != nil
		if !isUnreadable || errors.Is(err, syscall.ENOSPC) {
			return err
		}
		h.logger.Error("the saved data lacks the last entries of the log", "error", err)
		return nil
	})
	if err != nil {
		return err
	}

	h.logger.Error("this node's data is from another history than the leader's, probably because a volume was reverted; "+
		"it saved its own, and is taking the leader's; run 'vault operator doctor'", "directory", h.savedPath(index))
	return nil
}

// applyLogTo applies the log to the saved state in dir. After a crash, the state lacks the last seconds' writes.
func (h *home) applyLogTo(dir string, log raft.LogStore) (err error) {
	saved, err := openHome(h.fs, dir, h.logger)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, saved.close()) }()

	f, err := newFSM(saved, h.logger)
	if err != nil {
		return err
	}
	last, err := log.LastIndex()
	if err != nil {
		return err
	}

	// First, because a state that is ahead of its snapshot does not open without the log.
	if err := saved.record(saved.current.Load(), savedSnapshot(last), 0); err != nil {
		return err
	}
	return f.applyLog(log)
}

// applyLog applies the rest of the log, whether or not it was committed.
func (f *fsm) applyLog(log raft.LogStore) error {
	first, err := log.FirstIndex()
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}
	last, err := log.LastIndex()
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}

	for i := max(first, f.applied.Load()+1); i <= last; i++ {
		entry := new(raft.Log)
		if err := log.GetLog(i, entry); err != nil {
			return fmt.Errorf("read log entry %d: %w", i, err)
		}
		f.Apply(entry)
	}
	return f.err()
}
