package raftfix

import (
	"math"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

func (in *inbox) preVote(req raft.RequestPreVoteRequest) (*raft.RequestPreVoteResponse, error) {
	if in.wasLeftOut(req.RPCHeader, req.Term) {
		return &raft.RequestPreVoteResponse{Term: req.Term}, nil
	}

	if err := in.expireLeader(); err != nil {
		return nil, err
	}
	if err := in.asVoter(&req.RPCHeader, position{req.LastLogIndex, req.LastLogTerm}); err != nil {
		return nil, err
	}

	resp, err := deliver[*raft.RequestPreVoteResponse](in, raft.RPC{Command: &req})
	if err != nil {
		return nil, err
	}

	resp.Addr = in.history.forElection().encode() // the request has no spare field, so the candidate compares
	return resp, nil
}

// vote waits until a lease that this node granted before its restart has expired. A follower refuses votes while it has a leader,
// but a restart forgets the leader.
func (in *inbox) vote(req raft.RequestVoteRequest) (*raft.RequestVoteResponse, error) {
	if in.wasLeftOut(req.RPCHeader, req.Term) {
		return &raft.RequestVoteResponse{Term: req.Term}, nil
	}

	time.Sleep(time.Until(in.votesFrom))

	if err := in.expireLeader(); err != nil {
		return nil, err
	}
	if err := in.asVoter(&req.RPCHeader, position{req.LastLogIndex, req.LastLogTerm}); err != nil {
		return nil, err
	}

	// Terms of two histories say nothing about which is newer. An old disk must not undo what clients have done since.
	own := in.history.forElection()
	theirs := decodeTimeline(*candidateField(&req))
	switch {
	case own.supersedes(theirs):
		req.LastLogTerm = 0 // Raft finds the candidate's log older
	case theirs.supersedes(own):
		req.LastLogTerm = math.MaxUint64 // Raft finds it newer
	}

	return deliver[*raft.RequestVoteResponse](in, raft.RPC{Command: &req})
}

// expireLeader makes a candidate that has a leader a follower again. Raft refuses votes while it has a leader, and only a follower
// forgets one. A candidate gets a leader from a snapshot, or from any leader's request during a transfer.
//
// This repeats that leader's heartbeat, so its lease stays safe. If this node wins before Raft acts, that costs an election.
func (in *inbox) expireLeader() error {
	term := in.raft.CurrentTerm()
	addr, id := in.raft.LeaderWithID()
	if addr == "" || in.raft.State() != raft.Candidate {
		return nil
	}

	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(addr)}
	_, err := in.confirmLeader(header, term)
	return err
}

// asVoter gives a candidate with a newer log the ID of a voter, because that log may have a membership change that this node lacks.
// Raft would reject it, although nobody else may be able to win.
//
// Raft uses the ID only for that check, and compares the logs again itself. No election needs the check for safety, except after
// a quorum recovery: a node that was left out would bring the old cluster back.
func (in *inbox) asVoter(candidate *raft.RPCHeader, theirs position) error {
	voters := votersOf(in.raft)
	raftAccepts := len(voters) == 0 || slices.Contains(voters, raft.ServerID(candidate.ID))
	if raftAccepts || predatesRecovery(theirs.term, in.raft.CurrentTerm()) {
		return nil
	}

	ours, err := in.lastEntry()
	if err != nil {
		return err
	}

	if theirs.isAfter(ours) {
		candidate.ID = []byte(voters[0])
	}
	return nil
}

func votersOf(r *raft.Raft) []raft.ServerID {
	servers := r.GetConfiguration().Configuration().Servers

	voters := make([]raft.ServerID, 0, len(servers))
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, s.ID)
		}
	}
	return voters
}
