package raftstore_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// These tests arrange their own events on the simulation's nodes. Like it, they must not run beside other tests.

// scenario runs f on a cluster of the voters a, b and c without random faults. Then it checks the progress and the data of all members.
func scenario(t *testing.T, f func(t *testing.T, s *simulation, leader *simProcess)) {
	inBubble(t, func(t *testing.T) {
		s := newSimulation(0, 3)
		defer s.stop()
		if err := s.found(); err != nil {
			t.Fatal(err)
		}

		f(t, s, s.awaitLeader(t))

		if err := s.converge(); err != nil {
			t.Error(err)
		}
		if err := s.history.report(0); err != nil {
			t.Error(err)
		}
	})
}

// awaitLeader returns a leader whose last write has reached all nodes that run.
func (s *simulation) awaitLeader(t *testing.T) *simProcess {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	leader, err := s.writeToLeader(ctx)
	if err != nil {
		t.Fatal(err)
	}

	time.Sleep(time.Second)
	return leader
}

// followers returns the voters other than leader.
func (s *simulation) followers(leader *simProcess) (ids []raft.ServerID) {
	for _, server := range leader.store.Servers() {
		if server.Voter && !server.Leader {
			ids = append(ids, raft.ServerID(server.ID))
		}
	}
	return ids
}

func TestTransferDuringReads(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		for range 10 {
			_ = leader.guard.TransferLeadership(t.Context(), "nobody") // fails, so every read now writes a barrier

			var done atomic.Bool
			var readers sync.WaitGroup
			for range 4 {
				readers.Go(func() {
					for !done.Load() {
						_ = leader.guard.VerifyLeader(t.Context()) // fails during the transfer
						time.Sleep(2 * ms)
					}
				})
			}

			time.Sleep(s.upTo(100 * ms))
			term, successor := leader.store.Term(), s.followers(leader)[0]
			err := leader.guard.TransferLeadership(t.Context(), string(successor))
			done.Store(true)
			readers.Wait()

			leader = s.awaitLeader(t)
			if err != nil || leader.id != successor || leader.store.Term() != term+1 {
				t.Fatalf("after a transfer to %s in term %d, %s leads term %d: %v", successor, term, leader.id, leader.store.Term(), err)
			}
		}
	})
}

// Two leaders in turn are cut off while they remove a node. Only the second can win, and it needs the vote of the one that removed it.
func TestElectionAfterTwoUncommittedRemovals(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, first *simProcess) {
		followers := s.followers(first)
		second := s.nodes[followers[0]].running.Load()

		defer s.removeInIsolation(t, first, second.id)()

		if leader := s.awaitLeader(t); leader != second {
			if err := leader.guard.TransferLeadership(t.Context(), string(second.id)); err != nil {
				t.Fatal(err)
			}
			s.awaitLeader(t)
		}

		defer s.removeInIsolation(t, second, followers[1])()
		s.nodes[followers[1]].stop()
	})
}

// removeInIsolation cuts a leader off, and lets it append a removal that cannot commit.
func (s *simulation) removeInIsolation(t *testing.T, leader *simProcess, id raft.ServerID) (reconnect func()) {
	t.Helper()
	reconnect = s.network.disturb(&disturbance{links: s.linksOf(s.nodes[leader.id]), kind: refused, percent: 100})

	err := leader.store.RemoveServer(t.Context(), string(id))
	if members := leader.store.Servers(); err == nil || len(members) != 2 {
		t.Fatalf("%s has the members %v after it removed %s: %v", leader.id, members, id, err)
	}
	return reconnect
}

// A voter is down while another is replaced, and returns when the leader is lost. It has never heard of the only node that can win.
func TestElectionOfAVoterThatJoinedMeanwhile(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		followers := s.followers(leader)
		absent, replaced := s.nodes[followers[0]], s.nodes[followers[1]]

		absent.stop()
		if err := leader.store.AddVoter(t.Context(), "d", "d"); err != nil {
			t.Fatal(err)
		}
		if err := leader.store.RemoveServer(t.Context(), string(replaced.id)); err != nil {
			t.Fatal(err)
		}
		replaced.stop()

		s.nodes[leader.id].stop()
		absent.mustStart(t)
		s.awaitLeader(t)

		s.nodes[leader.id].mustStart(t)
	})
}

// The leader of four voters is lost while it removes the only one that it can reach. The other two need that node's vote.
func TestElectionAfterALostRemoval(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		followers := s.followers(leader)
		if err := leader.store.AddVoter(t.Context(), "d", "d"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)

		links := []simLink{{leader.id, followers[0]}, {leader.id, followers[1]}}
		reconnect := s.network.disturb(&disturbance{links: links, kind: refused, percent: 100})
		if err := leader.store.RemoveServer(t.Context(), "d"); err == nil {
			t.Fatal("the removal committed")
		}

		s.nodes[leader.id].stop()
		reconnect()
		s.awaitLeader(t)

		s.nodes[leader.id].mustStart(t)
	})
}

