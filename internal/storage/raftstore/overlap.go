package raftstore

import "github.com/hashicorp/raft"

// pastOverlap returns a request to try after a follower has refused one whose entries it may hold already; nil if there is none.
//
// hashicorp/raft 1.7 checks the previous entry against a snapshot only while no log follows it. If the answer to the first
// entries after a snapshot is lost, the follower refuses them ever after, and the leader sends the snapshot without end.
// The new request names a later previous entry. The follower checks that as usual, which proves all entries before it.
func pastOverlap(refused *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) *raft.AppendEntriesRequest {
	if answer.Success || answer.Term > refused.Term || len(refused.Entries) == 0 || answer.LastLog <= refused.PrevLogEntry {
		return nil
	}
	entries := refused.Entries
	next := *refused
	next.PrevLogEntry, next.PrevLogTerm, next.Entries = entries[0].Index, entries[0].Term, entries[1:]
	next.LeaderCommitIndex = min(next.LeaderCommitIndex, entries[len(entries)-1].Index) // later entries of the follower are not checked
	return &next
}
