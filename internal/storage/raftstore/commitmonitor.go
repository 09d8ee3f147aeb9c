package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage/raftfix"
)

const (
	// reportMaxAge is how long a silent follower counts as one that can write.
	reportMaxAge = 3 * time.Second
	// commitLimit is how long a leader waits for a commit if no follower reports a cause.
	commitLimit = 2 * hangLimit
)

// ErrNoQuorum means that this node leads, but too few of its followers store its entries. It wraps one's fault, if that is known.
var ErrNoQuorum = errors.New("raftstore: no majority of the voters can write")

// commitMonitor notices when nothing can commit. Raft then resolves no futures, and a leader keeps its place through heartbeats.
type commitMonitor struct {
	blockage     atomic.Pointer[blockage]
	fullFollower atomic.Pointer[health.Fault] // set if this leader has no majority without such followers
}

// blockage is canceled with the cause while nothing can commit.
type blockage struct {
	context.Context
	cancel context.CancelCauseFunc
}

func newCommitMonitor() *commitMonitor {
	m := new(commitMonitor)
	m.unblock()
	return m
}

func (m *commitMonitor) unblock() {
	ctx, cancel := context.WithCancelCause(context.Background())
	m.blockage.Store(&blockage{ctx, cancel})
}

// blocked returns a context that is done once no write can commit.
func (m *commitMonitor) blocked() context.Context { return m.blockage.Load().Context }

// untilBlocked returns a context that also ends with blocked. Its cause then wraps outcome.
func (m *commitMonitor) untilBlocked(ctx context.Context, outcome error) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	blocked := m.blocked()
	stop := context.AfterFunc(blocked, func() { cancel(fmt.Errorf("%w: %w", outcome, context.Cause(blocked))) })

	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// watch runs until ctx is done. It does not touch the disk.
func (m *commitMonitor) watch(ctx context.Context, p *peer) {
	var progress commitProgress
	for awaitTick(ctx) {
		progress.advance(p.raft)
		cause := m.checkQuorum(p, progress)

		if stall := p.disk.refreshStall(); stall != nil {
			cause = cmp.Or(p.disk.unwritable(), stall) // a write that is being retried has a more precise error
			p.raft.RejectWaiting()
		}

		if cause != nil {
			m.blockage.Load().cancel(cause)
		} else if m.blocked().Err() != nil {
			m.unblock()
		}
	}
}

// checkQuorum updates fullFollower, and returns ErrNoQuorum if p leads but cannot commit.
func (m *commitMonitor) checkQuorum(p *peer, progress commitProgress) error {
	if !progress.isEstablished {
		m.fullFollower.Store(nil)
		return nil
	}

	full := p.findNeededFollower(fullDiskIn)
	m.fullFollower.Store(full)
	unwritable := p.findNeededFollower(func(_ raft.ServerID, r raftfix.Report) *health.Fault { return r.Unwritable })
	isRestoring := p.fsm.staging.Load() != 0 // its entries can keep a slow disk busy for long

	switch {
	case unwritable != nil:
		return fmt.Errorf("%w: %w", ErrNoQuorum, unwritable)
	case full != nil && progress.stuckFor > 0:
		return fmt.Errorf("%w: %w", ErrNoQuorum, full)
	case progress.stuckFor >= commitLimit && !isRestoring:
		return ErrNoQuorum
	}
	return nil
}

func fullDiskIn(id raft.ServerID, r raftfix.Report) *health.Fault {
	if r.Full == "" {
		return nil
	}
	return &health.Fault{Kind: health.DiskFull, NodeID: string(id), Message: r.Full}
}

// commitProgress is what a leader has committed from tick to tick.
type commitProgress struct {
	term, lastIndex, commitIndex uint64

	isEstablished bool          // it led at the previous tick too, so its followers have had time to respond
	stuckFor      time.Duration // entries have waited this long, and none was committed
}

func (c *commitProgress) advance(r *raftfix.Node) {
	before := *c
	*c = commitProgress{}
	if r.State() != raft.Leader {
		return
	}

	c.term, c.lastIndex, c.commitIndex = r.CurrentTerm(), r.LastIndex(), r.CommitIndex()
	c.isEstablished = c.term == before.term
	if c.isEstablished && c.commitIndex == before.commitIndex && c.commitIndex < before.lastIndex {
		c.stuckFor = before.stuckFor + monitorInterval
	}
}

// findNeededFollower returns a follower's fault, if this leader has no majority without the followers that have one.
func (p *peer) findNeededFollower(faultIn func(raft.ServerID, raftfix.Report) *health.Fault) (found *health.Fault) {
	hasMajority := p.hasMajority(func(id raft.ServerID) bool {
		report, heard := p.raft.LastReport(id)
		fault := faultIn(id, report)
		found = cmp.Or(found, fault)
		return fault == nil && time.Since(heard) < reportMaxAge
	})

	if hasMajority {
		return nil
	}
	return found
}
