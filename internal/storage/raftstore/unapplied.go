package raftstore

import (
	"slices"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
)

// HasUnappliedWrite reports whether the log has a write of key, or a restore, that the state lacks. After a crash, that is so
// for the writes since the last flush, until a leader commits them again. The entry may also never be committed.
func (s *Store) HasUnappliedWrite(key string) bool {
	for index := s.raft.LastIndex(); index > s.Applied(); index-- {
		var l raft.Log
		if err := s.log.GetLog(index, &l); err != nil {
			return false // the log was truncated, or cannot be replayed
		}
		if l.Type == raft.LogCommand && writesKey(l.Data, key) {
			return true
		}
	}
	return false
}

func writesKey(entry []byte, key string) bool {
	if step, err := decodeRestore(entry); err == nil {
		return step.kind == restoreEnd
	}

	batch, err := decodeEntry(entry)
	return err == nil && slices.ContainsFunc(batch.Writes, func(w storage.Write) bool { return w.Key == key })
}
