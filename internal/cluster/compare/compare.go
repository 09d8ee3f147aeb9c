// Package compare notices if the members hold different data (ADR 45). The leader writes markers to the log, and
// every store hashes its data at each of them. Every node then fetches the others' digests, and reaches its own verdict.
//
// Nothing here needs an unsealed node. An idle cluster whose digests were compared sends no messages.
package compare

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// compareRoute is where a member asks the leader for a comparison, on the cluster port.
var compareRoute = rpc.Route[rpc.None, rpc.None]{
	Method:  http.MethodPost,
	Path:    "/cluster/v1/compare",
	Timeout: requestTimeout,
}

const (
	tick = time.Second
	// interval is the time between comparisons while the data changes.
	interval = time.Hour
	// maxBackoff bounds the time between polls for a digest that is missing.
	maxBackoff = 30 * time.Second

	requestTimeout = time.Second
	markerTimeout  = 5 * time.Second
)

// Node is what a Comparer needs of the node.
type Node interface {
	// Member is nil while the node belongs to no cluster.
	Member() *member.Member
}

// Comparer does one node's part of the comparisons.
type Comparer struct {
	node   Node
	id     string
	logger hclog.Logger

	requested atomic.Bool // a member has asked for a comparison

	// Only Run uses the rest.
	leading        leading
	following      following
	polling        polling
	judge          judge
	verdictUnsaved bool // the store has the verdict only in memory
}

// leading is what decides when this node writes a marker.
type leading struct {
	term        uint64
	hasReason   bool
	markedAt    time.Time
	markerIndex uint64 // index of the last marker
}

// following is what decides when this node asks for a marker.
type following struct {
	asked    bool   // since it last had no leader
	replaced uint64 // Store.Replaced when it asked
}

// polling is the progress of collecting the digests for one marker.
type polling struct {
	marker  string
	done    bool
	next    time.Time
	backoff time.Duration
}

// New returns the Comparer of the node called id.
func New(node Node, id string, logger hclog.Logger) *Comparer {
	return &Comparer{node: node, id: id, logger: logger, judge: judge{self: id}}
}

// Serve registers the handler on the cluster port.
func (c *Comparer) Serve(mux *http.ServeMux) { compareRoute.Handle(mux, c.serveRequest) }

func (c *Comparer) serveRequest(_ context.Context, _ rpc.Request[rpc.None]) (rpc.None, error) {
	if m := c.node.Member(); m == nil || m.Term() == 0 {
		return rpc.None{}, errors.New("this node is not the leader")
	}

	c.requested.Store(true)
	return rpc.None{}, nil
}

// Run compares until ctx is done.
func (c *Comparer) Run(ctx context.Context) {
	for timing.Sleep(ctx, timing.UntilTick(tick)) {
		m := c.node.Member()
		if m == nil {
			continue
		}

		c.updateVerdict(ctx, m)
		if len(m.OtherMembers()) == 0 {
			continue
		}
		if term := m.Term(); term != 0 {
			c.markIfDue(ctx, m, term)
		} else {
			c.askIfRejoined(ctx, m)
		}
	}
}

// markIfDue writes a marker if one is due, and this node has finished hashing the previous one.
func (c *Comparer) markIfDue(ctx context.Context, m *member.Member, term uint64) {
	due := c.leading.advance(term, m.Store.Applied(), c.requested.Load())
	if !due {
		return
	}
	if _, hashing := m.Store.Digests(); hashing {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, markerTimeout)
	defer cancel()
	c.requested.Store(false)
	index, err := m.Store.WriteMarker(ctx)
	if err != nil {
		c.logger.Debug("cannot start a comparison of the nodes' data; trying again", "error", err)
		return
	}
	c.leading = leading{term: term, markedAt: time.Now(), markerIndex: index}
}

// advance runs at each tick, and reports whether a marker is due. That is one tick after a reason has appeared. The
// delay keeps the marker out of a failover's way, and lets it serve several reasons.
func (l *leading) advance(term, applied uint64, requested bool) (due bool) {
	if l.term != term {
		*l = leading{term: term, hasReason: true}
		return false
	}
	if l.hasReason {
		return true
	}

	intervalIsDue := applied > l.markerIndex && time.Since(l.markedAt) >= interval
	l.hasReason = intervalIsDue || requested
	return false
}

