// Package membership owns who belongs to the cluster: whom the active node admits,
// promotes and removes, and the certificates by which members know each other. It also
// owns how this node leaves. It does not find the cluster that a new node joins.
package membership

import (
	"context"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/beat"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/wait"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

const (
	// tendEvery is how often a node looks after its membership.
	tendEvery = time.Second
	// followEvery is the least time between two looks at what changed in the
	// state: under load it changes all the time.
	followEvery = 100 * time.Millisecond
)

// Node is what membership needs of the node.
type Node interface {
	// Member is its part in the cluster; nil if it belongs to none.
	Member() *member.Member
	// Active is Member while the node leads and serves; else the error is storage.ErrNotLeader.
	Active() (*member.Member, error)
	// Fail ends its process.
	Fail(error)
}

// Config describes the node to the others.
type Config struct {
	Files       member.Files
	ClusterAddr string // where other nodes reach it, host:port
	APIAddr     string // where clients do, a URL
	Version     string
	Rejoins     bool                        // it looks for a cluster by itself
	Seal        func(context.Context) error // stops it serving
	Logger      hclog.Logger

	PodByAddress bool // the peer seal identifies a member's pod by the first label of its address
}

// Membership is that of one node, and, while it is active, that of the others.
type Membership struct {
	*Roster
	*Authority
	*Autopilot
	Admission *Admission
	Departure *Departure
	Addresses *Addresses

	config      Config
	credentials *credentials
	poked       chan struct{} // look at once
}

// New makes the membership of node.
func New(node Node, c Config) *Membership {
	m := &Membership{config: c, poked: make(chan struct{}, 1)}
	heard := &echoes{own: m.state}
	m.Roster = &Roster{node: node, id: c.Files.NodeID, echoes: heard, logger: c.Logger}
	m.Authority = &Authority{node: node, changes: &m.Roster.mu, echoes: heard, poke: m.poke, logger: c.Logger}
	m.Autopilot = &Autopilot{node: node, roster: m.Roster, echoes: heard, clusterAddr: c.ClusterAddr, logger: c.Logger}
	m.Admission = &Admission{roster: m.Roster}
	m.Departure = &Departure{node: node, files: leavingFiles{c.Files}, rejoins: c.Rejoins, seal: c.Seal, logger: c.Logger}
	m.Addresses = &Addresses{roster: m.Roster, own: c.ClusterAddr, podByAddress: c.PodByAddress, removed: m.Departure.Removed}
	m.credentials = &credentials{files: c.Files, removed: m.Departure.Removed, certify: m.certify, logger: c.Logger}
	return m
}

// Serve answers the other nodes, on the cluster port. All of them have shown a
// certificate of the cluster.
func (m *Membership) Serve(mux *http.ServeMux) {
	mux.HandleFunc("GET "+member.StatePath, func(w http.ResponseWriter, _ *http.Request) {
		now := m.Roster.node.Member()
		if now == nil {
			http.Error(w, "this node is starting", http.StatusServiceUnavailable)
			return
		}
		member.WriteAnswer(w, m.state(now))
	})
	mux.HandleFunc("POST "+certificatePath, m.serveCertificate)
	mux.HandleFunc("POST "+leavePath, m.serveLeave)
	mux.HandleFunc("POST "+VotePath, m.serveVote)
	mux.HandleFunc("POST "+addressPath, m.Addresses.serve)
}

// state is what this node says of itself to the others.
func (m *Membership) state(of *member.Member) member.PeerState {
	host, _ := os.Hostname() // "" is as good as anything
	_, err := m.Roster.node.Active()
	out := member.PeerState{NodeID: m.config.Files.NodeID, Sealed: of.Barrier.Sealed(), Active: err == nil, Leaving: m.Departure.leaving.Load(), Hostname: host, APIAddr: m.config.APIAddr, Address: m.config.ClusterAddr, Version: m.config.Version, Merges: true}
	stats := of.Store.Stats()
	out.LastTerm, out.LastIndex = lastTerm(of), stats.LastIndex
	switch {
	case stats.State == "Leader":
	case stats.LastContact.IsZero():
		out.LastContact = -time.Millisecond // never
	default:
		out.LastContact = time.Since(stats.LastContact)
	}
	if of.Port != nil {
		id := of.Port.Identity()
		out.Serial, out.Issuer, out.Trust = id.Serial(), id.Issuer(), id.Trust().Version
	}
	return out
}

// lastTerm is the term of the last entry in this node's log.
func lastTerm(m *member.Member) uint64 {
	term, _ := strconv.ParseUint(m.Store.Raft().Stats()["last_log_term"], 10, 64) // always a number
	return term
}

// Follow has the cluster port do what the state says, until ctx ends. The port trusts
// the CAs that are in the state, and shuts out whose certificate was revoked.
func (m *Membership) Follow(ctx context.Context) {
	for ctx.Err() == nil {
		now := m.Roster.node.Member()
		if now == nil || now.Port == nil {
			wait.Pause(ctx, beat.Until(followEvery), nil)
			continue
		}
		written := now.Store.NextApplied()
		now.Port.Recheck()
		if err := m.credentials.follow(ctx, now); err != nil {
			m.config.Logger.Error("cannot apply a change of the cluster CA", "error", err)
		}
		select {
		case <-written:
			wait.Pause(ctx, followEvery, nil)
		case <-beat.Next(tendEvery):
		case <-ctx.Done():
		}
	}
}

// Tend does what takes the network, until ctx ends.
func (m *Membership) Tend(ctx context.Context) {
	defer m.Autopilot.stop()
	var idle caState
	for wait.Pause(ctx, beat.Until(tendEvery), m.poked) {
		now := m.Roster.node.Member()
		if now == nil || now.Port == nil {
			continue
		}
		m.Departure.notice(ctx, now)
		if err := m.credentials.renew(ctx, now); err != nil {
			m.config.Logger.Debug("cannot renew this node's certificate yet", "error", err)
		}
		if _, err := m.Roster.node.Active(); err != nil {
			m.Autopilot.stop()
			continue
		}
		m.Autopilot.start(ctx, now)
		if err := m.dropStrays(ctx, now); err != nil {
			m.config.Logger.Warn("cannot revoke the certificate of a node that was removed", "error", err)
		}
		if err := m.Authority.tend(ctx, now, &idle); err != nil {
			m.config.Logger.Warn("cannot continue replacing the cluster CA", "error", err)
		}
	}
}

// poke has Tend look at once.
func (m *Membership) poke() {
	select {
	case m.poked <- struct{}{}:
	default:
	}
}

func isServer(id string) func(raftstore.Server) bool {
	return func(s raftstore.Server) bool { return s.ID == id }
}
