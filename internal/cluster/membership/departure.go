package membership

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// A member leaves (docs/adr/0004) by asking the leader to remove it before it stops. It asks over the cluster
// port, so it can remove only the member that its certificate names. It records its intention in a file before it
// asks, and updates the file once the cluster confirms.
//
// At the next start, a node that has left moves its data aside and joins again. A node without a confirmation runs
// as a member until it learns the outcome, because the quorum might need its data.

const (
	leaveLimit = 3 * time.Second        // for one request; the leader polls all other members
	leavePause = 100 * time.Millisecond // between requests

	leavingFile    = "leaving-cluster" // in the data directory; holds an intention
	asideDirectory = "left-cluster"    // in the data directory; holds the data from before the node left
)

var (
	errLastVoter = errors.New("this node is the last voter, so it cannot leave the cluster")
	errLeft      = errors.New("this node was removed from its cluster at its own request: restart it to join again")
)

// Departure handles this node's removal from the cluster, voluntary or not.
type Departure struct {
	node    Node
	files   leavingFiles
	rejoins bool // retry_join is set
	seal    func(context.Context) error
	logger  hclog.Logger

	removed atomic.Bool                 // the cluster has confirmed the removal
	leaving atomic.Bool                 // this node is about to stop, or to leave the cluster
	intent  atomic.Pointer[leaveIntent] // an earlier process's request to leave; nil if there is none or its outcome is known
}

// Announce tells the others that this node is about to stop or leave, so that none of them transfers
// leadership to it.
func (d *Departure) Announce() { d.leaving.Store(true) }

// Leave removes this node from its cluster, if it has one, and retries until ctx is done. After it succeeds, only closing the node
// remains. After an error, the node assumes that it is still a member, and checks at its next start.
func (d *Departure) Leave(ctx context.Context) error {
	m := d.node.Member()
	if m == nil || d.removed.Load() { // a node that was removed must not rejoin automatically
		return nil
	}
	if m.Port == nil {
		return errLastVoter
	}

	d.leaving.Store(true)
	hasOtherVoter := slices.ContainsFunc(m.Store.Servers(), func(s raftstore.Server) bool { return s.Voter && s.ID != d.files.NodeID })
	if !hasOtherVoter {
		return errLastVoter
	}

	intent := leaveIntent{NodeID: d.files.NodeID, Serial: m.Port.Identity().Serial(), Time: time.Now().UTC()}
	if err := d.files.saveIntention(intent); err != nil {
		return err
	}

	var reason error // from the last request that was not canceled
	for {
		err := d.askToLeave(ctx, m)
		if err == nil {
			break
		}

		if reason == nil || ctx.Err() == nil {
			reason = err
		}
		if slept := timing.Sleep(ctx, leavePause); !slept {
			return fmt.Errorf("node: the cluster has not confirmed that this node was removed: %w", reason)
		}
	}

	d.removed.Store(true)
	d.logger.Info("this node has left the cluster", "node_id", d.files.NodeID)
	intent.Serial = m.Port.Identity().Serial()
	intent.Left = true
	return d.files.saveIntention(intent)
}

// askToLeave makes one attempt. It returns nil if the cluster confirms that this node is removed.
func (d *Departure) askToLeave(ctx context.Context, m *member.Member) error {
	if isOwnCertificateRevoked(m) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, leaveLimit)
	defer cancel()

	l, ok := m.Leader()
	if !ok {
		if d.peerConfirmsRemoval(ctx, m) { // a removed node has no leader
			return nil
		}
		return errors.New("no leader is known")
	}

	if l.Self {
		// A refusal after the transfer would still change the data that clients see.
		if err := checkUndisputed(m, m.FetchPeerStates(ctx)); err != nil {
			return err
		}

		err := m.HandOver(ctx, member.CanServe)
		if errors.Is(err, member.ErrNobodyElse) { // a sealed node can remove this one; left alone, it would have no quorum
			err = m.HandOver(ctx, member.CanLead)
		}
		if err != nil {
			return fmt.Errorf("the active node must transfer leadership before it can leave: %w", err)
		}
		return errors.New("leadership is being transferred to another node")
	}

	_, err := leaveRoute.Call(ctx, m, l.ClusterAddr, rpc.None{})
	if err == nil {
		return nil
	}

	// The removal closes the connection, so the response may have been lost.
	if removed, checkErr := m.Port.Removed(ctx, l.ClusterAddr); checkErr == nil && removed {
		return nil
	}
	return err
}

func isOwnCertificateRevoked(m *member.Member) bool {
	return errors.Is(m.CheckCertificate(m.Port.Identity().Serial()), cluster.ErrRemoved)
}

