package node

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/observe/history"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

const (
	historyPath    = "/cluster/v1/history"
	historyTimeout = 2 * time.Second
)

// historyResponse is what a node sends at historyPath.
type historyResponse struct {
	NodeID string `json:"node_id"`
	State  string `json:"state"`
	history.Series
}

// clusterHistory samples this node, and collects the histories of all members.
type clusterHistory struct{ node *Node }

func (h clusterHistory) run(ctx context.Context) { h.node.config.History.Run(ctx, h.gauges) }

func (h clusterHistory) state() string {
	switch m := h.node.Member(); {
	case m == nil || m.Barrier.Sealed():
		return history.Sealed
	case h.node.Session() != nil:
		return history.Active
	}
	return history.Standby
}

func (h clusterHistory) gauges(ctx context.Context) history.Gauges {
	g := history.Gauges{Sealed: h.state() == history.Sealed}
	if s := h.node.Session(); s != nil {
		var done sync.WaitGroup
		done.Go(func() { g.Leases = s.CountLeases(ctx) })
		m := h.node.Member()
		g.Lag = replicationLag(ctx, m.Store.Stats().CommitIndex, m.Others(), m.AskState)
		done.Wait()
	}
	return g
}

// replicationLag returns how many committed entries each reachable standby lacks.
// The commit index is read before the standbys are asked, so writes during the round trip do not count as lag.
func replicationLag(ctx context.Context, committed uint64, peers []raftstore.Server, ask func(context.Context, string) (member.PeerState, error)) map[string]uint64 {
	lag := map[string]uint64{}
	var mu sync.Mutex
	var done sync.WaitGroup
	for _, peer := range peers {
		done.Go(func() {
			if st, err := ask(ctx, peer.Address); err == nil && st.NodeID == peer.ID {
				mu.Lock()
				defer mu.Unlock()
				lag[peer.ID] = committed - min(committed, st.LastIndex)
			}
		})
	}
	done.Wait()
	return lag
}

// ServeHTTP sends this node's history to another member, even while sealed.
func (h clusterHistory) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	member.WriteAnswer(w, historyResponse{h.node.config.NodeID, h.state(), h.node.config.History.Series()})
}

// report merges the histories of all members that respond in time.
func (h clusterHistory) report(ctx context.Context) history.Report {
	m, recorder := h.node.Member(), h.node.config.History
	peers := m.Others()
	nodes := make([]history.Node, len(peers)+1)
	nodes[0] = history.Node{ID: h.node.config.NodeID, State: h.state(), Series: recorder.Series(), Received: time.Now()}
	var done sync.WaitGroup
	for i, peer := range peers {
		done.Go(func() { nodes[i+1] = fetchHistory(ctx, m, peer) })
	}
	done.Wait()
	return recorder.Merge(nodes)
}

func fetchHistory(ctx context.Context, m *member.Member, peer raftstore.Server) history.Node {
	var resp historyResponse
	err := m.Ask(ctx, historyTimeout, http.MethodGet, peer.Address, historyPath, nil, &resp)
	if status, ok := errors.AsType[*member.StatusError](err); ok && status.Code == http.StatusNotFound {
		return history.Node{ID: peer.ID, State: history.Unsupported}
	}
	if err != nil || resp.NodeID != peer.ID { // another node may have taken over the address
		return history.Node{ID: peer.ID, State: history.Unreachable}
	}
	return history.Node{ID: peer.ID, State: resp.State, Series: resp.Series, Received: time.Now()}
}
