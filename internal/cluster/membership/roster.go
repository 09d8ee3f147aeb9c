package membership

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage"
)

// VoteRoute is where a member asks to be promoted to voter.
var VoteRoute = rpc.Route[rpc.None, rpc.None]{
	Method:  http.MethodPost,
	Path:    "/cluster/v1/vote",
	Timeout: time.Second,
}

var leaveRoute = rpc.Route[rpc.None, rpc.None]{
	Method:  http.MethodPost,
	Path:    "/cluster/v1/leave",
	Timeout: leaveLimit,
}

var certificateRoute = rpc.Route[rpc.Raw, certificateResponse]{
	Method:     http.MethodPost,
	Path:       "/cluster/v1/certificate",
	Timeout:    5 * time.Second,
	MaxRequest: maxCSR,
}

type certificateResponse struct{ Cert []byte }

// maxCSR bounds a certificate request, in bytes.
const maxCSR = 16 << 10

// Roster lists the members, and changes them while this node leads.
type Roster struct {
	node    Node
	id      string // of this node
	reports *peerReports
	logger  hclog.Logger

	mu sync.Mutex // serializes admissions, removals and CA replacement steps
}

// Servers implements sys.Members.
func (r *Roster) Servers() ([]sys.Server, uint64, error) {
	m := r.node.Member()
	index := m.Store.Raft().GetConfiguration().Index()
	var out []sys.Server
	for _, s := range m.Store.Servers() {
		out = append(out, sys.Server{NodeID: s.ID, Address: s.Address, Leader: s.Leader, ProtocolVersion: "3", Voter: s.Voter})
	}
	return out, index, nil
}

// StepDown implements sys.Node. If no other node can lead, this one stays active without an error, as in Vault.
func (r *Roster) StepDown(ctx context.Context) error {
	err := r.node.Member().StepDown(ctx)
	if errors.Is(err, member.ErrNobodyElse) {
		r.logger.Warn("cannot step down, because no other node is unsealed; this node stays active", "node_id", r.id)
		return nil
	}
	return err
}

// RemovePeer removes the node id and locks it out of the cluster port. It can return only by joining with empty
// storage. To remove itself, the active node transfers leadership and leaves the removal to its successor.
func (r *Roster) RemovePeer(ctx context.Context, id string) error {
	m, err := r.node.Active()
	if err != nil {
		return err
	}

	servers := m.Store.Servers()
	if !slices.ContainsFunc(servers, isServer(id)) {
		return engine.Invalidf("%q is not a member of this cluster: \"operator raft list-peers\" lists the node IDs", id)
	}

	if id == r.id {
		// A refusal after the transfer would still change the data that clients see.
		if err := checkUndisputed(m, m.FetchPeerStates(ctx)); err != nil {
			return err
		}
		if m.Store.Verdict().Disputed() {
			if err := r.checkRemoval(ctx, m, id); err != nil {
				return err
			}
		}

		if err := m.StepDown(ctx); err != nil {
			return fmt.Errorf("node: the active node must transfer leadership before it can be removed: %w", err)
		}
		return storage.ErrNotLeader // the next active node does it
	}
	return r.remove(ctx, m, id)
}

// remove removes another member. This node must lead, but may be sealed.
func (r *Roster) remove(ctx context.Context, m *member.Member, id string) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if err := r.checkRemoval(ctx, m, id); err != nil {
		return err
	}
	if err := m.Store.RemoveServer(ctx, id); err != nil {
		return err
	}

	// Revoke the certificates even if the client disconnects. If this node crashes first, the next one does it in revokeFormerMembers.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	if err := r.dropRecord(ctx, m, id); err != nil {
		return err
	}
	r.logger.Info("a node was removed from the cluster", "node_id", id)
	return nil
}

// dropRecord revokes the certificates of a former member, and deletes its record.
func (r *Roster) dropRecord(ctx context.Context, m *member.Member, id string) error {
	tx := storage.Begin(m.Store)
	rec, known, err := member.ReadRecord(ctx, tx, id)
	if err != nil {
		return err
	}
	if !known {
		return nil
	}

	if err := rec.Revoke(tx, id); err != nil {
		return err
	}
	tx.Delete(member.RecordPrefix + id)
	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("node: revoke the certificates of %s: %w", id, err)
	}

	if m.Port != nil {
		m.Port.Recheck()
	}
	return nil
}

