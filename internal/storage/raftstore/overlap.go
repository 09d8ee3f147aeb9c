package raftstore

import "github.com/hashicorp/raft"

// pastOverlap returns a follow-up request for a follower that rejected entries it may already have, or nil.
//
// hashicorp/raft 1.7 checks the previous entry against a snapshot only while no log follows it. If the response to the first
// entries after a snapshot is lost, the follower rejects them forever, and the leader keeps resending the snapshot.
// The new request names a later previous entry. The follower checks it as usual, which verifies all earlier entries.
func pastOverlap(refused *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) *raft.AppendEntriesRequest {
	if answer.Success || answer.Term > refused.Term || len(refused.Entries) == 0 || answer.LastLog <= refused.PrevLogEntry {
		return nil
	}
	entries := refused.Entries
	next := *refused
	next.PrevLogEntry, next.PrevLogTerm, next.Entries = entries[0].Index, entries[0].Term, entries[1:]
	next.LeaderCommitIndex = min(next.LeaderCommitIndex, entries[len(entries)-1].Index) // the follower's later entries are unverified
	return &next
}
