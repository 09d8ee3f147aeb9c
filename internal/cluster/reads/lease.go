package reads

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// lease lets the leader serve reads without contacting the others. A follower that accepts an entry waits a full
// heartbeat timeout before it votes or starts an election. So for half that time after a confirmation starts, no other node
// can have been elected, unless this node voted for it. That would have raised this node's term.
//
// Raft's own lease is not enough, because it expires on a timer. A process that resumes from a pause would serve
// stale reads to the requests queued in its sockets before that timer fires.
type lease struct {
	confirming chan struct{}                          // full during a confirmation
	confirmed  atomic.Pointer[raftstore.Confirmation] // the last one that a request asked for

	// A leadership transfer skips the election timeout. Even after it failed, its target may get the message and start an election.
	transfers       atomic.Int64  // in progress
	invalidatedTerm atomic.Uint64 // the term when the last one returned; every read in that term is confirmed
}

// isValid reports whether c is of term, and younger than length by both clocks: the monotonic clock stops while a VM is paused.
func (l *lease) isValid(c *raftstore.Confirmation, now time.Time, term uint64, length time.Duration) bool {
	if c == nil || c.Term != term {
		return false
	}
	if l.transfers.Load() > 0 || l.invalidatedTerm.Load() >= term {
		return false
	}

	wall := now.Round(0).Sub(c.Begun.Round(0)) // Round(0) strips the monotonic reading
	return now.Sub(c.Begun) < length && wall >= 0 && wall < length
}

// invalidateThrough invalidates the leases of all terms up to term.
func (l *lease) invalidateThrough(term uint64) {
	for old := l.invalidatedTerm.Load(); old < term; old = l.invalidatedTerm.Load() {
		l.invalidatedTerm.CompareAndSwap(old, term)
	}
}

// TransferLeadership suspends the lease, and transfers leadership to the node id.
func (g *Guard) TransferLeadership(ctx context.Context, id string) error {
	g.lease.transfers.Add(1)
	defer g.lease.transfers.Add(-1)

	// Even a transfer that succeeded may have sent a message that is still in flight, while this node's term is unchanged.
	err := g.Store.Transfer(ctx, id)
	g.lease.invalidateThrough(g.Term())
	return err
}

// VerifyLeader returns nil if this node leads as of the call, so that its state has every acknowledged write. Otherwise it returns
// storage.ErrNotLeader or storage.ErrClosed. It is free while the lease is valid, and otherwise costs one log entry.
func (g *Guard) VerifyLeader(ctx context.Context) error {
	_, err := g.settledIndex(ctx)
	return err
}

// LeaderReadIndex is VerifyLeader, and also returns the read index.
func (g *Guard) LeaderReadIndex(ctx context.Context) (storage.ReadIndex, error) {
	index, err := g.settledIndex(ctx)
	if err != nil {
		return storage.ReadIndex{}, err
	}
	return storage.ReadIndex{Index: index, Epoch: g.Store.Epoch()}, nil
}

func (g *Guard) settledIndex(ctx context.Context) (uint64, error) {
	if err := g.ensureLease(ctx); err != nil {
		return 0, err
	}
	// A standby may already have served entries that this node is still applying.
	return g.Store.Settled(ctx)
}

// hasLease reports whether the last write or the last confirmation is recent enough. A busy leader thus needs no extra entries.
func (g *Guard) hasLease() bool {
	written, confirmed := g.Store.LastWrite(), g.lease.confirmed.Load() // before the clock, or a newer one would seem to be in the future
	now, term, length := time.Now(), g.Term(), raftstore.Lease(g.Heartbeat)
	return g.lease.isValid(written, now, term, length) || g.lease.isValid(confirmed, now, term, length)
}

// ensureLease renews the lease if it has expired.
func (g *Guard) ensureLease(ctx context.Context) error {
	if g.hasLease() {
		return nil
	}

	select {
	case g.lease.confirming <- struct{}{}:
		defer func() { <-g.lease.confirming }()
	case <-ctx.Done():
		return fmt.Errorf("confirm leadership: %w: %w", storage.ErrNotLeader, context.Cause(ctx))
	}

	if g.hasLease() { // another caller renewed it while this one waited
		return nil
	}

	c := &raftstore.Confirmation{Begun: time.Now(), Term: g.Term()}
	if err := g.Store.Confirm(ctx); err != nil {
		return err
	}
	g.lease.confirmed.Store(c)
	return nil
}
