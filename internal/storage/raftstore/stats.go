package raftstore

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/storage"
)

// Stats is where this node stands.
type Stats struct {
	State        string // Leader, Follower, Candidate or Shutdown
	Term         uint64
	LastIndex    uint64 // the last entry in the log, committed or not
	CommitIndex  uint64 // the last entry known to be committed
	AppliedIndex uint64 // the last batch in the state; other entries are not counted
	// LastContact is when the leader was last heard of; zero on the leader or
	// if never.
	LastContact time.Time
}

// Stats reads the counters; they are not of one moment.
func (s *Store) Stats() Stats {
	st := Stats{
		State: s.raft.State().String(), Term: s.raft.CurrentTerm(), LastIndex: s.raft.LastIndex(),
		CommitIndex: s.raft.CommitIndex(), AppliedIndex: s.fsm.applied.Load(),
	}
	if s.raft.State() != raft.Leader {
		st.LastContact = s.raft.LastContact()
	}
	return st
}

// Term returns Raft's current term, whether or not this node leads.
func (s *Store) Term() uint64 { return s.raft.CurrentTerm() }

// Applied is the index of the last batch in this node's state.
func (s *Store) Applied() uint64 { return s.fsm.applied.Load() }

// NextApplied returns a channel that is closed when Applied has grown.
func (s *Store) NextApplied() <-chan struct{} { return s.fsm.next() }

// Replaced counts how often this node's state was replaced as a whole since
// Open: by a Restore, or because a leader had to send it. What was read before
// may have changed anywhere.
func (s *Store) Replaced() uint64 { return s.fsm.replaced.Load() }

// Raft is for autopilot, which needs more of it than this package offers; nothing
// else uses it.
func (s *Store) Raft() *raft.Raft { return s.raft.Raft }

// Barrier returns when every batch acknowledged before it is in this leader's
// state. Errors: storage.ErrNotLeader, storage.ErrUnknownOutcome.
func (s *Store) Barrier(ctx context.Context) error {
	if err := s.writable(); err != nil {
		return err
	}
	if err := s.barrier(ctx); err != nil {
		return fmt.Errorf("raftstore: barrier: %w", toStorageError(err))
	}
	if err := s.fsm.halted(); err != nil {
		return fmt.Errorf("raftstore: barrier: %w: %w", storage.ErrUnknownOutcome, err)
	}
	return nil
}

// WaitApplied returns when this node's state holds the batch that made version
// (an Entry.Version, or a Stats.AppliedIndex of another node).
func (s *Store) WaitApplied(ctx context.Context, version uint64) error {
	for {
		grown := s.fsm.next()
		if s.fsm.applied.Load() >= version {
			return nil
		}
		if err := s.fsm.paused.Load(); err != nil {
			return fmt.Errorf("%w: %w", storage.ErrNotLeader, err)
		}

		select {
		case <-grown:
		case <-ctx.Done():
			return fmt.Errorf("raftstore: wait for version %d: %w", version, context.Cause(ctx))
		case <-s.fsm.failed:
			return s.fsm.err()
		case <-s.closed:
			return storage.ErrClosed
		}
	}
}

// Failed is closed when this node can apply nothing more (a disk error, an
// entry it cannot read). Err then says why. The process should end: a restart
// replays the log.
func (s *Store) Failed() <-chan struct{} { return s.fsm.failed }

// Err is why Failed is closed, or nil.
func (s *Store) Err() error { return s.fsm.err() }

// Flush makes the state durable, so that a restart has less to replay.
func (s *Store) Flush() error {
	st, err := s.home.acquire()
	if err != nil {
		return err
	}
	defer st.release()
	if err := s.home.flush(st); err != nil {
		return fmt.Errorf("raftstore: flush: %w", err)
	}
	return nil
}

// flushes calls Flush, repairs the log and enforces its limit periodically until Close.
// The first flush waits a whole period, so a node's first disk operations do not depend on the clock.
func (s *Store) flushes() {
	var done uint64
	for next := time.After(flushEvery); ; next = timing.NextTick(flushEvery) {
		select {
		case <-next:
		case <-s.closed:
			return
		}
		if now := s.fsm.applied.Load(); now != done {
			if err := s.Flush(); err != nil {
				s.logger.Warn("cannot flush the state to disk; the Raft log keeps all entries until a flush succeeds", "error", err)
				continue
			}
			done = now
		}
		if err := s.repairLog(); err != nil {
			s.logger.Warn("cannot repair the log yet", "error", err)
		}
		if err := s.limit.enforce(); err != nil {
			s.logger.Warn("cannot truncate the log, so it uses more disk space than it should", "error", err)
		}
	}
}
