package raftstore

import (
	"errors"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// raftLogger drops the error that Raft logs when the state machine postpones a snapshot, which is routine.
type raftLogger struct{ hclog.Logger }

func (l raftLogger) Error(msg string, args ...any) {
	for _, arg := range args {
		if err, ok := arg.(error); ok && errors.Is(err, raft.ErrNothingNewToSnapshot) {
			return
		}
	}
	l.Logger.Error(msg, args...)
}
