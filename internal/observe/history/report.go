package history

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/observe/metrics"
)

// The states of a node in a Report.
const (
	Active      = "active"
	Standby     = "standby"
	Sealed      = "sealed"
	Unreachable = "unreachable"
)

// Report is the last hour of a cluster. Each list has one value for each interval, oldest first; null means no data.
type Report struct {
	Start        int64        `json:"start" help:"Timestamp of the first interval, in Unix seconds. An interval's timestamp marks its end."`
	Interval     int64        `json:"interval" help:"Seconds."`
	Requests     []*uint64    `json:"requests" help:"Requests that finished in the interval, summed over all nodes that have data for that interval."`
	Denied       []*uint64    `json:"denied" help:"Responses with status 403."`
	ClientErrors []*uint64    `json:"client_errors" help:"Responses with a 4xx status other than 403, and requests that the client cancelled."`
	ServerErrors []*uint64    `json:"server_errors" help:"5xx responses."`
	P50          []*float64   `json:"latency_p50" help:"Median request latency in milliseconds. Null if there were no requests."`
	P99          []*float64   `json:"latency_p99" help:"99th percentile of request latency in milliseconds. Null if there were no requests."`
	Leases       []*int       `json:"leases" help:"Number of leases, including token leases."`
	Tokens       []*int       `json:"tokens" help:"Number of tokens that have an expiry time."`
	Nodes        []NodeReport `json:"nodes" help:"The current members, sorted by ID."`
}

// NodeReport is one member's part of a Report.
type NodeReport struct {
	ID       string    `json:"node_id"`
	State    string    `json:"state" enum:"active,standby,sealed,unreachable" help:"The node's current state."`
	Requests []*uint64 `json:"requests" help:"Requests that clients sent to this node."`
	Lag      []*uint64 `json:"lag" help:"Number of committed Raft entries by which this node lagged behind. While it was unreachable, this counts from the last index that it reported. Null while it was active, or if no index is known."`
}

// Node is a member and the history that it sent, if any.
type Node struct {
	ID     string
	State  string
	Series Series
	// Received is when Series arrived, by the local clock.
	Received time.Time
}

// Merge combines the histories of nodes. The report ends with the last interval that all of them have had time to store.
func (r *Recorder) Merge(nodes []Node) Report {
	// Poll starts one gaugeTimeout after an interval ends. The second one leaves it time to collect.
	end := time.Now().Add(-2 * r.gaugeTimeout()).Truncate(r.interval).Unix()
	step := int64(r.interval / time.Second)
	m := newMerger(end-(points-1)*step, step)
	for _, n := range nodes {
		m.nodes[n.ID] = NodeReport{ID: n.ID, State: n.State, Requests: make([]*uint64, points), Lag: make([]*uint64, points)}
	}

	for _, n := range nodes {
		skew := n.Received.Sub(time.UnixMilli(n.Series.Now)).Round(r.interval)
		for _, s := range n.Series.Samples {
			localTime := s.Time + int64(skew/time.Second)
			sinceStart := localTime - m.Start
			point := sinceStart / step
			if sinceStart >= 0 && point < points {
				m.addRequests(int(point), n.ID, s)
				m.addGauges(int(point), s.Gauges)
			}
		}
	}
	return m.finish()
}

type merger struct {
	Report
	nodes   map[string]NodeReport
	latency [points]metrics.Histogram
}

func newMerger(start, interval int64) *merger {
	return &merger{
		nodes:        map[string]NodeReport{},
		Start:        start,
		Interval:     interval,
		Requests:     make([]*uint64, points),
		Denied:       make([]*uint64, points),
		ClientErrors: make([]*uint64, points),
		ServerErrors: make([]*uint64, points),
		P50:          make([]*float64, points),
		P99:          make([]*float64, points),
		Leases:       make([]*int, points),
		Tokens:       make([]*int, points),
	}
}

func (m *merger) addRequests(i int, nodeID string, s Sample) {
	requests := s.Latency.Count()
	// A sealed node leaves a gap, unless it refused requests: clients saw those errors.
	if s.Sealed && requests == 0 {
		return
	}

	addTo(m.nodes[nodeID].Requests, i, requests)
	addTo(m.Requests, i, requests)
	addTo(m.Denied, i, s.Denied)
	addTo(m.ClientErrors, i, s.ClientErrors)
	addTo(m.ServerErrors, i, s.ServerErrors)

	if m.latency[i] == nil {
		m.latency[i] = metrics.Histogram{}
	}
	for bucket, n := range s.Latency {
		m.latency[i][bucket] += n
	}
}

// addGauges sets values instead of adding them: during a failover, two nodes may have been active.
func (m *merger) addGauges(i int, g Gauges) {
	if g.Leases != nil {
		m.Leases[i], m.Tokens[i] = new(g.Leases.Total), new(g.Leases.Tokens)
	}
	for id, lag := range g.Lag {
		if n, ok := m.nodes[id]; ok {
			n.Lag[i] = new(lag)
		}
	}
}

func (m *merger) finish() Report {
	for i, h := range m.latency {
		if h.Count() > 0 {
			p50, p99 := h.Percentiles()
			m.P50[i], m.P99[i] = new(roundToMicroseconds(p50)), new(roundToMicroseconds(p99))
		}
	}

	for _, id := range slices.Sorted(maps.Keys(m.nodes)) {
		m.Nodes = append(m.Nodes, m.nodes[id])
	}
	return m.Report
}

func addTo(values []*uint64, i int, n uint64) {
	if values[i] == nil {
		values[i] = new(uint64)
	}
	*values[i] += n
}

func roundToMicroseconds(ms float64) float64 { return math.Round(ms*1000) / 1000 }
