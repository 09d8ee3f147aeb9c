package reads

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// lease lets the leader serve reads without contacting the others. A follower that accepts an entry waits a full
// heartbeat timeout before it starts an election. So for half that time after a confirmation starts, no other node
// can have been elected or acknowledged a write.
//
// Raft's own lease is not enough, because it expires on a timer. A process that resumes from a pause would serve
// stale reads to the requests queued in its sockets before that timer fires.
type lease struct {
	mu     sync.Mutex                // serializes confirmations
	begun  atomic.Pointer[time.Time] // start of the last confirmation; nil if none is valid
	voided bool                      // guarded by mu; set during a leadership transfer, which skips the election timeout
	// doubted is a term in which a transfer failed. The target may get the message late and start an election at once,
	// so every read in that term is confirmed. Guarded by mu.
	doubted uint64
}

// isValid reports whether the confirmation is younger than length by both clocks: the monotonic clock stops while a VM is paused.
func (l *lease) isValid(now time.Time, length time.Duration) bool {
	begun := l.begun.Load()
	if begun == nil {
		return false
	}
	wall := now.Round(0).Sub(begun.Round(0))
	return now.Sub(*begun) < length && wall >= 0 && wall < length
}

// suspend suspends the lease until restore is called with the term in which the transfer failed, or 0.
func (l *lease) suspend() (restore func(failed uint64)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.voided = true
	l.begun.Store(nil)
	return func(failed uint64) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.voided = false
		if failed != 0 {
			l.doubted = failed
		}
	}
}

// TransferLeadership suspends the lease, and transfers leadership to the node id.
func (g *Guard) TransferLeadership(ctx context.Context, id string) error {
	term := g.Term()
	restore := g.lease.suspend()
	err := g.Store.Transfer(ctx, id)
	if err == nil {
		term = 0
	}
	restore(term)
	return err
}

// VerifyLeader returns nil if this node leads as of the call, so that its state has every acknowledged write. Otherwise it returns
// storage.ErrNotLeader or storage.ErrClosed. It is free while the lease is valid, and otherwise costs one log entry.
func (g *Guard) VerifyLeader(ctx context.Context) error {
	_, err := g.LeaderReadIndex(ctx)
	return err
}

// LeaderReadIndex is VerifyLeader, and also returns the read index.
func (g *Guard) LeaderReadIndex(ctx context.Context) (uint64, error) {
	if err := g.ensureLease(ctx); err != nil {
		return 0, err
	}
	// A standby may already have served entries that this node is still applying.
	return g.Store.Settled(ctx)
}

// leaseFor returns the lease duration for a heartbeat timeout, where 0 means the default. It is capped, because
// other nodes may have a shorter timeout, though outside tests never one below the default.
func leaseFor(heartbeat time.Duration) time.Duration {
	return min(cmp.Or(heartbeat, raftstore.DefaultHeartbeat), raftstore.DefaultHeartbeat) / 2
}

// ensureLease renews the lease if it has expired.
func (g *Guard) ensureLease(ctx context.Context) error {
	length := leaseFor(g.Heartbeat)
	if g.lease.isValid(time.Now(), length) {
		return nil
	}
	g.lease.mu.Lock()
	defer g.lease.mu.Unlock()
	begun, term := time.Now(), g.Term()
	switch {
	case g.lease.voided:
		return storage.ErrNotLeader
	case g.lease.isValid(begun, length):
		return nil
	}
	if err := g.Store.Confirm(ctx); err != nil {
		return err
	}
	if g.lease.doubted != term {
		g.lease.begun.Store(&begun)
	}
	return nil
}
