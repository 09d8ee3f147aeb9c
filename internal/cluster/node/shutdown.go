package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/backup/schedule"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// finalBackupTimeout bounds how long a bucket can delay a shutdown.
	finalBackupTimeout = 10 * time.Second
	// activeNodeTimeout lets a node that has just taken over become active.
	activeNodeTimeout = 2 * time.Second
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
func (n *Node) Drain(stopServing func()) {
	n.Membership.Departure.Announce()
	ctx, cancel := context.WithTimeoutCause(context.Background(), finalBackupTimeout, errBackupTimeout)
	defer cancel()

	var err error
	if m := n.Member(); m != nil && !n.Membership.Departure.Removed() {
		err = n.backUpBeforeStopping(ctx, m)
	}

	s := n.Session()
	transferred := n.HandOver()
	if s != nil {
		grace := time.AfterFunc(revocationGrace, s.StopRevoking)
		defer grace.Stop()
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

func (n *Node) backUpBeforeStopping(ctx context.Context, m *member.Member) error {
	if n.config.Session.Trial {
		return nil
	}

	// Storage keys are not encrypted, so this works on a sealed node too.
	names, err := schedule.Names(ctx, storage.Begin(m.Store))
	if err != nil {
		return err
	}
	if len(names) == 0 {
		return nil
	}

	if !sealedAndAlone(m) {
		return n.runFinalBackup(ctx, m)
	}
	if n.sealedWithPending.Load() {
		return errNoActiveNode
	}
	return nil
}

func sealedAndAlone(m *member.Member) bool { return m.Barrier.Sealed() && len(m.OtherMembers()) == 0 }

// finalBackupRoute asks the active node to back up the pending changes, for a standby that is stopping.
var finalBackupRoute = rpc.Route[rpc.None, rpc.None]{
	Method:  http.MethodPost,
	Path:    "/cluster/v1/final-backup",
	Timeout: finalBackupTimeout,
}

func (n *Node) runFinalBackup(ctx context.Context, m *member.Member) error {
	deadline := time.Now().Add(activeNodeTimeout)
	for {
		err := n.tryFinalBackup(ctx, m)
		if !errors.Is(err, errNoActiveNode) || time.Now().After(deadline) {
			return err
		}

		if !timing.Sleep(ctx, 50*time.Millisecond) {
			return err
		}
	}
}

func (n *Node) tryFinalBackup(ctx context.Context, m *member.Member) error {
	if s := n.Session(); s != nil {
		return s.FlushBackups(ctx)
	}

	leader, ok := m.Leader()
	if !ok || leader.Self {
		return errNoActiveNode
	}

	_, err := finalBackupRoute.Call(ctx, m, leader.ClusterAddr, rpc.None{})
	if err == nil {
		return nil
	}
	status := rpc.Status(err)
	activeNodeResponded := status != 0 && status != http.StatusServiceUnavailable
	if activeNodeResponded {
		return err
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("%w: %w", errNoActiveNode, err)
}

// serveFinalBackup responds once the backup has finished.
func (n *Node) serveFinalBackup(ctx context.Context, _ rpc.Request[rpc.None]) (rpc.None, error) {
	s := n.Session()
	if s == nil {
		return rpc.None{}, storage.ErrNotLeader
	}

	if err := s.FlushBackups(ctx); err != nil {
		return rpc.None{}, rpc.Error(http.StatusBadGateway, err.Error())
	}
	return rpc.None{}, nil
}

// AwaitStall tests the disk during a shutdown that takes long. It returns true once the shutdown waits for the disk, and false when
// ctx is done.
func (n *Node) AwaitStall(ctx context.Context) bool {
	const unwritableLimit = 3 // checks; Close usually needs none

	unwritable := 0
	for timing.Sleep(ctx, time.Second) {
		m := n.Member()
		if m == nil {
			continue
		}
		if hangs := m.Store.Probe(ctx, time.Now()); hangs {
			return true
		}

		// Close waits for goroutines that may wait for the log, which retries some writes forever.
		if isClosing := n.ctx.Err() != nil; isClosing && !m.Store.CanWrite() {
			unwritable++
		}
		if unwritable == unwritableLimit {
			return true
		}
	}
	return false
}
