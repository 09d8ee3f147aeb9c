package raftfix

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/observe/health"
)

// Report is what a follower tells its leader about its disk. It travels as JSON in the Addr field of a response, which Raft
// never reads. The response to a heartbeat has only Unwritable.
type Report struct {
	NeedsState bool   `json:"needs_state,omitempty"` // its own is damaged, or from another history
	Full       string `json:"full,omitempty"`        // says which disk has no room

	Unwritable *health.Fault `json:"unwritable,omitempty"`
	Fork       []byte        `json:"fork,omitempty"` // its timeline, if that contradicts the leader's; c61b628d omits it

	// IsForkHidden means that Fork matches the leader's timeline after all. The leader's snapshot has contradicted its data.
	IsForkHidden bool `json:"fork_hidden,omitempty"`

	// SameHistory means that its timeline matches the one in the request, and reaches back as far. c61b628d omits it.
	SameHistory bool `json:"same_history,omitempty"`
}

// usualReport saves encoding and decoding nearly every report. Never modify it.
var usualReport = []byte(`{"same_history":true}`)

// follower is what this node knows about another, while it leads term.
type follower struct {
	term    uint64
	matched uint64 // it has accepted this node's log up to here
	report  Report
	heard   time.Time // when it last responded

	isForked       bool // its timeline contradicts this node's
	hasSameHistory bool // it has confirmed this node's whole timeline; a pipeline sends only the end
	hash           hashResult

	repairAt    time.Time // no state is sent before this
	repairPause time.Duration
}

func (r Report) addTo(resp *raft.AppendEntriesResponse) {
	switch {
	case r.NeedsState || r.Full != "" || r.Unwritable != nil:
		resp.Addr, _ = json.Marshal(r) // cannot fail
	case r.SameHistory:
		resp.Addr = usualReport
	}
}

func reportIn(resp *raft.AppendEntriesResponse) Report {
	if bytes.Equal(resp.Addr, usualReport) {
		return Report{SameHistory: true}
	}
	if isJSON := bytes.HasPrefix(resp.Addr, []byte("{")); !isJSON {
		return Report{}
	}

	var r Report
	_ = json.Unmarshal(resp.Addr, &r) // members send valid JSON
	return r
}

// recordResponse records how far a follower has come, and what it reports.
func (t *transport) recordResponse(id raft.ServerID, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) {
	if resp.Term > req.Term { // it no longer follows this node, and has compared nothing
		return
	}

	t.updateFollower(id, req.Term, func(f *follower) {
		f.report = reportIn(resp)
		f.isForked = f.report.NeedsState && len(resp.ID) == 0 // unlike Raft, inbox.rejectFork sets no ID
		f.heard = time.Now()

		if _, isRival := f.rivalHistory(); isRival {
			t.inbox.rivals.add(id, rival{IsHidden: f.report.IsForkHidden, seenAt: t.inbox.raft.LastIndex()})
		} else {
			t.inbox.rivals.recordMatchingTimeline(id)
		}

		if resp.Success {
			f.matched = lastIndex(req)
		}
		if !f.report.NeedsState {
			f.repairPause = 0
		}
	})
}

func (t *transport) recordHeartbeat(id raft.ServerID, term uint64, resp *raft.AppendEntriesResponse) {
	if resp.Term > term { // it no longer follows this node
		return
	}

	t.updateFollower(id, term, func(f *follower) {
		f.report.Unwritable = reportIn(resp).Unwritable
		f.heard = time.Now()
	})
}

func (t *transport) updateFollower(id raft.ServerID, term uint64, update func(*follower)) {
	t.mu.Lock()
	defer t.mu.Unlock()

	f := t.followers[id]
	if f.term > term { // a late response
		return
	}
	if f.term < term {
		f = follower{term: term}
	}
	update(&f)
	t.followers[id] = f
}

func (t *transport) follower(id raft.ServerID, term uint64) follower {
	t.mu.Lock()
	defer t.mu.Unlock()

	if f := t.followers[id]; f.term == term {
		return f
	}
	return follower{}
}

// LastReport returns what a follower has reported in the current term, and when it last responded. Both may be zero.
func (n *Node) LastReport(id raft.ServerID) (Report, time.Time) {
	f := n.transport.follower(id, n.CurrentTerm())
	return f.report, f.heard
}

// HasForked reports whether a follower has rejected this leader's history.
func (n *Node) HasForked(id raft.ServerID) bool {
	return n.transport.follower(id, n.CurrentTerm()).isForked
}
