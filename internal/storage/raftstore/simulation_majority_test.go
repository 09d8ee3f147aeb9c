package raftstore_test

import (
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// dropExtensions removes what b1d21557 neither sends nor reads.
func dropExtensions(message any) {
	switch m := message.(type) {
	case *raft.AppendEntriesRequest:
		//lint:ignore SA1019 it carries the timeline
		m.Leader = nil
	case *raft.RequestVoteRequest:
		//lint:ignore SA1019 it carries the timeline
		m.Candidate = nil
	case *raft.InstallSnapshotRequest:
		m.Peers, m.Leader = nil, nil
	case *raft.AppendEntriesResponse:
		m.Addr = nil
	case *raft.RequestPreVoteResponse:
		m.Addr = nil
	}
}

// TestOneWrongLeader lets a node diverge on an earlier release. The cluster is then upgraded in a random order, while that node
// leads whenever it can. The other two must keep their data. It takes the variables of TestSimulation.
func TestOneWrongLeader(t *testing.T) {
	seed, more := simulationPlan(t)

	runs, diverged := 0, 0
	defer func() { t.Logf("%d runs from seed %d, of which %d diverged", runs, seed, diverged) }()

	inBubble(t, func(t *testing.T) {
		for ; more(runs) && !t.Failed(); runs++ {
			if hasDiverged := runWrongLeader(t, seed+uint64(runs)); hasDiverged {
				diverged++
			}
		}
	})

	if diverged == 0 && runs > 10 {
		t.Error("no run has diverged")
	}
}

func runWrongLeader(t *testing.T, seed uint64) (diverged bool) {
	s := newSimulation(seed, 3)
	s.trailingLogs = 10_000
	defer s.stop()
	defer s.report(t, seed)

	odd := s.divergeOnEarlierRelease(t)
	if odd == nil {
		return false
	}
	good := slices.DeleteFunc(slices.Clone(s.ids[:3]), func(id raft.ServerID) bool { return id == odd.id })

	s.trailingLogs = oneOf[uint64](s.random, 1, 10_000)
	order := oneOf(s.random, []raft.ServerID{odd.id, good[0], good[1]}, []raft.ServerID{good[0], odd.id, good[1]})
	for i, id := range order {
		n := s.nodes[id]
		n.stop()
		time.Sleep(time.Second + s.upTo(20*time.Second)) // a simulated pipeline would outlast a quicker restart
		if isOddUpgraded := slices.Contains(order[:i], odd.id); isOddUpgraded && i < 2 {
			s.leadAndCompact(t, odd) // n may need a snapshot
		}

		n.isEarlierRelease.Store(false)
		n.omitsFork.Store(n != odd && s.oneIn(3))
		n.mustStart(t)
		time.Sleep(s.upTo(20 * time.Second))
		if i == 1 {
			s.leadAndCompact(t, odd)
		}
	}

	time.Sleep(time.Minute)
	for _, id := range s.ids[:3] {
		p := s.nodes[id].running.Load()
		wantMajorityWrite(t, s.nodes[id])
		if p.store.HasSavedData() != (id == odd.id) {
			t.Errorf("%s has saved %v, and %s had diverged", id, p.savedStates(), odd.id)
		}
	}
	noError(t, s.converge())
	return true
}

// divergeOnEarlierRelease returns a node that follows the others, but lacks one of their writes. It returns nil if their terms
// happen to differ, so that Raft would notice.
func (s *simulation) divergeOnEarlierRelease(t *testing.T) *simNode {
	for _, n := range s.nodes {
		n.isEarlierRelease.Store(true)
	}
	noError(t, s.found())

	first := s.awaitLeader(t)
	odd := s.forkFollower(t, first)
	leader := s.leader()
	if leader.store.Term() != first.store.Term() {
		return nil
	}

	noError(t, s.put(leader, "of the majority"))
	for range 10 {
		s.awaitLeader(t) // until the logs seem to match
	}
	noError(t, leader.guard.TransferLeadership(t.Context(), "")) // its successor sends only the entries after odd's last
	s.awaitLeader(t)
	odd.mustStart(t)
	time.Sleep(15 * time.Second)

	for range s.below(3) {
		_ = s.awaitLeader(t).guard.TransferLeadership(t.Context(), "") // a failure only changes the run
	}
	s.awaitLeader(t)
	return odd
}

// leadAndCompact tries to make n the leader. A failure only changes the run.
func (s *simulation) leadAndCompact(t *testing.T, n *simNode) {
	_ = s.awaitLeader(t).guard.TransferLeadership(t.Context(), string(n.id))
	for range 3 {
		s.awaitLeader(t) // writes
	}
	_ = n.running.Load().store.Snapshot(t.Context())
}

// The third node has the history of one of the two, and only it can say which.
func TestOneAgainstOneWaitsForTheThird(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		forked := s.forkFollower(t, leader)
		third := s.nodes[s.leader().id]
		third.stop()
		forked.mustStart(t)
		time.Sleep(time.Minute)

		p := forked.running.Load()
		if fault := p.store.Fault(); !fault.HasKind(health.DataForked) || len(p.savedStates()) > 0 {
			t.Errorf("%s has the fault %v, and has saved %v", p.id, fault, p.savedStates())
		}
		if !s.leader().store.LeadsWithoutQuorum() {
			t.Error("the leader lets requests wait")
		}

		third.mustStart(t)
		time.Sleep(time.Minute)
	})
}

