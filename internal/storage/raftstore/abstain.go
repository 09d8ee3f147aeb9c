package raftstore

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// abstainTimeouts is how many heartbeat timeouts a suspect leader has for a commit, and the others then have for an election.
const abstainTimeouts = 8

var errAbstaining = errors.New("raftstore: this node lets the others elect a leader, " +
	"because it cannot commit, and its data is suspect, damaged or a minority's")

// abstention makes a leader with suspect, damaged or outvoted data give way if it cannot commit. It sends no snapshot, so the followers
// that it needs may never catch up. It cannot hand over to them either, and its heartbeats would prevent an election.
type abstention struct{ active atomic.Bool }

// check returns errAbstaining while this node must neither lead nor stand for election.
func (a *abstention) check() error {
	if a.active.Load() {
		return errAbstaining
	}
	return nil
}

// watch runs until ctx is done. An abstention lasts one period, because the node then no longer leads.
func (a *abstention) watch(ctx context.Context, s *Store) {
	period := abstainTimeouts * s.raft.ReloadableConfig().HeartbeatTimeout

	for {
		term, lastIndex := s.raft.CurrentTerm(), s.raft.LastIndex()

		if !timing.Sleep(ctx, period) {
			return
		}

		stillLeads := s.raft.State() == raft.Leader && s.raft.CurrentTerm() == term
		isStuck := stillLeads && s.raft.CommitIndex() < lastIndex
		sendsNoSnapshot := s.Verdict().SuspectSince != 0 || s.Damage() != nil
		isHopeless := isStuck && sendsNoSnapshot
		isOutvoted := s.raft.State() == raft.Leader && s.raft.Outvoted()
		a.active.Store(isHopeless || isOutvoted)
	}
}
