package raftfix

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
)

// ErrMinority means that a node keeps its data, because its leader's quorum may be a minority of reverted nodes.
var ErrMinority = errors.New(
	"the follower refuses different data from a leader with fewer voters, probably because a volume was reverted; " +
		"see docs/operations/backup.md#if-nodes-refuse-the-leader")

// leadership tells the leaders of two histories apart, if they have different numbers of voters.
type leadership struct{ term, voters uint64 }

// history keeps this node's timeline in step with its log and snapshots, and compares it with the leader's (ADR 46).
type history struct {
	raft   *raft.Raft
	state  State
	logger hclog.Logger

	mu           sync.Mutex
	timeline     timeline   // committed covers only the snapshot and the state that came with it
	provenCommit uint64     // at the start, the log showed that the entries up to here are committed
	incoming     *timeline  // of the snapshot that is being installed
	forkedTerm   uint64     // the leader of this term has another history
	hiddenTerm   uint64     // the same, but only its snapshot has shown that
	refused      leadership // the last one that got ErrMinority
}

// readTimeline returns the timeline of the snapshot and the log.
func readTimeline(log Log, snapshots raft.SnapshotStore) (timeline, error) {
	snapshot, err := latestMeta(snapshots)
	if err != nil {
		return timeline{}, err
	}
	first, last, err := bounds(log)
	if err != nil {
		return timeline{}, err
	}

	t := snapshotTimeline(snapshot.Peers, position{snapshot.Index, snapshot.Term})

	// An earlier release recorded no timeline, but the log may still have the start of the snapshot's term.
	if len(snapshot.Peers) == 0 && first > 0 && first <= snapshot.Index {
		earlier, err := timeline{last: first - 1}.readUpTo(log, snapshot.Index)
		if err == nil { // the node can start without these entries
			t = earlier
		}
	}

	t.committed = t.last
	return t.readUpTo(log, last)
}

// readUpTo adds the log's entries up to last. It reads only a few of each term.
func (t timeline) readUpTo(log Log, last uint64) (timeline, error) {
	for t.last < last {
		var entry raft.Log
		if err := log.GetLog(t.last+1, &entry); err != nil {
			return timeline{}, fmt.Errorf("read log entry %d: %w", t.last+1, err)
		}
		t = t.with(&entry)

		// Terms never decrease, so a binary search counts the following entries of the same term.
		var err error
		sameTerm := sort.Search(int(last-entry.Index), func(i int) bool {
			term, readErr := termAt(log, entry.Index+1+uint64(i))
			err = cmp.Or(err, readErr)
			return term != entry.Term
		})
		if err != nil {
			return timeline{}, err
		}
		t.last += uint64(sameTerm)
	}
	return t, nil
}

// provenCommit returns the index of the second-last membership change in a range of the log, or 0. It is committed,
// because a leader waits for that before it appends the next. A crash thus never makes a node forget that its cluster grew.
func provenCommit(log Log, after, last uint64) (uint64, error) {
	changes := 0
	for index := last; index > after; index-- {
		var entry raft.Log
		if err := log.GetLog(index, &entry); err != nil {
			return 0, fmt.Errorf("read log entry %d: %w", index, err)
		}

		if entry.Type == raft.LogConfiguration {
			changes++
		}
		if changes == 2 {
			return index, nil
		}
	}
	return 0, nil
}

// snapshotTimeline decodes the timeline of a snapshot that ends at p. An earlier release records none.
func snapshotTimeline(encoded []byte, p position) timeline {
	t := decodeTimeline(encoded)
	if e, ok := t.at(p.index); !ok || e.term != p.term {
		return startingAt(p)
	}
	return t
}

// RecoveredSnapshot describes a snapshot that includes the whole log, for a quorum recovery.
func RecoveredSnapshot(log Log, snapshots raft.SnapshotStore) (raft.SnapshotMeta, error) {
	t, err := readTimeline(log, snapshots)
	if err != nil {
		return raft.SnapshotMeta{}, err
	}
	return raft.SnapshotMeta{Version: raft.SnapshotVersionMax, Index: t.last, Term: t.newest().term, Peers: t.encode()}, nil
}

func (h *history) current() timeline {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.currentLocked()
}

// forElection returns the timeline that voters compare. After a quorum recovery it is empty, so that only Raft's rule applies:
// a survivor then counts its whole log as committed.
func (h *history) forElection() timeline {
	t := h.current()
	if predatesRecovery(t.newest().term, h.raft.CurrentTerm()) {
		return timeline{}
	}
	return t
}

func (h *history) withVoters(t timeline) timeline {
	t.voters = uint64(len(votersOf(h.raft)))
	return t
}

func (h *history) currentLocked() timeline {
	t := h.timeline
	if h.incoming == nil { // otherwise the state may be that of either timeline
		t.committed = min(t.last, max(t.committed, h.provenCommit, h.state.Applied(), h.raft.CommitIndex()))
	}
	return t
}

