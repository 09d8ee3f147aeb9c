package raftfix

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// electionWrites is how many writes an election may wait for in sequence: three on the candidate, and three on a voter.
	electionWrites = 6
	// longestElection bounds the timeout after a write that has stalled. Raft waits up to twice its timeout.
	longestElection = 12 * time.Second
)

// electionTimer lengthens Raft's election timeout while terms and votes are slow to store. Every election would otherwise expire
// before its votes arrive. A change applies from the next round. The leader's lease relies only on the heartbeat timeout.
type electionTimer struct {
	node       atomic.Pointer[Node] // nil while Raft starts
	configured time.Duration

	mu        sync.Mutex
	lastWrite time.Duration // of this node's term or vote
	lastVote  time.Duration // of another node, with the round trip
}

func (e *electionTimer) recordWrite(began time.Time) {
	e.update(func() { e.lastWrite = time.Since(began) })
}

func (e *electionTimer) recordVote(began time.Time) {
	e.update(func() { e.lastVote = time.Since(began) })
}

// reset follows an election, so that one slow write delays no later failover.
func (e *electionTimer) reset() {
	e.update(func() { e.lastWrite, e.lastVote = 0, 0 })
}

func (e *electionTimer) update(change func()) {
	n := e.node.Load()
	if n == nil {
		return
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	before := e.timeout()
	change()

	if after := e.timeout(); after != before {
		_ = n.UpdateConfig(func(c *raft.ReloadableConfig) { c.ElectionTimeout = after }) // a longer timeout is valid too
	}
}

func (e *electionTimer) timeout() time.Duration {
	needed := max(electionWrites*e.lastWrite, 2*e.lastVote)
	return max(e.configured, min(needed, longestElection))
}

// sendVote retries once after any error, because a voter's disk can outlast the transport's timeout. A voter repeats its decision.
func (t *transport) sendVote(id raft.ServerID, addr raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	isCandidate := func() bool { return t.inbox.raft.State() == raft.Candidate }
	began := time.Now()

	err := t.Transport.RequestVote(id, addr, req, resp)
	if err != nil && isCandidate() && t.inbox.raft.CurrentTerm() == req.Term {
		err = t.Transport.RequestVote(id, addr, req, resp)
	}
	if err != nil {
		return err
	}

	if resp.Granted && isCandidate() {
		t.inbox.log.election.recordVote(began)
	}
	return nil
}