// Removed reports whether this node knows that it was removed from its cluster.
func (d *Departure) Removed() bool { return d.removed.Load() }

// detectRemoval detects this node's removal from its own state or, if it has no leader, by asking other members.
func (d *Departure) detectRemoval(ctx context.Context, m *member.Member) {
	if d.removed.Load() || d.leaving.Load() {
		return
	}
	if isOwnCertificateRevoked(m) {
		d.stopServing(ctx)
		return
	}

	servers := m.Store.Servers()
	_, _, hasLeader := m.Store.Leader()
	if hasLeader && slices.ContainsFunc(servers, isServer(d.files.NodeID)) {
		d.cancelLeaveRequest()
		return
	}

	if d.peerConfirmsRemoval(ctx, m) {
		d.stopServing(ctx)
	}
}

// peerConfirmsRemoval reports whether any member confirms this node's removal.
func (d *Departure) peerConfirmsRemoval(ctx context.Context, m *member.Member) bool {
	for _, s := range m.Store.Servers() {
		if s.ID == d.files.NodeID {
			continue
		}
		if removed, err := m.Port.Removed(ctx, s.Address); err == nil && removed {
			return true
		}
	}
	return false
}

// stopServing permanently stops serving after this node was removed.
func (d *Departure) stopServing(ctx context.Context) {
	if exiting := d.exitToRejoin(); exiting {
		return
	}

	d.logger.Error("this node was removed from the cluster and has stopped serving requests; to let it join again, "+member.RejoinSteps,
		"node_id", d.files.NodeID)
	d.removed.Store(true)

	if d.files.Dir != "" {
		text, _ := json.Marshal(map[string]any{"node_id": d.files.NodeID, "noticed": time.Now().UTC()})
		if err := atomicfile.Write(d.files.removedMarkerPath(), append(text, '\n'), 0o600); err != nil {
			d.logger.Warn("cannot record that this node was removed; the node will ask the cluster again after a restart", "error", err)
		}
	}

	d.seal(ctx)
}

// mayRejoin reports whether this node has retry_join, and no peers.json asks to recover a cluster from its data.
func (d *Departure) mayRejoin() bool {
	_, err := os.Stat(filepath.Join(d.files.RaftDir(), "peers.json"))
	return d.rejoins && errors.Is(err, fs.ErrNotExist)
}

// Resume finishes an earlier process's departure: it moves aside the data of a node that has left.
func (d *Departure) Resume() error {
	if d.files.Dir == "" {
		return nil
	}

	err := d.resume()
	_, statErr := os.Stat(d.files.removedMarkerPath())
	d.removed.Store(statErr == nil)
	return err
}

func (d *Departure) resume() error {
	intent, err := d.files.loadIntention()
	if err != nil {
		return err
	}
	if intent == nil {
		return nil
	}

	identity, err := d.files.LoadIdentity()
	if err != nil {
		return err
	}

	switch {
	case identity != nil && identity.Serial() != intent.Serial: // it has since rejoined
		return d.files.forgetIntention()
	case !intent.Left:
		d.intent.Store(intent)
		return nil
	case !d.mayRejoin():
		d.logger.Error("this node has left its cluster; to make it rejoin automatically, add retry_join to its configuration",
			"node_id", d.files.NodeID)
		return nil
	}

	if err := d.files.setAside(identity != nil); err != nil {
		return fmt.Errorf("node: cannot move this node's old cluster data aside: %w", err)
	}
	d.logger.Info("this node left its cluster earlier and is joining again; its old data was moved to a separate directory",
		"folder", d.files.Path(asideDirectory))
	return d.files.forgetIntention()
}

// exitToRejoin exits the process so that it can rejoin, if an earlier process requested this removal.
func (d *Departure) exitToRejoin() bool {
	intent := d.intent.Swap(nil)
	if intent == nil || !d.mayRejoin() {
		return false
	}

	intent.Left = true
	if err := d.files.saveIntention(*intent); err != nil {
		d.logger.Error("cannot record that this node has left its cluster", "error", err)
		return false
	}

	d.removed.Store(true)
	d.node.Fail(errLeft)
	return true
}

// cancelLeaveRequest drops an earlier process's unconfirmed request to leave, because this node is still a member.
func (d *Departure) cancelLeaveRequest() {
	if in := d.intent.Swap(nil); in == nil {
		return
	}

	d.logger.Info("this node asked to leave the cluster earlier, but is still a member", "node_id", d.files.NodeID)
	if err := d.files.forgetIntention(); err != nil {
		d.logger.Warn("cannot delete the record of this node's request to leave", "error", err)
	}
}