// askIfRejoined asks the leader for a comparison after this node has started, had no leader, or had its data replaced.
// Because the node asks, an idle leader polls nobody.
func (c *Comparer) askIfRejoined(ctx context.Context, m *member.Member) {
	id, addr, ok := m.Store.Leader()
	if !ok || id == c.id {
		c.following.asked = false
		return
	}
	replaced := m.Store.Replaced()
	if c.following.asked && c.following.replaced == replaced {
		return
	}

	if _, err := compareRoute.Call(ctx, m, addr, rpc.None{}); err == nil {
		c.following = following{asked: true, replaced: replaced}
	}
}

// updateVerdict applies changes of the membership and any new digests to the store's verdict.
func (c *Comparer) updateVerdict(ctx context.Context, m *member.Member) {
	servers := m.Store.Servers()
	before := m.Store.Verdict()
	after := c.judge.dropRemovedMembers(before, servers)

	if own, _ := m.Store.Digests(); c.polling.isDue(own, after) {
		reports := fetchReports(ctx, m)
		after = c.judge.update(after, servers, own, reports, m.Store.Applied())
		after.Savers = findSavers(after.Savers, servers, reports)
		recordComparisons(m.Store, own[0], reports)
		c.polling.record(own[0], reports, len(servers)-1)
	}

	if !after.Equal(before) {
		c.logVerdict(before, after)
		c.verdictUnsaved = true
	}
	if !slices.Equal(after.Savers, before.Savers) {
		c.verdictUnsaved = true
	}

	lacksCopy := after.SuspectSince != 0 && !m.Store.IsSaved() // after a crash, for example
	if !c.verdictUnsaved && !lacksCopy {
		return
	}
	if err := m.Store.SetVerdict(after); err != nil {
		c.logger.Error("cannot record the result of comparing the nodes' data; trying again", "error", err)
		return
	}
	c.verdictUnsaved = false
}

func recordComparisons(store *raftstore.Store, own raftstore.Digest, reports map[string]*member.DataState) {
	for id, report := range reports {
		if equal, compared := Equal([]raftstore.Digest{own}, report); compared {
			store.RecordComparison(id, own, equal)
		}
	}
}

func (c *Comparer) logVerdict(before, v raftstore.Verdict) {
	switch {
	case v.Diverged:
		c.logger.Error("this node holds different data than the majority, so it forwards all requests and will not be active; " +
			"run 'vault operator doctor'")
	case len(v.Differs) > 0:
		c.logger.Error("other nodes hold different data than this node; run 'vault operator doctor'", "nodes", v.Differs)
	case v.Disputed():
		c.logger.Error("no majority has confirmed this node's data since a mismatch; run 'vault operator doctor'")
	case before.Diverged:
		c.logger.Warn("this node serves its data again, because a majority has the same, or no other voter is left; " +
			"run 'vault operator doctor'")
	default:
		c.logger.Info("no member is known to hold different data any more")
	}
}

// isDue reports whether to poll the members now, given this node's digests and verdict.
func (p *polling) isDue(own []raftstore.Digest, v raftstore.Verdict) bool {
	if len(own) == 0 {
		return false
	}
	if own[0].Marker != p.marker {
		return true
	}

	// Without a new marker, a change of members can settle a dispute, and the owner can delete saved data.
	mayChange := !p.done || v.Disputed() || len(v.Savers) > 0
	return mayChange && !time.Now().Before(p.next)
}

// record schedules the next poll, unless all other members have reported all that they will about own.
func (p *polling) record(own raftstore.Digest, reports map[string]*member.DataState, others int) {
	if own.Marker != p.marker {
		*p = polling{marker: own.Marker}
	}
	allResponded := len(reports) >= others
	p.done = allResponded && !anyPending(own, reports) && !anyHashing(reports)
	p.next = time.Now().Add(p.backoff)
	p.backoff = min(p.backoff+tick/2, maxBackoff)
}

// fetchReports returns the state of each member that responds.
func fetchReports(ctx context.Context, m *member.Member) map[string]*member.DataState {
	reports := map[string]*member.DataState{}
	for id, st := range m.FetchPeerStates(ctx) {
		reports[id] = st.Data
	}
	return reports
}
