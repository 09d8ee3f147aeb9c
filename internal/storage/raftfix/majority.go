package raftfix

import (
	"errors"
	"slices"

	"github.com/hashicorp/raft"
)

// An election does not show that most voters have the winner's history: earlier releases vote without comparing timelines, and
// between two histories a clock decides. So a leader counts the histories before it replaces one (ADR 46).

var errUndecided = errors.New("raftfix: a node may have the majority's history instead of this leader's, so it keeps its data " +
	"until more voters have been compared; see docs/operations/data-mismatch.md")

// census is what a leader knows about its voters' histories.
type census struct {
	voters  int
	rivals  int // the most that may share one other history
	unknown int // neither their timelines nor their hashes have shown whose history they have
}

func (c census) isOutvoted() bool    { return 2*c.rivals > c.voters }
func (c census) mayBeOutvoted() bool { return 2*(c.rivals+c.unknown) > c.voters }

func (t *transport) takeCensus(term uint64) (c census) {
	var forks []timeline
	differing := 0
	trustsTimelines := t.trustsTimelines()
	for _, id := range votersOf(t.inbox.raft) {
		c.voters++
		f := t.follower(id, term)
		fork, isRival := f.rivalHistory()

		switch {
		case isRival:
			forks = append(forks, fork)
		case id == t.id || f.supportsLeader(trustsTimelines):
			continue
		case f.hash == hashDiffers:
			differing++
		default:
			c.unknown++
		}
	}

	if len(forks) == 0 { // a rival may still appear
		c.unknown += differing
	}
	for _, fork := range forks {
		sharing := slices.DeleteFunc(slices.Clone(forks), fork.forksFrom)
		c.rivals = max(c.rivals, len(sharing)+differing)
	}
	return c
}

// hashResult is the outcome of comparing a follower's data with its leader's (ADR 45).
type hashResult int

const (
	hashUnknown hashResult = iota
	hashEqual
	hashDiffers
)

// RecordComparison records whether a member's data equals this node's at index. A leader's census uses it if the timelines prove
// nothing, and a follower learns from it that a rival was repaired.
func (n *Node) RecordComparison(id raft.ServerID, index uint64, isEqual bool) {
	result := hashDiffers
	if isEqual {
		result = hashEqual
		n.transport.inbox.rivals.recordEqual(id, index)
	}
	n.transport.updateFollower(id, n.CurrentTerm(), func(f *follower) { f.hash = result })
}

// rivalHistory returns the follower's timeline, if it contradicts the leader's. With a quorum recovery, the owner has overruled it.
// That of c61b628d is empty, so it matches any other rival's.
func (f follower) rivalHistory() (fork timeline, isRival bool) {
	if f.report.Fork == nil {
		return timeline{}, f.isForked
	}

	fork = decodeTimeline(f.report.Fork)
	return fork, !predatesRecovery(fork.newest().term, f.term)
}

// supportsLeader reports whether the follower is known to have the leader's history, or one that a quorum recovery has overruled.
func (f follower) supportsLeader(trustsTimelines bool) bool {
	if _, isRival := f.rivalHistory(); isRival {
		return false
	}
	if trustsTimelines && f.hasSameHistory {
		return true
	}
	return f.hash == hashEqual || f.isForked
}

// trustsTimelines is false while a rival's timeline matches this node's. Another voter's then cannot show whose history it has.
func (t *transport) trustsTimelines() bool {
	return !slices.ContainsFunc(votersOf(t.inbox.raft), t.inbox.rivals.hasHidden)
}

// mustSpare reports whether a follower may have a rival's history, and that may be the majority's. While no rival is known,
// every follower may catch up, or no cluster of an earlier release could be upgraded.
func (t *transport) mustSpare(id raft.ServerID, term uint64) bool {
	f := t.follower(id, term)
	if f.supportsLeader(t.trustsTimelines()) {
		return false
	}

	_, isRival := f.rivalHistory()
	isDisputed := isRival || t.hasRivalVoter()
	return isDisputed && t.takeCensus(term).mayBeOutvoted()
}

func (t *transport) hasRivalVoter() bool {
	return slices.ContainsFunc(votersOf(t.inbox.raft), t.inbox.rivals.has)
}

// checkReplaceable returns errUndecided if a snapshot could overwrite the majority's history. Raft may send one before any entries,
// and the follower may have changed since its last report. So the follower first compares the timelines.
// If that follower has another history, and may be replaced, it marks the snapshot with forkCounted.
func (t *transport) checkReplaceable(id raft.ServerID, addr raft.ServerAddress, snapshot *raft.InstallSnapshotRequest) error {
	req := &raft.AppendEntriesRequest{
		RPCHeader:    snapshot.RPCHeader,
		Term:         snapshot.Term,
		PrevLogEntry: snapshot.LastLogIndex,
		PrevLogTerm:  snapshot.LastLogTerm,
	}
	*leaderField(req) = snapshot.Peers
	if err := t.sendEntries(id, addr, req, new(raft.AppendEntriesResponse)); err != nil {
		return err
	}

	if t.mustSpare(id, snapshot.Term) {
		return errUndecided
	}

	if t.follower(id, snapshot.Term).isForked {
		*censusField(snapshot) = []byte(forkCounted)
	}
	return nil
}

// forkCounted marks a snapshot whose sender knows that the follower has another history, and has decided to replace it.
const forkCounted = "\x00\x02"

// censusField returns the field that carries forkCounted.
func censusField(req *raft.InstallSnapshotRequest) *[]byte { return &req.Leader }

// Outvoted reports whether most voters share another history than this leader's. It must then let them elect one of their own.
func (n *Node) Outvoted() bool { return n.transport.takeCensus(n.CurrentTerm()).isOutvoted() }

// Undecided reports whether a voter last showed another history than this leader's, which most voters may share.
func (n *Node) Undecided() bool {
	return n.transport.hasRivalVoter() && n.transport.takeCensus(n.CurrentTerm()).mayBeOutvoted()
}

// RecordRival records a member's own word that it has another history. A matching timeline clears that, unless it is hidden.
func (n *Node) RecordRival(id raft.ServerID, isHidden bool) {
	n.transport.updateFollower(id, n.CurrentTerm(), func(f *follower) { // it may have restarted on another volume
		f.hasSameHistory = false
		if f.hash == hashEqual {
			f.hash = hashUnknown
		}
	})

	if rivals := n.transport.inbox.rivals; isHidden || !rivals.has(id) {
		rivals.add(id, rival{IsHidden: isHidden, seenAt: n.LastIndex()})
	}
}

// IsUndecidedRival reports whether this node leads, and id last showed another history, which most voters may share.
// That node may have forgotten it, or be down.
func (n *Node) IsUndecidedRival(id raft.ServerID) bool {
	return n.transport.inbox.rivals.has(id) && n.State() == raft.Leader && n.Undecided()
}
