package raftstore

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftfix"
)

// peer is this node's Raft instance.
type peer struct {
	raft         *raftfix.Node
	fsm          *fsm
	disk         *diskMonitor
	commits      *commitMonitor
	id           raft.ServerID
	transferring atomic.Bool   // a leadership transfer is in progress, so new writes are rejected
	closing      atomic.Bool   // Close has begun, so new writes are rejected
	closed       chan struct{} // closed when Raft has shut down
}

var errTransferring = fmt.Errorf("%w: %w", storage.ErrNotLeader, raft.ErrLeadershipTransferInProgress)

// writable fails fast if a write cannot succeed, so that it does not queue first.
func (p *peer) writable() error {
	switch {
	case p.closing.Load():
		return storage.ErrClosed
	case p.raft.State() != raft.Leader:
		return storage.ErrNotLeader
	case p.transferring.Load():
		return errTransferring
	}
	if err := p.checkCommits(); err != nil {
		return fmt.Errorf("%w: %w", storage.ErrNotLeader, err)
	}

	select {
	case <-p.fsm.failed: // Raft does not know yet
		return fmt.Errorf("%w: %w", storage.ErrNotLeader, p.fsm.err())
	default:
		return nil
	}
}

// checkCommits returns why this node could commit nothing, even as the leader.
func (p *peer) checkCommits() error {
	return cmp.Or(p.disk.unwritable().Err(), context.Cause(p.commits.blocked()), p.fsm.paused.Load())
}

// await runs wait, which blocks on a Raft future. If ctx is done or the Store closes first, await returns,
// and its goroutine exits when the future resolves.
func (p *peer) await(ctx context.Context, wait func() error) error {
	done := make(chan error, 1)
	go func() { done <- wait() }()

	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-p.closed:
		return storage.ErrClosed
	}
}

// barrier waits until all earlier entries are committed and applied locally, or a disk blocks that.
func (p *peer) barrier(ctx context.Context) error {
	ctx, cancel := p.commits.untilBlocked(ctx, storage.ErrNotLeader)
	defer cancel()
	return p.await(ctx, func() error { return p.raft.Barrier(0).Error() })
}

// members returns the latest known configuration. Raft keeps it in memory, so the call cannot fail.
func (p *peer) members() []raft.Server {
	return p.raft.GetConfiguration().Configuration().Servers
}

// isOnlyVoter reports whether no other node is a voter, so that none can be elected.
func (p *peer) isOnlyVoter() bool {
	for _, m := range p.members() {
		if m.Suffrage == raft.Voter && m.ID != p.id {
			return false
		}
	}
	return true
}

// electIfAlone starts the election at once if this node is the only member: there is no leader to wait for.
// Raft checks for a missing leader whenever its heartbeat timeout gets shorter.
func (p *peer) electIfAlone() {
	if members := p.members(); len(members) != 1 || members[0].ID != p.id {
		return
	}

	if err := p.raft.UpdateConfig(func(c *raft.ReloadableConfig) { c.HeartbeatTimeout-- }); err != nil {
		return // the election comes after the usual wait
	}
	_ = p.raft.UpdateConfig(func(c *raft.ReloadableConfig) { c.HeartbeatTimeout++ }) // it was valid before
}
