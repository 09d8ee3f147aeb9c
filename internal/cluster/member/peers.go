package member

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage/autopilot"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// StateRoute serves a node's PeerState on the cluster port.
var StateRoute = rpc.Route[rpc.None, PeerState]{
	Method:  http.MethodGet,
	Path:    "/cluster/v1/state",
	Timeout: time.Second,
}

// PeerState is the status that a node reports to its peers.
type PeerState struct {
	NodeID   string `json:"node_id"`
	Sealed   bool   `json:"sealed"`
	Active   bool   `json:"active"`
	Leaving  bool   `json:"leaving"` // it must not be given leadership
	Hostname string `json:"hostname"`
	APIAddr  string `json:"api_addr"`
	Address  string `json:"cluster_addr"` // as configured
	Version  string `json:"version"`

	RefusesOlder bool `json:"refuses_older"` // always true, but ca12fa1bb omits it; see cluster.ErrOlderPeer

	// These are always true. ca12fa1bb reads them.
	Merges       bool `json:"merges"`
	NamespaceLog bool `json:"namespace_log"`

	LastContact time.Duration `json:"last_contact"` // since contact with the leader, in ns; negative: never
	LastTerm    uint64        `json:"last_term"`
	LastIndex   uint64        `json:"last_index"`

	Serial string `json:"serial"` // of its certificate
	Issuer string `json:"issuer"` // cluster.CA.ID
	Trust  uint64 `json:"trust"`  // cluster.Trust.Version

	Data               *DataState    `json:"data,omitempty"`
	Fault              *health.Fault `json:"fault,omitempty"`
	LeadsWithoutQuorum bool          `json:"leads_without_quorum,omitempty"`
}

// DataState is what a node reports so that the members can compare their data.
type DataState struct {
	Digests  []raftstore.Digest `json:"digests"` // newest first
	Hashing  bool               `json:"hashing"` // it is computing another
	Diverged bool               `json:"diverged"`
	Empty    bool               `json:"empty"`            // it has joined, but received no data yet
	Saved    bool               `json:"saved"`            // see raftstore.Store.HasSavedData
	Forked   bool               `json:"forked,omitempty"` // see raftstore.Store.IsForked

	ForkHidden bool `json:"fork_hidden,omitempty"` // see raftstore.Store.IsForkHidden
}

// DataState returns this node's DataState.
func (m *Member) DataState() *DataState {
	digests, hashing := m.Store.Digests()
	return &DataState{
		Digests:    digests,
		Hashing:    hashing,
		Diverged:   m.Diverged(),
		Empty:      m.Store.Applied() == 0,
		Saved:      m.Store.HasSavedData(),
		Forked:     m.Store.IsForked(),
		ForkHidden: m.Store.IsForkHidden(),
	}
}

// IsForked reports whether the node knows that it has another history than its leader.
func (p PeerState) IsForked() bool { return p.Data != nil && p.Data.Forked }

// Stats returns the fields that autopilot needs.
func (p PeerState) Stats() autopilot.Stats {
	return autopilot.Stats{LastContact: p.LastContact, LastTerm: p.LastTerm, LastIndex: p.LastIndex}
}

// PeerTransport returns a transport to the cluster port at addr.
func (m *Member) PeerTransport(addr string) http.RoundTripper {
	if m == nil || m.Port == nil {
		return noPeer{}
	}
	return m.Port.RoundTripper(addr)
}

type noPeer struct{}

func (noPeer) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, errors.New("node: this node has no cluster port")
}

// OtherMembers returns the other members in this node's Raft configuration.
func (m *Member) OtherMembers() []raftstore.Server {
	if m == nil {
		return nil
	}
	return slices.DeleteFunc(m.Store.Servers(), func(s raftstore.Server) bool { return s.ID == m.id })
}

func (m *Member) FindMember(id string) (raftstore.Server, bool) {
	servers := m.Store.Servers()
	i := slices.IndexFunc(servers, func(s raftstore.Server) bool { return s.ID == id })
	if i < 0 {
		return raftstore.Server{}, false
	}
	return servers[i], true
}

// FetchPeerState fetches the state of the node at addr, with a timeout of one second.
func (m *Member) FetchPeerState(ctx context.Context, addr string) (PeerState, error) {
	return StateRoute.Call(ctx, m, addr, rpc.None{})
}

// FetchPeerStates returns the states of the other members that respond within a second, by ID.
func (m *Member) FetchPeerStates(ctx context.Context) map[string]PeerState {
	states := map[string]PeerState{}
	var mu sync.Mutex
	var asked sync.WaitGroup
	for _, s := range m.OtherMembers() {
		asked.Go(func() {
			st, err := m.FetchPeerState(ctx, s.Address)
			if err != nil || st.NodeID != s.ID {
				return
			}

			mu.Lock()
			defer mu.Unlock()
			states[s.ID] = st
		})
	}

	asked.Wait()
	return states
}