func (h *history) recordStored(entries []*raft.Log) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.timeline = h.timeline.with(entries...)
}

// recordDeleted shortens the timeline after the log has lost a range. It ignores the entries that a snapshot includes.
func (h *history) recordDeleted(from, to uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if to > h.timeline.committed {
		h.timeline = h.timeline.upTo(max(from-1, h.timeline.committed))
		h.provenCommit = min(h.provenCommit, h.timeline.last)
	}
}

// beginSnapshot returns the timeline to store with a snapshot that ends at index.
func (h *history) beginSnapshot(index uint64) timeline {
	h.mu.Lock()
	defer h.mu.Unlock()

	if h.incoming != nil {
		return *h.incoming
	}
	h.timeline.committed = max(h.timeline.committed, index)
	return h.timeline.upTo(h.timeline.committed)
}

// setIncoming sets the timeline of the snapshot that is being installed. Call it with nil afterwards.
func (h *history) setIncoming(t *timeline) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.incoming = t
}

// adoptIncoming switches to the timeline of the snapshot that the state now has.
func (h *history) adoptIncoming() {
	h.mu.Lock()
	defer h.mu.Unlock()

	if h.incoming != nil {
		h.timeline = *h.incoming
		h.provenCommit = 0
		h.forkedTerm, h.hiddenTerm = 0, 0
	}
}

// checkLeader compares this node with the timeline of the leader of term, and with other parts of it. It remembers the result,
// because a heartbeat shows too little. After an error, Raft must not see the request.
func (h *history) checkLeader(term uint64, leader timeline, parts ...timeline) (forked bool, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()

	sender := leadership{term, leader.voters}
	if sender == h.refused {
		return false, ErrMinority
	}

	own := h.currentLocked()
	if term < h.raft.CurrentTerm() { // read second: a leader has only what was committed up to its term
		return false, nil
	}

	contradicts := func(theirs timeline) bool {
		if theirs.newest().term == term { // the request may be late, but all later entries are in this epoch
			theirs.last = math.MaxUint64
		}
		theirs.committed = theirs.last
		return own.forksFrom(theirs)
	}
	if !contradicts(leader) && !slices.ContainsFunc(parts, contradicts) {
		return h.forkedTerm == term, nil
	}

	if h.withVoters(own).outnumbers(leader.voters, term) {
		h.logger.Error("not following the leader", "term", term, "error", ErrMinority)
		h.refused = sender
		return false, ErrMinority
	}

	h.forkedTerm = max(h.forkedTerm, term)
	return h.forkedTerm == term, nil
}

// recordHiddenFork records that the leader of term has another history, although the timelines match.
func (h *history) recordHiddenFork(term uint64) {
	h.logger.Error("the leader's snapshot is from another history than this node's data; run 'vault operator doctor'")

	h.mu.Lock()
	defer h.mu.Unlock()
	h.forkedTerm = max(h.forkedTerm, term)
	h.hiddenTerm = max(h.hiddenTerm, term)
}

func (h *history) hasHiddenFork(term uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hiddenTerm == term
}

// Forked reports whether this node's data is from another history than its leader's. That leader replaces it, unless most
// voters may have the same.
func (n *Node) Forked() bool {
	h := n.transport.inbox.history
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.forkedTerm != 0 && h.forkedTerm >= n.CurrentTerm()
}

// IsForkHidden reports whether this node is Forked, although its timeline matches its leader's.
func (n *Node) IsForkHidden() bool {
	return n.Forked() && n.transport.inbox.history.hasHiddenFork(n.CurrentTerm())
}

// Refusal returns why this node has no leader, if it has refused the latest one.
func (n *Node) Refusal() error {
	h := n.transport.inbox.history
	h.mu.Lock()
	defer h.mu.Unlock()

	if h.refused.term == 0 || h.refused.term < n.CurrentTerm() {
		return nil
	}
	if leader, _ := n.LeaderWithID(); leader != "" {
		return nil
	}
	return ErrMinority
}

// Epoch returns the epoch of this node's last entry.
func (n *Node) Epoch() storage.Epoch {
	e := n.transport.inbox.history.current().newest()
	return storage.Epoch{Term: e.term, Began: e.began}
}

// Follows reports whether this node's state is known to be a prefix of the history of the leader with that epoch.
// The zero epoch stands for the leader that this node has last heard from.
func (n *Node) Follows(leader storage.Epoch) bool {
	own := n.transport.inbox.history.current().newest()
	if leader.Term != 0 && own.differsFrom(epoch{term: leader.Term, began: leader.Began}) {
		return false
	}
	return own.term == n.CurrentTerm() && !n.Forked()
}

// snapshotStore stores a timeline with each snapshot.
type snapshotStore struct {
	Snapshots
	history *history
}

func (s snapshotStore) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64,
	t raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.Snapshots.Create(version, index, term, members, membersIndex, t)
	if err != nil {
		return nil, err
	}

	s.SetPeers(sink, s.history.beginSnapshot(index).encode())
	return sink, nil
}
