// Package membership decides who belongs to the cluster. The active node admits, promotes and removes members, and
// issues the certificates that identify them on the cluster port. Every node renews its own certificate, announces
// its address, and can ask to leave. Package join is the new node's side of admission.
package membership

import (
	"context"
	"errors"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

const (
	maintenanceInterval = time.Second
	// trustSyncInterval rate-limits SyncTrust, because the state changes constantly under load.
	trustSyncInterval = 100 * time.Millisecond
)

// Node is what membership needs of the node.
type Node interface {
	// Member is nil while the node belongs to no cluster.
	Member() *member.Member
	// Active returns the member while the node is active, and otherwise storage.ErrNotLeader.
	Active() (*member.Member, error)
	// Fault is nil while the node is healthy.
	Fault() *health.Fault
	// HasMajorityTime reports whether the node's date is a reason to replace a certificate.
	HasMajorityTime() bool
	// IsClockOutvoted reports whether the node's clock keeps it from being active.
	IsClockOutvoted() bool
	// Fail makes the process exit.
	Fail(error)
}

type Config struct {
	Files       member.Files
	ClusterAddr string // advertised host:port
	APIAddr     string // advertised URL
	Version     string
	Rejoins     bool                        // retry_join is set
	Seal        func(context.Context) error // seals the node
	Logger      hclog.Logger

	PodByAddress bool // the peer seal identifies a member's pod by the first label of its address
}

// Membership manages this node's membership and, while it is active, that of the others.
type Membership struct {
	*Roster
	*CARotator
	*Autopilot
	Admission *Admission
	Departure *Departure
	Addresses *Addresses

	config      Config
	credentials *credentials
	wake        chan struct{} // wakes RunMaintenance
}

func New(node Node, c Config) *Membership {
	m := &Membership{config: c, wake: make(chan struct{}, 1)}
	reports := &peerReports{ownState: m.state}
	m.Roster = &Roster{node: node, id: c.Files.NodeID, reports: reports, logger: c.Logger}
	m.CARotator = &CARotator{node: node, rosterMu: &m.Roster.mu, reports: reports, wakeMaintenance: m.wakeMaintenance, logger: c.Logger}
	m.Autopilot = &Autopilot{node: node, roster: m.Roster, reports: reports, clusterAddr: c.ClusterAddr, logger: c.Logger}
	m.Admission = &Admission{roster: m.Roster}
	m.Departure = &Departure{node: node, files: leavingFiles{c.Files}, rejoins: c.Rejoins, seal: c.Seal, logger: c.Logger}
	m.Addresses = &Addresses{roster: m.Roster, ownAddr: c.ClusterAddr, podByAddress: c.PodByAddress, removed: m.Departure.Removed}
	m.credentials = &credentials{files: c.Files, removed: m.Departure.Removed, certify: m.signCSR, hasMajorityTime: node.HasMajorityTime, logger: c.Logger}
	return m
}

// Serve registers the handlers for the cluster port, where every caller has presented a cluster certificate.
func (m *Membership) Serve(mux *http.ServeMux) {
	member.StateRoute.Handle(mux, m.serveState)
	certificateRoute.Handle(mux, m.serveCertificate)
	leaveRoute.Handle(mux, m.serveLeave)
	VoteRoute.Handle(mux, m.serveVote)
	addressRoute.Handle(mux, m.Addresses.serve)
}

func (m *Membership) serveState(context.Context, rpc.Request[rpc.None]) (member.PeerState, error) {
	self := m.Roster.node.Member()
	if self == nil {
		return member.PeerState{}, errors.New("this node is starting")
	}
	return m.state(self), nil
}

// state returns the status that this node reports to its peers.
func (m *Membership) state(self *member.Member) member.PeerState {
	host, _ := os.Hostname() // "" will do
	_, err := m.Roster.node.Active()
	out := member.PeerState{
		NodeID:       m.config.Files.NodeID,
		Sealed:       self.Barrier.Sealed(),
		Active:       err == nil,
		Leaving:      m.Departure.leaving.Load(),
		Hostname:     host,
		APIAddr:      m.config.APIAddr,
		Address:      m.config.ClusterAddr,
		Version:      m.config.Version,
		RefusesOlder: true,
		Merges:       true,
		NamespaceLog: true,
		Fault:        m.Roster.node.Fault(),
	}
	out.LeadsWithoutQuorum = self.LeadsWithoutQuorum()
	out.Data = self.DataState()
	if out.Data.Diverged || m.Roster.node.IsClockOutvoted() {
		out.Leaving = true
	}

	stats := self.Store.Stats()
	out.LastTerm, out.LastIndex = lastTerm(self), stats.LastIndex
	switch {
	case stats.State == "Leader": // LastContact stays 0
	case stats.LastContact.IsZero():
		out.LastContact = -time.Millisecond // never
	default:
		out.LastContact = time.Since(stats.LastContact)
	}

	if self.Port != nil {
		id := self.Port.Identity()
		out.Serial = id.Serial()
		out.Issuer = id.Issuer()
		out.Trust = id.Trust().Version
	}
	return out
}

func lastTerm(m *member.Member) uint64 {
	term, _ := strconv.ParseUint(m.Store.Raft().Stats()["last_log_term"], 10, 64) // always a number
	return term
}

// SyncTrust keeps the cluster port's trusted CAs and revoked certificates in sync with the state, until ctx is done.
func (m *Membership) SyncTrust(ctx context.Context) {
	for ctx.Err() == nil {
		self := m.Roster.node.Member()
		if self == nil || self.Port == nil {
			timing.Sleep(ctx, timing.UntilTick(trustSyncInterval))
			continue
		}

		written := self.Store.NextApplied()
		self.Port.Recheck()
		if err := m.credentials.adoptTrust(ctx, self); err != nil {
			m.config.Logger.Error("cannot apply a change of the cluster CA", "error", err)
		}

		select {
		case <-written:
			timing.Sleep(ctx, trustSyncInterval)
		case <-timing.NextTick(maintenanceInterval):
		case <-ctx.Done():
		}
	}
}

// RunMaintenance runs the periodic tasks that need the network, until ctx is done.
func (m *Membership) RunMaintenance(ctx context.Context) {
	defer m.Autopilot.stop()

	var idle caState
	for timing.SleepOrWake(ctx, timing.UntilTick(maintenanceInterval), m.wake) {
		self := m.Roster.node.Member()
		if self == nil || self.Port == nil {
			continue
		}

		m.Departure.detectRemoval(ctx, self)
		if err := m.credentials.renew(ctx, self); err != nil {
			m.config.Logger.Debug("cannot renew this node's certificate yet", "error", err)
		}

		if _, err := m.Roster.node.Active(); err != nil {
			m.Autopilot.stop()
			continue
		}

		m.Autopilot.start(ctx, self)
		if err := m.revokeFormerMembers(ctx, self); err != nil {
			m.config.Logger.Warn("cannot revoke the certificate of a node that was removed", "error", err)
		}
		if err := m.CARotator.stepIfChanged(ctx, self, &idle); err != nil {
			m.config.Logger.Warn("cannot continue replacing the cluster CA", "error", err)
		}
	}
}

// wakeMaintenance wakes RunMaintenance.
func (m *Membership) wakeMaintenance() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

func isServer(id string) func(raftstore.Server) bool {
	return func(s raftstore.Server) bool { return s.ID == id }
}