// revokeFormerMembers revokes the certificates of former members: those that autopilot removed, or whose removal a crash interrupted.
func (r *Roster) revokeFormerMembers(ctx context.Context, m *member.Member) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	servers := m.Store.Servers()
	for key, err := range m.Store.Keys(ctx, member.RecordPrefix, "") {
		if err != nil {
			return err
		}

		id := strings.TrimPrefix(key, member.RecordPrefix)
		if slices.ContainsFunc(servers, isServer(id)) {
			continue
		}
		if err := r.dropRecord(ctx, m, id); err != nil {
			return err
		}
	}
	return nil
}

// serveLeave removes the member that asks, and no other.
func (r *Roster) serveLeave(ctx context.Context, req rpc.Request[rpc.None]) (rpc.None, error) {
	if err := r.removeOnRequest(ctx, req.PeerID); err != nil {
		r.logger.Warn("cannot remove a node that asked to leave the cluster", "node_id", req.PeerID, "error", err)
		return rpc.None{}, err
	}
	return rpc.None{}, nil
}

// removeOnRequest removes id at its own request.
func (r *Roster) removeOnRequest(ctx context.Context, id string) error {
	m := r.node.Member()
	if m == nil || m.Term() == 0 { // a sealed leader will do: none of this is behind the barrier
		return storage.ErrNotLeader
	}
	if _, ok := m.FindMember(id); !ok { // already removed, but its certificate may still be valid
		return r.revokeFormerMembers(ctx, m)
	}
	return r.remove(ctx, m, id)
}

// promote makes the member id a voter. It holds the lock so that a concurrently removed node cannot return as an unreachable voter.
func (r *Roster) promote(ctx context.Context, id string) error {
	m := r.node.Member()
	if m == nil || m.Term() == 0 {
		return fmt.Errorf("this node is not the leader")
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	s, ok := m.FindMember(id)
	if !ok {
		return fmt.Errorf("%q is not a member of the cluster", id)
	}
	if s.Voter || m.NonVoter(ctx, id) {
		return nil
	}

	if !r.isActive() {
		return fmt.Errorf("this node is not active")
	}

	ctx = context.WithoutCancel(ctx) // slow disks take longer than the node waits
	if err := checkPromotion(ctx, m, id); err != nil {
		return err
	}
	return m.Store.AddVoter(ctx, id, s.Address)
}

func (r *Roster) isActive() bool {
	_, err := r.node.Active()
	return err == nil
}

// serveVote makes the node that asks a voter.
func (r *Roster) serveVote(ctx context.Context, req rpc.Request[rpc.None]) (rpc.None, error) {
	if err := r.promote(ctx, req.PeerID); err != nil {
		r.logger.Warn("cannot promote a node to voter", "node_id", req.PeerID, "error", err)
		return rpc.None{}, err
	}
	return rpc.None{}, nil
}

// serveCertificate issues a certificate to the member that asks.
func (r *Roster) serveCertificate(ctx context.Context, req rpc.Request[rpc.Raw]) (certificateResponse, error) {
	cert, err := r.signRequest(ctx, req)
	if err != nil {
		r.logger.Warn("cannot renew the certificate of a node", "node_id", req.PeerID, "error", err)
		return certificateResponse{}, err
	}

	return certificateResponse{cert}, nil
}

func (r *Roster) signRequest(ctx context.Context, req rpc.Request[rpc.Raw]) ([]byte, error) {
	csr, err := req.Decode()
	if err != nil {
		return nil, err
	}
	return r.signCSR(ctx, req.PeerID, csr)
}

func (r *Roster) signCSR(ctx context.Context, id string, csr []byte) ([]byte, error) {
	m, err := r.node.Active()
	if err != nil {
		return nil, err
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	if !slices.ContainsFunc(m.Store.Servers(), isServer(id)) {
		return nil, fmt.Errorf("%q is not a member of the cluster", id)
	}

	ca, _, err := loadIssuingCA(ctx, m)
	if err != nil {
		return nil, err
	}
	cert, err := ca.SignFor(id, csr)
	if err != nil {
		return nil, err
	}

	tx := storage.Begin(m.Store)
	rec, _, err := member.ReadRecord(ctx, tx, id)
	if err != nil {
		return nil, err
	}
	serial, err := cluster.Serial(cert)
	if err != nil {
		return nil, err
	}

	rec.Certs = append(rec.Certs, member.Certificate{Serial: serial, Issuer: ca.ID()})
	if err := storage.PutJSON(tx, member.RecordPrefix+id, rec); err != nil {
		return nil, err
	}
	return cert, tx.Commit(ctx)
}