// After a restart, the leader knows of no commit. It must still send a new voter the member lists from before it joined.
func TestNewVoterGetsEarlierMemberLists(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		followers := s.followers(leader)
		s.nodes["d"].stop()
		if err := leader.store.AddVoter(t.Context(), "d", "d"); err != nil {
			t.Fatal(err)
		}

		for _, n := range s.nodes {
			n.stop()
		}
		for _, id := range []raft.ServerID{leader.id, followers[0], "d"} {
			s.nodes[id].mustStart(t)
		}
		s.awaitLeader(t)

		s.nodes[followers[1]].mustStart(t)
	})
}

func TestRemovedNodeLearnsOfItsRemoval(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		removed := s.nodes[s.followers(leader)[0]].running.Load()
		if err := leader.store.RemoveServer(t.Context(), string(removed.id)); err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Second)
		if members := removed.store.Servers(); len(members) != 2 {
			t.Errorf("%s still has the members %v", removed.id, members)
		}
	})
}

// A lost node returns with the newest log, while the first survivor still waits for the second.
func TestRecoveryElectsNoLostNode(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, lost *simProcess) {
		survivors := s.followers(lost)
		s.nodes[survivors[0]].stop()
		s.awaitLeader(t) // writes
		s.nodes[survivors[1]].stop()

		peers := fmt.Sprintf(`[{"id": %q, "address": "x:1"}, {"id": %q, "address": "y:1"}]`, survivors[0], survivors[1])
		s.nodes[survivors[0]].recover(t, peers)
		time.Sleep(time.Minute)
		if leader := s.leader(); leader != nil {
			t.Fatalf("%s leads", leader.id)
		}

		s.nodes[survivors[1]].recover(t, peers)
	})
}

// A recovery empties the logs. The diverged node wins, and the others need a snapshot that it will not send.
func TestDivergedLeaderThatCannotCommitGivesWay(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, diverged *simProcess) {
		followers := s.followers(diverged)
		s.nodes[followers[0]].stop()
		s.awaitLeader(t) // writes
		s.nodes[followers[1]].stop()
		if err := s.put(diverged, "uncommitted"); err == nil {
			t.Fatal("a write committed without a quorum")
		}

		if err := diverged.store.SetVerdict(raftstore.Verdict{Diverged: true, SuspectSince: 1}); err != nil {
			t.Fatal(err)
		}
		s.nodes[diverged.id].stop()

		const peers = `[{"id": "a", "address": "a:1"}, {"id": "b", "address": "b:1"}, {"id": "c", "address": "c:1"}]`
		s.nodes[diverged.id].recover(t, peers)
		s.nodes[followers[0]].recover(t, peers)
		for s.leader() == nil {
			time.Sleep(100 * ms)
		}

		s.nodes[followers[1]].recover(t, peers)
		if leader := s.awaitLeader(t); leader.id != followers[1] {
			t.Errorf("%s leads, want %s", leader.id, followers[1])
		}
	})
}

// A voter misses the last term, and survives with a nonvoter that has entries of that term.
func TestRecoveryUsesNoTermTwice(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		if err := leader.store.AddNonvoter(t.Context(), "d", "d"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)

		followers := s.followers(leader)
		survivor := followers[0]
		s.nodes[survivor].stop()
		if err := leader.guard.TransferLeadership(t.Context(), string(followers[1])); err != nil {
			t.Fatal(err)
		}
		for range 5 {
			s.awaitLeader(t) // writes
		}

		for _, n := range s.nodes {
			n.stop()
		}
		s.history = newHistory() // a recovery may lose writes

		peers := fmt.Sprintf(`[{"id": %q, "address": "x:1"}, {"id": "d", "address": "d:1", "non_voter": true}]`, survivor)
		s.nodes[survivor].recover(t, peers)
		s.nodes["d"].recover(t, peers)
		for range 10 {
			s.awaitLeader(t)
		}
	})
}

// recover starts a node with a peers.json.
func (n *simNode) recover(t *testing.T, peers string) {
	t.Helper()
	file, err := n.disk.Create("/node/peers.json", vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	if _, err := file.Write([]byte(peers)); err != nil {
		t.Fatal(err)
	}
	n.mustStart(t)
}

func (n *simNode) mustStart(t *testing.T) {
	t.Helper()
	if err := n.start(); err != nil {
		t.Fatal(err)
	}
}