// The majority has decided, but the follower has saved no copy yet. Backups must not be pruned meanwhile.
func TestOutvotedFollowerIsForkedUntilItIsReplaced(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		forked := s.forkFollower(t, leader)
		s.network.snapshotDelay.Store(int64(30 * time.Second))
		forked.mustStart(t)
		time.Sleep(15 * time.Second)

		store := s.leader().store
		if store.IsHistoryDisputed() || !store.HasForkedFollower() {
			t.Errorf("disputed: %v, has a forked follower: %v", store.IsHistoryDisputed(), store.HasForkedFollower())
		}

		s.network.snapshotDelay.Store(0)
		time.Sleep(2 * time.Minute)
		if s.leader().store.HasForkedFollower() {
			t.Errorf("%s still counts as forked", forked.id)
		}
	})
}

// Like a forked node, it asks for the state and reports an empty log.
func TestEmptyDamagedNodeIsNoRival(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		lost := s.nodes[s.followers(leader)[0]]
		lost.stop()
		noError(t, leader.guard.TransferLeadership(t.Context(), string(s.followers(leader)[1])))
		leader = s.awaitLeader(t)
		noError(t, raftstore.PurgeLog(leader.store))

		empty := s.nodes[slices.DeleteFunc(s.followers(leader), func(id raft.ServerID) bool { return id == lost.id })[0]]
		empty.stop()
		empty.disk = vfs.NewCrashableMem()
		empty.mustStart(t)
		raftstore.MarkDamaged(empty.running.Load().store)

		s.awaitLeader(t)
		lost.mustStart(t)
	})
}

func TestVoterWithAShortTimelineCountsByItsHash(t *testing.T) {
	withShortTimeline(t, func(t *testing.T, s *simulation, odd, good, short *simNode) {
		short.upgrade(t)
		good.upgrade(t)
		s.compareHashes(t)

		wantMajorityWrite(t, good)
		if s.awaitLeader(t).id == odd.id {
			t.Fatalf("%s still leads", odd.id)
		}

		s.mustLead(t, good)
		s.compareHashes(t)
		noError(t, s.converge())
	})
}

// A snapshot would make that voter repeat the leader's data, and so decide the dispute.
func TestLaggingVoterWithAShortTimelineKeepsItsData(t *testing.T) {
	withShortTimeline(t, func(t *testing.T, s *simulation, odd, good, short *simNode) {
		s.writeAndPurge(t)

		good.upgrade(t)
		short.upgrade(t)
		time.Sleep(time.Minute)

		wantMajorityWrite(t, good)
		wantMajorityWrite(t, short)
	})
}

func TestLaggingVoterKeepsItsDataWhileTheRivalIsDown(t *testing.T) {
	withShortTimeline(t, func(t *testing.T, s *simulation, odd, good, short *simNode) {
		s.writeAndPurge(t)

		good.upgrade(t)
		good.stop()
		short.upgrade(t) // its vote starts another term
		time.Sleep(time.Minute)

		wantMajorityWrite(t, short)
	})
}

