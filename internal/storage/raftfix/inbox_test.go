package raftfix

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestHeartbeatsUseTheMainLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		a := leader{"a", 1, []uint64{1, 1}}
		n.mustAccept(a.append(0, 1, 0), nil)

		disk := make(chan struct{})
		n.log.before = func(operation string) error {
			if operation == "store" {
				<-disk
			}
			return nil
		}
		n.post(a.append(1, 2, 0), nil)

		if !n.accepts(a.heartbeat(), nil) {
			t.Error("a follower with a slow disk rejects its leader's heartbeat")
		}

		later := n.post(leader{id: "b", term: 2}.heartbeat(), nil)
		if len(later) > 0 || n.CurrentTerm() != 1 {
			t.Errorf("a heartbeat changed the term to %d while the main loop was busy", n.CurrentTerm())
		}

		close(disk)
		<-later
		if n.CurrentTerm() != 2 {
			t.Errorf("the term is %d after the heartbeat, want 2", n.CurrentTerm())
		}
	})
}

func TestFollowerCommitsOnlyVerifiedEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.mustAccept(leader{"a", 1, []uint64{1, 1, 1}}.append(0, 3, 1), nil)

		b := leader{"b", 2, []uint64{1, 1, 2}}
		n.mustAccept(b.append(2, 2, 3), nil)
		n.wantApplied("2@1")

		n.mustAccept(b.append(2, 3, 3), nil)
		n.wantApplied("2@1 3@2")
	})
}

func TestEntriesThatOverlapTheSnapshot(t *testing.T) {
	a := leader{"a", 2, []uint64{1, 1, 1, 2, 2, 2}}

	for name, late := range map[string]*raft.AppendEntriesRequest{
		"from the first entry, within the snapshot": a.append(0, 2, 2),
		"from the first entry, beyond the snapshot": a.append(0, 5, 2),
		"within the snapshot":                       a.append(1, 3, 2),
		"across its end":                            a.append(2, 5, 2),
		"from its end":                              a.append(4, 5, 2),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(t)
				n.mustAccept(a.snapshot(4))

				n.mustAccept(late, nil)
				n.mustAccept(a.append(4, 6, 6), nil)
				n.mustAccept(late, nil)
				n.wantApplied("2@1 3@1 4@2 5@2 6@2")
			})
		})
	}
}

// After a quorum recovery, a node's snapshot may have entries that the leader lacks. Only the leader's snapshot can cure that.
func TestAnotherHistoryIsNotTakenForAnOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.mustAccept(leader{"a", 1, []uint64{1, 1, 1, 1}}.snapshot(4))

		b := leader{"b", 2, []uint64{1, 1, 2, 2, 2}}
		for _, req := range []*raft.AppendEntriesRequest{b.append(4, 5, 5), b.append(2, 5, 5), b.append(2, 3, 5), b.append(0, 5, 5), b.append(0, 2, 5)} {
			if n.accepts(req, nil) {
				t.Errorf("accepted the entries %d to %d", req.PrevLogEntry+1, lastIndex(req))
			}
		}

		n.mustAccept(b.snapshot(2))
		n.mustAccept(b.append(2, 5, 5), nil)
		n.wantApplied("2@1 3@2 4@2 5@2")
	})
}

// A node gets a transfer, but another wins that term. The first may start its next election at any moment.
func TestCandidateRenewsNoLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.mustAccept(leader{"a", 1, []uint64{1, 1}}.append(0, 2, 0), nil)
		n.mustAccept(&raft.TimeoutNowRequest{RPCHeader: header("a")}, nil)

		entries := leader{"b", 2, []uint64{1, 1, 2}}.append(2, 3, 0)
		if n.accepts(entries, nil) {
			t.Errorf("acknowledged entries as a %s", n.State())
		}

		time.Sleep(2 * time.Hour) // the transfer expires
		n.mustAccept(entries, nil)
	})
}
