package raftstore

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
)

// peer is this node's part in Raft, until the Store closes.
type peer struct {
	raft    *raft.Raft
	fsm     *fsm
	disk    *hang // under the log
	id      raft.ServerID
	closing atomic.Bool   // Close has begun: nothing new is taken
	closed  chan struct{} // closed when Raft has ended
}

// writable says at once what Raft would say after a queue.
func (p *peer) writable() error {
	switch {
	case p.closing.Load():
		return storage.ErrClosed
	case p.raft.State() != raft.Leader:
		return storage.ErrNotLeader
	case p.disk.now():
		return fmt.Errorf("%w: %w", storage.ErrNotLeader, errHangs)
	}
	select {
	case <-p.fsm.failed: // Raft does not know yet
		return fmt.Errorf("%w: %w", storage.ErrNotLeader, p.fsm.err())
	default:
		return nil
	}
}

// await runs wait, which ends when its Raft future does, until ctx or Close. A
// future that outlives that is left to a goroutine that ends with it.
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

// barrier waits until every entry before it is committed and applied here.
func (p *peer) barrier(ctx context.Context) error {
	return p.await(ctx, func() error { return p.raft.Barrier(0).Error() })
}

// members is the latest configuration this node knows. Raft keeps it at hand and
// cannot fail.
func (p *peer) members() []raft.Server {
	return p.raft.GetConfiguration().Configuration().Servers
}

// alone is whether no other node has a vote, so that none can be elected.
func (p *peer) alone() bool {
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
	usual := p.raft.ReloadableConfig()
	shorter := usual
	shorter.HeartbeatTimeout--
	if p.raft.ReloadConfig(shorter) == nil { // otherwise the election comes after the usual wait
		_ = p.raft.ReloadConfig(usual) // it was valid before
	}
}
