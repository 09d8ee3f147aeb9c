package raftstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage"
)

// Leads reports whether this node is the leader, can commit as far as it knows, and has heard from a majority too recently for
// another election. It writes nothing, so it is for status. Reads need Confirm.
func (s *Store) Leads() bool {
	_, leader := s.raft.LeaderWithID()
	if leader != s.id || s.checkCommits() != nil {
		return false
	}

	// Raft checks this too, but not while its main loop waits for the disk.
	timeout := s.raft.ReloadableConfig().HeartbeatTimeout
	return s.hasMajority(func(id raft.ServerID) bool {
		_, heard := s.raft.LastReport(id)
		return time.Since(heard) < timeout
	})
}

// LeadsWithoutQuorum reports whether writes fail with ErrNoQuorum.
func (s *Store) LeadsWithoutQuorum() bool {
	return errors.Is(context.Cause(s.commits.blocked()), ErrNoQuorum) && s.raft.State() == raft.Leader
}

// FollowerFault returns why a follower of this leader cannot write, if it has just reported that.
func (s *Store) FollowerFault(id string) *health.Fault {
	report, heard := s.raft.LastReport(raft.ServerID(id))
	if time.Since(heard) > reportMaxAge {
		return nil
	}
	return report.Unwritable
}

// IsForkedFollower reports whether a follower has just shown another history than this leader's, or its dispute is still open.
func (s *Store) IsForkedFollower(id string) bool {
	if s.raft.IsUndecidedRival(raft.ServerID(id)) {
		return true
	}

	_, heard := s.raft.LastReport(raft.ServerID(id))
	return time.Since(heard) <= reportMaxAge && s.raft.HasForked(raft.ServerID(id))
}

// HasForkedFollower reports whether IsForkedFollower is true of any member.
func (s *Store) HasForkedFollower() bool {
	return slices.ContainsFunc(s.Servers(), func(server Server) bool { return s.IsForkedFollower(server.ID) })
}

// RecordRival makes IsHistoryDisputed consider a member that says it is forked.
func (s *Store) RecordRival(id string, isHidden bool) {
	s.raft.RecordRival(raft.ServerID(id), isHidden)
}

// IsHistoryDisputed reports whether a voter has another history than this leader's, which most voters may share.
func (s *Store) IsHistoryDisputed() bool { return s.raft.Undecided() }

// TestMembers has every member append an empty entry to its log, which nodes of all releases do with a synced write.
// It returns the members that have done so, as soon as they are enough, or after a few seconds. This node must lead.
func (s *Store) TestMembers(ctx context.Context, areEnough func(ids []string) bool) (ids []string, err error) {
	if err := s.writable(); err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, hangLimit)
	defer cancel()
	index := s.raft.LastIndex() + 1
	_ = s.barrier(ctx) // the members' indexes tell more than its error

	for {
		if s.raft.State() != raft.Leader {
			return nil, storage.ErrNotLeader
		}

		ids = s.membersWithEntry(index)
		if areEnough(ids) {
			return ids, nil
		}
		if slept := timing.Sleep(ctx, barrierRetry); !slept {
			return ids, nil
		}
	}
}

func (p *peer) membersWithEntry(index uint64) (ids []string) {
	for _, m := range p.members() {
		stored := p.raft.MatchIndex(m.ID)
		if m.ID == p.id {
			stored = p.raft.LastIndex()
		}
		if stored >= index {
			ids = append(ids, string(m.ID))
		}
	}
	return ids
}

// hasMajority reports whether this node and the other voters that count are a majority.
func (p *peer) hasMajority(counts func(raft.ServerID) bool) bool {
	voters, counted := 0, 0
	for _, m := range p.members() {
		if m.Suffrage != raft.Voter {
			continue
		}

		voters++
		if m.ID == p.id || counts(m.ID) {
			counted++
		}
	}
	return 2*counted > voters
}
