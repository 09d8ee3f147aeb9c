package peerapi

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/observe/history"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

const historyTimeout = 2 * time.Second

var historyRoute = rpc.Route[rpc.None, historyResponse]{
	Method:  http.MethodGet,
	Path:    "/cluster/v1/history",
	Timeout: historyTimeout,
}

var historyCopyRoute = rpc.Route[rpc.None, history.Series]{
	Method:  http.MethodGet,
	Path:    "/cluster/v1/history-copy",
	Timeout: historyTimeout,
}

// historyResponse is what a node sends at historyRoute.
type historyResponse struct {
	NodeID string `json:"node_id"`
	State  string `json:"state"`
	history.Series
}

// History samples this node, and collects the histories of all members.
type History struct {
	Node     Node
	NodeID   string
	Recorder *history.Recorder
}

func (h History) Run(ctx context.Context) {
	var done sync.WaitGroup
	done.Go(func() { h.Recorder.Poll(ctx, func() { h.syncPeerHistories(ctx) }) })
	h.Recorder.Run(ctx, h.gauges)
	done.Wait()
}

func (h History) state() string {
	switch m := h.Node.Member(); {
	case m == nil || m.Barrier.Sealed():
		return history.Sealed
	case h.Node.Session() != nil:
		return history.Active
	}
	return history.Standby
}

func (h History) gauges(ctx context.Context) history.Gauges {
	g := history.Gauges{Sealed: h.state() == history.Sealed}
	if s := h.Node.Session(); s != nil {
		var done sync.WaitGroup
		done.Go(func() { g.Leases = s.CountLeases(ctx) })
		m := h.Node.Member()
		g.Lag = replicationLag(ctx, m.Store.Stats().CommitIndex, m.OtherMembers(), &h.Recorder.Peers, m.FetchPeerState)
		done.Wait()
	}
	return g
}

// replicationLag returns how many committed entries each standby lacks. For an unreachable one, it uses the last known index.
// The commit index is read before the standbys are asked, so writes during the round trip do not count as lag.
func replicationLag(
	ctx context.Context, committed uint64, peers []raftstore.Server, known *history.Peers,
	fetchState func(context.Context, string) (member.PeerState, error),
) map[string]uint64 {
	lag := map[string]uint64{}
	var mu sync.Mutex
	var done sync.WaitGroup

	for _, peer := range peers {
		done.Go(func() {
			index := known.Series(peer.ID).LastIndex
			if st, err := fetchState(ctx, peer.Address); err == nil && st.NodeID == peer.ID {
				index = st.LastIndex
				known.SetLastIndex(peer.ID, index)
			} else if index == 0 { // it has never reported an index
				return
			}

			mu.Lock()
			defer mu.Unlock()
			lag[peer.ID] = committed - min(committed, index)
		})
	}

	done.Wait()
	return lag
}

// Serve sends histories to other members, even while sealed.
func (h History) Serve(mux *http.ServeMux) {
	historyRoute.Handle(mux, h.serveOwn)
	historyCopyRoute.Handle(mux, h.serveCopy)
}

func (h History) serveOwn(_ context.Context, req rpc.Request[rpc.None]) (historyResponse, error) {
	series := h.Recorder.Series()
	if after, err := strconv.ParseInt(req.Query.Get("after"), 10, 64); err == nil {
		series.Samples = slices.DeleteFunc(series.Samples, func(s history.Sample) bool { return s.Time <= after })
	}
	if m := h.Node.Member(); m != nil {
		series.LastIndex = m.Store.Stats().LastIndex
	}
	return historyResponse{h.NodeID, h.state(), series}, nil
}

func (h History) serveCopy(_ context.Context, req rpc.Request[rpc.None]) (history.Series, error) {
	return h.Recorder.Peers.Series(req.Query.Get("node")), nil
}

// Report merges the histories of all members.
func (h History) Report(ctx context.Context) history.Report {
	ids, states := h.syncPeerHistories(ctx)
	nodes := []history.Node{{ID: h.NodeID, State: h.state(), Series: h.Recorder.Series(), Received: time.Now()}}
	for i, id := range ids {
		nodes = append(nodes, history.Node{ID: id, State: states[i], Series: h.Recorder.Peers.Series(id), Received: time.Now()})
	}
	return h.Recorder.Merge(nodes)
}

// syncPeerHistories updates the copies of the other members' histories, and returns those members.
func (h History) syncPeerHistories(ctx context.Context) (ids, states []string) {
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()

	m := h.Node.Member()
	peers := m.OtherMembers()
	ids, states = make([]string, len(peers)), make([]string, len(peers))

	var done sync.WaitGroup
	for i, peer := range peers {
		ids[i] = peer.ID
		done.Go(func() { states[i] = h.fetchSamples(ctx, m, peer) })
	}
	done.Wait()

	h.Recorder.Peers.Retain(ids)
	return ids, states
}

// fetchSamples copies the new samples of peer, and returns its state.
func (h History) fetchSamples(ctx context.Context, m *member.Member, peer raftstore.Server) string {
	copies := &h.Recorder.Peers
	route := historyRoute
	if have := copies.Series(peer.ID).Samples; len(have) > 0 {
		route = route.WithQuery("after=" + strconv.FormatInt(have[len(have)-1].Time, 10))
	}

	resp, err := route.Call(ctx, m, peer.Address, rpc.None{})
	if err != nil || resp.NodeID != peer.ID { // another node may have taken over the address
		return history.Unreachable
	}

	copies.Add(peer.ID, resp.Series)
	copies.RestoreOnce(peer.ID, func() bool { return h.restore(ctx, m, peer) })
	return resp.State
}

// restore fetches the copies that peer made before this node started, and reports whether it got them all.
// It asks for one at a time, because together they can exceed the size limit of a response.
func (h History) restore(ctx context.Context, m *member.Member, peer raftstore.Server) bool {
	for _, s := range m.Store.Servers() {
		if s.ID == peer.ID {
			continue
		}

		series, err := historyCopyRoute.WithQuery("node="+url.QueryEscape(s.ID)).Call(ctx, m, peer.Address, rpc.None{})
		if err != nil {
			return false
		}

		if s.ID == h.NodeID {
			h.Recorder.Restore(series)
		} else {
			h.Recorder.Peers.Restore(s.ID, series)
		}
	}
	return true
}
