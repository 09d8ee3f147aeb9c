package raftstore_test

import (
	"errors"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

func wantUnwritable(t *testing.T, p *simProcess, kind health.Kind) {
	t.Helper()
	if fault := p.store.Fault(); !fault.HasKind(kind) || p.store.CanWrite() || p.store.Leads() {
		t.Fatalf("%s has the fault %v, want it unwritable with %s", p.id, fault, kind)
	}
}

// Only the log fails here, so a probe must not clear the fault either.
func TestFaultLastsUntilAWriteSucceeds(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		n := s.nodes[s.followers(leader)[0]]
		p := n.running.Load()
		n.failing.Store(true)
		s.awaitLeader(t) // writes

		for range 60 {
			p.store.Probe(t.Context(), time.Now())
			wantUnwritable(t, p, health.DiskFailing)
			time.Sleep(time.Second)
		}

		n.failing.Store(false)
		time.Sleep(15 * time.Second) // the leader's longest pause
		noError(t, p.store.Fault().Err())
	})
}

func TestOnlyAProbeWritesToAnIdleDisk(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		time.Sleep(10 * time.Second) // for the last flush
		for _, n := range s.nodes {
			n.readOnly.Store(true)
		}
		time.Sleep(time.Minute)

		for _, n := range s.nodes {
			p := n.running.Load()
			noError(t, p.store.Fault().Err())

			p.store.Probe(t.Context(), time.Now())
			wantUnwritable(t, p, health.DiskReadOnly)
			n.readOnly.Store(false)
		}
	})
}

func TestUnwritableNodeKnowsItsLeader(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, old *simProcess) {
		s.nodes[old.id].frozen.Store(true)
		defer s.nodes[old.id].frozen.Store(false)
		if err := s.put(old, "stuck"); err == nil {
			t.Fatal("a write has succeeded")
		}

		time.Sleep(10 * time.Second)
		wantUnwritable(t, old, health.DiskStalled)
		leader := s.awaitLeader(t)
		if id, _, _ := old.store.Leader(); id != string(leader.id) {
			t.Errorf("%s names the leader %q, want %s", old.id, id, leader.id)
		}
		if fault := leader.store.FollowerFault(string(old.id)); !fault.HasKind(health.DiskStalled) {
			t.Errorf("the leader knows the fault %v", fault)
		}
	})
}

func TestLeaderWithoutAWritableQuorum(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		for _, id := range s.followers(leader) {
			s.nodes[id].failing.Store(true)
			defer s.nodes[id].failing.Store(false)
		}

		if err := s.put(leader, "stuck"); !errors.Is(err, raftstore.ErrNoQuorum) || leader.store.Leads() {
			t.Errorf("a write returns %v, and Leads returns %t", err, leader.store.Leads())
		}
	})
}

func TestElectionOnSlowDisks(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		s.delayDisks(600 * ms)
		s.nodes[leader.id].stop()
		s.awaitLeader(t)
		s.nodes[leader.id].mustStart(t)
	})
}

// The slow node lags, so only the fast one can win, and it needs the slow one's vote.
func TestElectionWithOneSlowVoter(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		slow := s.nodes[s.followers(leader)[0]]
		slow.stop()
		s.awaitLeader(t) // writes
		s.nodes[leader.id].stop()

		slow.delay.Store(int64(600 * ms))
		slow.mustStart(t)
		s.awaitLeader(t)
		s.nodes[leader.id].mustStart(t)
	})
}
