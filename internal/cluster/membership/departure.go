package membership

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/atomicfile"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/wait"
)

// How a member leaves its cluster for good (docs/adr/0004): before it stops, it asks the
// active node to remove it. It asks over the cluster port, and only the member whose
// certificate it shows is removed. A file says that it leaves from before it asks, and
// that it has left once the cluster has said so.
//
// A start that finds that the node has left sets aside what the node knew, and joins
// anew. One that finds only the question goes on as a member until it knows.

const (
	leaveLimit = 3 * time.Second        // of one question: the active node asks all others how they are
	leavePause = 100 * time.Millisecond // between two

	leavingFile = "leaving-cluster" // in the data folder; an intention
	asideFolder = "left-cluster"    // in the data folder: what a node knew before it left
)

var (
	errLastVoter = errors.New("this node is the last voter, so it cannot leave the cluster")
	errLeft      = errors.New("this node was removed from its cluster at its own request: restart it to join again")
)

// Departure is how this node ceases to be a member: by its own wish, or another's.
type Departure struct {
	node    Node
	files   leavingFiles
	rejoins bool // it looks for a cluster by itself
	seal    func(context.Context) error
	logger  hclog.Logger

	removed atomic.Bool               // from the cluster, as another member has said
	leaving atomic.Bool               // this node is about to stop, or to leave the cluster
	intent  atomic.Pointer[intention] // to leave, of an earlier process; nil: none, or it is known what became of it
}

// Prepare tells the others that this node is about to stop or leave, so that none of them transfers
// leadership to it.
func (d *Departure) Prepare() { d.leaving.Store(true) }

// Leave ends this node's membership, after which only Close is left to do. It tries
// until ctx ends. After an error this node is a member still, as far as it knows; should
// it not be, it finds out after the next start. A node that belongs to no cluster has
// nothing to leave.
func (d *Departure) Leave(ctx context.Context) error {
	m := d.node.Member()
	if m == nil || d.removed.Load() { // whom somebody has removed stays removed
		return nil
	}
	if m.Port == nil {
		return errLastVoter
	}
	d.leaving.Store(true)
	voters := 0
	for _, s := range m.Store.Servers() {
		if s.Voter && s.ID != d.files.NodeID {
			voters++
		}
	}
	if voters == 0 {
		return errLastVoter
	}
	in := intention{NodeID: d.files.NodeID, Serial: m.Port.Identity().Serial(), Time: time.Now().UTC()}
	if err := d.files.saveIntention(in); err != nil {
		return err
	}
	var reason error // of the last question that was not cut short
	for {
		err := d.askToLeave(ctx, m)
		if err == nil {
			break
		}
		if reason == nil || ctx.Err() == nil {
			reason = err
		}
		if !wait.Pause(ctx, leavePause, nil) {
			return fmt.Errorf("node: the cluster has not confirmed that this node was removed: %w", reason)
		}
	}
	d.removed.Store(true)
	d.logger.Info("this node has left the cluster", "node_id", d.files.NodeID)
	in.Serial, in.Left = m.Port.Identity().Serial(), true
	return d.files.saveIntention(in)
}

// askToLeave asks once; nil is the cluster's word that this node is out.
func (d *Departure) askToLeave(ctx context.Context, m *member.Member) error {
	if errors.Is(m.Admits(m.Port.Identity().Serial()), cluster.ErrRemoved) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, leaveLimit)
	defer cancel()
	l, ok := m.Leader()
	switch {
	case !ok && d.toldRemoved(ctx, m): // so nobody leads it any more
		return nil
	case !ok:
		return errors.New("no leader is known")
	case l.Self:
		err := m.HandOver(ctx, member.CanServe)
		if errors.Is(err, member.ErrNobodyElse) { // one that is sealed can remove this node, and serves when it is unsealed; left alone it could not
			err = m.HandOver(ctx, member.CanLead)
		}
		if err != nil {
			return fmt.Errorf("the active node must transfer leadership before it can leave: %w", err)
		}
		return errors.New("leadership is being transferred to another node")
	}
	err := m.Ask(ctx, leaveLimit, http.MethodPost, l.ClusterAddr, leavePath, nil, nil)
	if err == nil {
		return nil
	}
	// The answer may have been lost with the connection, which ends with the membership.
	if out, unknown := m.Port.Removed(ctx, l.ClusterAddr); unknown == nil && out {
		return nil
	}
	return err
}

