package raftfix

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
)

// holdRemoval delays a request that removes its receiver, until the other members have committed that removal.
//
// A node that has stored its own removal no longer stands for election, but still rejects shorter logs. If the leader is lost
// before the others have the entry, they need a vote that they cannot get.
func (t *transport) holdRemoval(follower raft.ServerID, req *raft.AppendEntriesRequest) error {
	index := pendingRemoval(follower, req)
	if index == 0 {
		return nil
	}

	r := t.inbox.raft
	deposed := func() bool { return r.CurrentTerm() != req.Term || r.State() != raft.Leader }
	decided := func() bool { return r.CommitIndex() >= index || deposed() }
	if err := await(context.Background(), r, decided, nil); err != nil {
		return fmt.Errorf("raftfix: wait for the removal of %s to commit: %w", follower, err)
	}

	if deposed() {
		return errDeposed
	}
	return nil
}

// pendingRemoval returns the index of an uncommitted entry in req that removes the follower, or 0.
//
// It ignores earlier terms. A new leader sends only to members, so such a follower was added later, and a commit may need it.
func pendingRemoval(follower raft.ServerID, req *raft.AppendEntriesRequest) uint64 {
	isFollower := func(s raft.Server) bool { return s.ID == follower }

	for _, entry := range req.Entries {
		isPendingChange := entry.Type == raft.LogConfiguration && entry.Term == req.Term && entry.Index > req.LeaderCommitIndex
		if isPendingChange && !slices.ContainsFunc(raft.DecodeConfiguration(entry.Data).Servers, isFollower) {
			return entry.Index
		}
	}
	return 0
}
