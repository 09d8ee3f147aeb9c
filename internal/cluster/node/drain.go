package node

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
)

var errStopping = engine.Errorf(engine.Unavailable, "the server is stopping, and the plugin did not get the request: try again")

// HandOver prepares an active node to stop. It drains plugin calls, and then spends at most three seconds
// transferring leadership, so that clients need not wait for an election. After a transfer, the node is a standby.
func (n *Node) HandOver() (transferred bool) {
	n.stopping.Store(true)
	n.kvReads.Flush() // while the cluster still has a leader

	m, s := n.member.Load(), n.session.Load()
	if m == nil || s == nil {
		return false
	}
	s.Plugins().Gate.Drain(context.Background())

	if m.Port != nil {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		defer cancel()
		err := m.HandOver(ctx, member.CanServe)
		if err == nil {
			return true
		}
		n.logger.Info("stopping without transferring leadership", "reason", err)
	}

	s.Plugins().Close(errStopping)
	return false
}

// drain lets calls to plugins finish before a node stops being active.
func (n *Node) drain(ctx context.Context) (resume func()) {
	if s := n.Session(); s != nil {
		return s.Plugins().Gate.Drain(ctx)
	}
	return func() {}
}

// drainAndSeal continues if the client disconnects. It does not wait for a backup: sealing is for
// emergencies, and the data stays on disk.
func (n *Node) drainAndSeal(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	resume := n.drain(ctx)
	defer resume()

	n.kvReads.Flush()
	if s := n.Session(); s != nil {
		names, err := s.PendingBackups(ctx)
		n.sealedWithPending.Store(len(names) > 0)
		if err == nil && len(names) > 0 {
			n.logger.Warn("sealing without a backup, so the latest changes may be in no snapshot; keep the data directories until "+
				"'vault operator raft snapshot backup' succeeds", "schedules", names)
		}
	}

	return n.Unsealer.Seal(ctx)
}