// Removed says whether this node knows that it was removed from its cluster.
func (d *Departure) Removed() bool { return d.removed.Load() }

// notice finds out whether this node is a member no more. Its own state says so, or,
// when no leader speaks to it, another member.
func (d *Departure) notice(ctx context.Context, m *member.Member) {
	if d.removed.Load() || d.leaving.Load() {
		return
	}
	if errors.Is(m.Admits(m.Port.Identity().Serial()), cluster.ErrRemoved) {
		d.leave(ctx)
		return
	}
	servers := m.Store.Servers()
	_, _, led := m.Store.Leader()
	if led && slices.ContainsFunc(servers, isServer(d.files.NodeID)) {
		d.stays()
		return
	}
	if d.toldRemoved(ctx, m) {
		d.leave(ctx)
	}
}

// toldRemoved says whether a member says that this node was removed.
func (d *Departure) toldRemoved(ctx context.Context, m *member.Member) bool {
	for _, s := range m.Store.Servers() {
		if s.ID == d.files.NodeID {
			continue
		}
		if out, err := m.Port.Removed(ctx, s.Address); err == nil && out {
			return true
		}
	}
	return false
}

// leave stops serving for good: another member has said that this one was removed.
func (d *Departure) leave(ctx context.Context) {
	if d.endToRejoin() {
		return
	}
	d.logger.Error("this node was removed from the cluster and has stopped serving requests; to let it join again, "+member.RejoinSteps, "node_id", d.files.NodeID)
	d.removed.Store(true)
	if d.files.Dir != "" {
		text, _ := json.Marshal(map[string]any{"node_id": d.files.NodeID, "noticed": time.Now().UTC()})
		if err := atomicfile.Write(d.files.markerFile(), append(text, '\n'), 0o600); err != nil {
			d.logger.Warn("cannot record that this node was removed; the node will ask the cluster again after a restart", "error", err)
		}
	}
	d.seal(ctx)
}

// mayRejoin says whether this node can join anew by itself, and nobody wants to make a
// cluster of what it has.
func (d *Departure) mayRejoin() bool {
	_, err := os.Stat(filepath.Join(d.files.Raft(), "peers.json"))
	return d.rejoins && errors.Is(err, fs.ErrNotExist)
}

// Resume does what an earlier process left to do: it sets aside the state of a node that
// has left.
func (d *Departure) Resume() error {
	if d.files.Dir == "" {
		return nil
	}
	err := d.resume()
	_, gone := os.Stat(d.files.markerFile())
	d.removed.Store(gone == nil)
	return err
}

func (d *Departure) resume() error {
	in, err := d.files.loadIntention()
	if err != nil || in == nil {
		return err
	}
	identity, err := d.files.LoadIdentity()
	switch {
	case err != nil:
		return err
	case identity != nil && identity.Serial() != in.Serial: // it has become a member again since
		return d.files.forgetIntention()
	case !in.Left:
		d.intent.Store(in)
		return nil
	case !d.mayRejoin():
		d.logger.Error("this node has left its cluster; to make it rejoin automatically, add retry_join to its configuration", "node_id", d.files.NodeID)
		return nil
	}
	if err := d.files.setAside(identity != nil); err != nil {
		return fmt.Errorf("node: cannot move this node's old cluster data aside: %w", err)
	}
	d.logger.Info("this node left its cluster earlier and is joining again; its old data was moved to a separate directory", "folder", d.files.Path(asideFolder))
	return d.files.forgetIntention()
}

// endToRejoin ends this process if the removal that it has heard of is the one that it
// had asked for.
func (d *Departure) endToRejoin() bool {
	in := d.intent.Swap(nil)
	if in == nil || !d.mayRejoin() {
		return false
	}
	in.Left = true
	if err := d.files.saveIntention(*in); err != nil {
		d.logger.Error("cannot record that this node has left its cluster", "error", err)
		return false
	}
	d.removed.Store(true)
	d.node.Fail(errLeft)
	return true
}

// stays forgets an unanswered question of an earlier process: this node is a member.
func (d *Departure) stays() {
	if d.intent.Swap(nil) == nil {
		return
	}
	d.logger.Info("this node asked to leave the cluster earlier, but is still a member", "node_id", d.files.NodeID)
	if err := d.files.forgetIntention(); err != nil {
		d.logger.Warn("cannot delete the record of this node's request to leave", "error", err)
	}
}