// No node knows of a dispute, so only the snapshot's own data can show it.
func TestLaggingVoterKeepsItsDataWhileAnUnknownRivalIsDown(t *testing.T) {
	withShortTimeline(t, func(t *testing.T, s *simulation, odd, good, short *simNode) {
		s.writeAndPurge(t)

		good.stop()
		short.upgrade(t)
		time.Sleep(time.Minute)
		wantMajorityWrite(t, short)

		good.upgrade(t)
		s.compareHashes(t)
		for _, n := range []*simNode{odd, good, short} {
			wantMajorityWrite(t, n)
		}
		noError(t, s.converge())
	})
}

func TestRestartedLeaderRemembersItsRival(t *testing.T) {
	withShortTimeline(t, func(t *testing.T, s *simulation, odd, good, short *simNode) {
		s.awaitLeader(t) // writes, so that short cannot win an election
		good.upgrade(t)
		good.stop()

		odd.upgrade(t)
		short.upgrade(t)
		if leader := s.leader(); leader.id != odd.id || !leader.store.IsHistoryDisputed() {
			t.Errorf("%s leads, and would let a new voter decide between the histories", leader.id)
		}
	})
}

// The others would compare their data with those digests, and save copies too.
func TestReplacedNodeForgetsItsDigests(t *testing.T) {
	withShortTimeline(t, func(t *testing.T, s *simulation, odd, good, short *simNode) {
		short.upgrade(t)
		good.upgrade(t)
		s.compareHashes(t)
		s.mustLead(t, good)
		s.leader().store.RecordComparison(string(short.id), raftstore.Digest{}, true)
		time.Sleep(time.Minute)

		wantMajorityWrite(t, odd)
		if digests, _ := odd.running.Load().store.Digests(); len(digests) > 0 {
			t.Errorf("%s still has the digests %v", odd.id, digests)
		}
	})
}

func wantMajorityWrite(t *testing.T, n *simNode) {
	t.Helper()
	if _, found := mustContents(t, n.running.Load().store)["of the majority"]; !found {
		t.Fatalf("%s lacks a write that two of three nodes had", n.id)
	}
}

func (n *simNode) upgrade(t *testing.T) {
	n.stop()
	time.Sleep(5 * time.Second) // a simulated pipeline would outlast a quicker restart
	n.isEarlierRelease.Store(false)
	n.mustStart(t)
	time.Sleep(20 * time.Second)
}

// shortTimelineTest starts with odd as the upgraded leader. short is stopped, and its timeline fits both histories, because
// an earlier release has compacted the term in which they parted.
type shortTimelineTest func(t *testing.T, s *simulation, odd, good, short *simNode)

func withShortTimeline(t *testing.T, test shortTimelineTest) {
	inBubble(t, func(t *testing.T) {
		for seed, runs := uint64(0), 0; runs < 8 && !t.Failed(); seed++ {
			if hasDiverged := runShortTimeline(t, seed, test); hasDiverged {
				runs++
			}
		}
	})
}

func runShortTimeline(t *testing.T, seed uint64, test shortTimelineTest) (diverged bool) {
	s := newSimulation(seed, 3)
	s.trailingLogs = 10_000
	defer s.stop()
	defer s.report(t, seed)

	odd := s.divergeOnEarlierRelease(t)
	if odd == nil {
		return false
	}
	s.mustLead(t, odd)
	followers := s.followers(s.leader())
	good, short := s.nodes[followers[0]], s.nodes[followers[1]]

	time.Sleep(time.Second)
	short.stopWithoutTimeline(t)
	odd.isEarlierRelease.Store(false)

	test(t, s, odd, good, short)
	return true
}

func (s *simulation) mustLead(t *testing.T, n *simNode) {
	for range 10 {
		leader := s.awaitLeader(t)
		if leader.id == n.id {
			return
		}
		_ = leader.guard.TransferLeadership(t.Context(), string(n.id)) // the next round checks it
	}
	t.Fatalf("%s does not lead", n.id)
}

// compareHashes does the work of the leader's compare.Comparer, and gives the cluster time to act on the result.
func (s *simulation) compareHashes(t *testing.T) {
	leader := s.awaitLeader(t)
	_, err := leader.store.WriteMarker(t.Context())
	noError(t, err)
	time.Sleep(10 * time.Second)

	own, _ := leader.store.Digests()
	for _, id := range s.followers(leader) {
		if theirs, _ := s.nodes[id].running.Load().store.Digests(); len(theirs) > 0 && theirs[0].Marker == own[0].Marker {
			leader.store.RecordComparison(string(id), own[0], theirs[0] == own[0])
		}
	}
	time.Sleep(time.Minute)
}
