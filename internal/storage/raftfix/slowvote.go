package raftfix

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// electionWrites is how many writes an election may wait for in sequence: three on the candidate, and three on a voter.
	electionWrites = 6
	// longestElection bounds the timeout after a write that has stalled.
	longestElection = 12 * time.Second
)

// electionTimer lengthens Raft's election timeout while terms and votes are slow to store. Every election would otherwise expire
// before its votes arrive. The leader's lease relies only on the heartbeat timeout, which stays.
type electionTimer struct {
	raft       atomic.Pointer[raft.Raft] // nil while Raft starts
	configured time.Duration
	extra      time.Duration // only Raft's main loop uses it
}

// recordWrite adapts the timeout to a write of a term or a vote.
func (e *electionTimer) recordWrite(began time.Time) {
	needed := min(electionWrites*time.Since(began), longestElection)
	e.extendBy(max(needed-e.configured, 0))
}

// reset follows an election, so that one slow write delays no later failover.
func (e *electionTimer) reset() { e.extendBy(0) }

func (e *electionTimer) extendBy(extra time.Duration) {
	r := e.raft.Load()
	if r == nil || extra == e.extra {
		return
	}
	e.extra = extra

	config := r.ReloadableConfig()
	config.ElectionTimeout = e.configured + extra
	_ = r.ReloadConfig(config) // it is at least the configured one, which is valid
}

// sendVote asks a second time if the voter's disk may have outlasted the transport's timeout. A voter repeats its decision.
func (t *transport) sendVote(id raft.ServerID, addr raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	err := t.Transport.RequestVote(id, addr, req, resp)
	isStillOpen := t.inbox.raft.State() == raft.Candidate && t.inbox.raft.CurrentTerm() == req.Term
	if err != nil && isStillOpen {
		return t.Transport.RequestVote(id, addr, req, resp)
	}
	return err
}
