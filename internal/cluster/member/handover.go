package member

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

const (
	// candidateLimit is how long a handover waits for a node's state. candidateGrace is how long it waits for a better
	// candidate, once it has one without a fault.
	candidateLimit = 500 * time.Millisecond
	candidateGrace = 20 * time.Millisecond
	// transferLimit bounds one attempt, because a transfer blocks writes.
	transferLimit = time.Second
	// lagLimit is how many entries a candidate may lag. Raft blocks writes until it catches up, which may take a full
	// snapshot transfer.
	lagLimit = 1024
)

// ErrNobodyElse means that no other node can lead.
var ErrNobodyElse = engine.Errorf(engine.Unavailable, "no other node is unsealed: nothing was changed")

// ErrBehind means that every other eligible node lags too far.
var ErrBehind = engine.Errorf(engine.Unavailable, "the other unsealed nodes are still receiving the cluster's data: "+
	"nothing was changed; try again when \"vault operator raft autopilot state\" reports them as healthy")

// CanServe reports whether the node could lead and serve requests.
func CanServe(st PeerState) bool { return CanLead(st) && !st.Sealed }

// CanLead is like CanServe, but also accepts a sealed node.
func CanLead(st PeerState) bool { return !st.Leaving }

// Candidate is a voter that could take over.
type Candidate struct {
	NodeID    string
	LastIndex uint64
	Fitness
}

// HandOver transfers leadership to the best voter that satisfies fit, even to one with a fault, without waiting long for
// unresponsive nodes. It returns ErrNobodyElse if there is none, and ErrBehind if all of them lag.
func (m *Member) HandOver(ctx context.Context, fit func(PeerState) bool) error {
	candidates, err := m.findCandidates(ctx, fit, candidateLimit, candidateGrace)
	if err != nil {
		return err
	}
	return m.HandOverTo(ctx, nodeIDs(candidates))
}

// StepDown is HandOver for a leader that could stay. It refuses a successor with a fault, unless its own storage has one.
func (m *Member) StepDown(ctx context.Context) error {
	candidates, err := m.findCandidates(ctx, CanServe, candidateLimit, candidateGrace)
	if err != nil {
		return err
	}

	best := candidates[0]
	if m.Store.Fault() == nil {
		candidates = slices.DeleteFunc(candidates, func(c Candidate) bool { return c.Fault != "" })
	}
	if len(candidates) == 0 {
		return engine.Errorf(engine.Unavailable, "no healthy node can take over, so nothing was changed; node %s reports: %s",
			best.NodeID, best.Fault)
	}
	return m.HandOverTo(ctx, nodeIDs(candidates))
}

// HealthyCandidates returns all voters that have just shown that they could serve, newest log first.
func (m *Member) HealthyCandidates(ctx context.Context) []Candidate {
	candidates, _ := m.findCandidates(ctx, CanServe, candidateLimit, candidateLimit) // the error says why there are none
	return slices.DeleteFunc(candidates, func(c Candidate) bool { return !c.Healthy })
}

func nodeIDs(candidates []Candidate) (ids []string) {
	for _, c := range candidates {
		ids = append(ids, c.NodeID)
	}
	return ids
}

// HandOverTo drains this node, and transfers leadership to the first of ids that accepts it.
func (m *Member) HandOverTo(ctx context.Context, ids []string) error {
	resume := func() {}
	if m.drain != nil {
		resume = m.drain(ctx)
	}

	if err := transferToFirst(ctx, m, ids); err != nil {
		resume()
		return err
	}

	time.AfterFunc(transferLimit, resume) // by then, the node has noticed that it is no longer active
	return nil
}

// transferToFirst tries each node in order, until one accepts leadership.
func transferToFirst(ctx context.Context, m *Member, ids []string) error {
	for _, id := range ids {
		if ctx.Err() != nil { // the drain may be incomplete
			break
		}

		attempt, cancel := context.WithTimeout(ctx, transferLimit)
		err := m.reads.TransferLeadership(attempt, id)
		cancel()
		if err == nil || m.Term() == 0 { // this node may have lost leadership despite an error
			return nil
		}
		m.logger.Warn("a node did not accept leadership; trying the next node", "node_id", id, "error", err)
	}
	return engine.Errorf(engine.Unavailable, "no other node accepted leadership, so this node remains the leader")
}

// HandOverUnfit transfers leadership to a node that can serve requests, if there is one. A sealed or diverged leader calls it.
func (m *Member) HandOverUnfit(ctx context.Context) {
	candidates, _ := m.findCandidates(ctx, CanServe, time.Second, candidateGrace) // without any, the caller tries again
	for _, id := range nodeIDs(candidates) {
		m.logger.Info("this node is the leader but cannot serve requests; transferring leadership", "to", id, "sealed", m.Barrier.Sealed())
		if err := m.reads.TransferLeadership(ctx, id); err == nil {
			return
		}
	}
}

// isCaughtUp reports whether a node is close enough to the index last to take over quickly.
func isCaughtUp(st PeerState, last uint64) bool { return st.LastIndex+lagLimit >= last }

// findCandidates returns the voters that respond within limit, satisfy fit and are caught up: the healthiest first, and
// then by newest log. It returns at least one, or ErrNobodyElse or ErrBehind.
func (m *Member) findCandidates(ctx context.Context, fit func(PeerState) bool, limit, grace time.Duration) ([]Candidate, error) {
	if m.Port == nil {
		return nil, ErrNobodyElse
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	type result struct {
		Candidate
		err error
	}
	voters := slices.DeleteFunc(m.OtherMembers(), func(s raftstore.Server) bool { return !s.Voter })
	results := make(chan result, len(voters))
	for _, s := range voters {
		go func() { // exits when ctx is done
			c, err := m.fetchCandidate(ctx, s, fit, limit)
			results <- result{c, err}
		}()
	}

	var candidates []Candidate
	var graceOver <-chan time.Time // nil until there is a candidate without a fault
	whyNone := ErrNobodyElse
collect:
	for range voters {
		select {
		case r := <-results:
			if errors.Is(r.err, ErrBehind) {
				whyNone = ErrBehind
			}
			if r.err != nil {
				continue
			}

			candidates = append(candidates, r.Candidate)
			if graceOver == nil && r.Fault == "" {
				graceOver = time.After(grace)
			}
		case <-graceOver:
			break collect
		case <-ctx.Done():
			break collect
		}
	}
	if len(candidates) == 0 {
		return nil, whyNone
	}

	slices.SortStableFunc(candidates, func(a, b Candidate) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(b.LastIndex, a.LastIndex))
	})
	return candidates, nil
}

// fetchCandidate returns ErrNobodyElse or ErrBehind if s cannot take over.
func (m *Member) fetchCandidate(ctx context.Context, s raftstore.Server, fit func(PeerState) bool, limit time.Duration) (Candidate, error) {
	stateCtx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	st, err := m.FetchPeerState(stateCtx, s.Address)
	if err != nil {
		return Candidate{}, ErrNobodyElse
	}

	switch {
	case st.NodeID != s.ID, !fit(st):
		return Candidate{}, ErrNobodyElse
	case !isCaughtUp(st, m.Store.Raft().LastIndex()):
		return Candidate{}, ErrBehind
	case st.Fault.IsStorage():
		return Candidate{st.NodeID, st.LastIndex, Fitness{Fault: st.Fault.Message}}, nil
	case st.Sealed:
		return Candidate{st.NodeID, st.LastIndex, Fitness{}}, nil
	}
	return Candidate{st.NodeID, st.LastIndex, m.fetchFitness(ctx, s.Address)}, nil
}
