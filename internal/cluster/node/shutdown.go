package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/wait"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/schedule"
)

const (
	finalBackupPath = "/cluster/v1/final-backup"
	// finalBackupTimeout bounds how long a bucket can delay a shutdown.
	finalBackupTimeout = 10 * time.Second
	// activeNodeTimeout lets a node that has just taken over become active.
	activeNodeTimeout = 2 * time.Second
	// flattenTimeout covers the active node's next poll of the members, and its next round of background work.
	flattenTimeout = 5 * time.Second
)

var (
	errNoActiveNode  = errors.New("this node is sealed, or the cluster has no active node")
	errBackupTimeout = fmt.Errorf("the snapshot was not stored within %v", finalBackupTimeout)
)

// revocationGrace is how long a shutdown lets requests wait for revocations. They must respond before their connections are closed.
const revocationGrace = 2 * time.Second

// Drain prepares n for Close. It backs up pending changes, transfers leadership, and calls stopServing, which must wait
// for the requests in flight.
//
// A snapshot needs a quorum, and all nodes may be stopping at once, in any order. So a standby also asks the active
// node for the backup, and keeps voting until it is done.
func Drain(n *Node, stopServing func()) {
	n.Membership.Departure.Announce()
	ctx, cancel := context.WithTimeoutCause(context.Background(), finalBackupTimeout, errBackupTimeout)
	defer cancel()
	err := finalBackup{n}.run(ctx)
	awaitFlatNamespaces(ctx, n)
	s := n.Session()
	transferred := n.HandOver()
	if s != nil {
		defer time.AfterFunc(revocationGrace, s.StopRevoking).Stop()
	}
	stopServing()
	if s != nil && !transferred { // no successor backs up the writes that arrived meanwhile
		err = s.FlushBackups(ctx)
	}
	if err != nil {
		n.logger.Warn("could not back up before stopping, so the latest changes may be in no snapshot; keep the data directories until "+
			"'vault operator raft snapshot backup' succeeds", "error", err)
	}
}

// awaitFlatNamespaces waits until an earlier release could read this node's namespaces. The active node converts them
// when it learns that a member is stopping, and may need this node's vote to do so.
func awaitFlatNamespaces(ctx context.Context, n *Node) {
	m := n.Member()
	if m == nil || n.Membership.Departure.Removed() {
		return
	}
	err := wait.Until(ctx, flattenTimeout, func() (bool, error) {
		found, err := namespace.HasLog(n.ctx, m.Store)
		return !found, err
	})
	if err != nil {
		n.logger.Warn("earlier releases may be unable to read this node's namespaces; before a downgrade, start this release again, "+
			"and stop it while the cluster has an active node", "error", err)
	}
}

// finalBackup asks the active node to back up pending changes for a node that is stopping.
type finalBackup struct{ node *Node }

func (b finalBackup) run(ctx context.Context) error {
	m := b.node.Member()
	if m == nil || b.node.Membership.Departure.Removed() {
		return nil
	}
	// Storage keys are not encrypted, so this works on a sealed node too.
	if names, err := schedule.Names(ctx, storage.Begin(m.Store)); err != nil || len(names) == 0 {
		return err
	}
	if m.Barrier.Sealed() && len(m.OtherMembers()) == 0 { // there is nobody to ask
		if b.node.sealedWithPending.Load() {
			return errNoActiveNode
		}
		return nil
	}
	for deadline := time.Now().Add(activeNodeTimeout); ; {
		err := b.attempt(ctx, m)
		if !errors.Is(err, errNoActiveNode) || time.Now().After(deadline) || !wait.Pause(ctx, 50*time.Millisecond, nil) {
			return err
		}
	}
}

func (b finalBackup) attempt(ctx context.Context, m *member.Member) error {
	if s := b.node.Session(); s != nil {
		return s.FlushBackups(ctx)
	}
	leader, ok := m.Leader()
	if !ok || leader.Self {
		return errNoActiveNode
	}
	err := m.CallPeer(ctx, finalBackupTimeout, http.MethodPost, leader.ClusterAddr, finalBackupPath, nil, nil)
	if refused, ok := errors.AsType[*member.StatusError](err); err == nil || ok && refused.Code != http.StatusServiceUnavailable {
		return err
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("%w: %w", errNoActiveNode, err)
}

// ServeHTTP responds to a stopping standby once the backup has finished.
func (b finalBackup) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s := b.node.Session()
	if s == nil {
		http.Error(w, storage.ErrNotLeader.Error(), http.StatusServiceUnavailable)
	} else if err := s.FlushBackups(r.Context()); err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
	}
}
