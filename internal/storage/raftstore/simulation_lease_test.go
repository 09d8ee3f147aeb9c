package raftstore_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

func (s *simulation) delayDisks(delay time.Duration) {
	for _, n := range s.nodes {
		n.delay.Store(int64(delay))
	}
}

// A server verifies its leadership before each request. Each extra entry would make a write wait for two more fsyncs.
func TestWritesRenewTheLease(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		const writes = 100
		s.delayDisks(10 * ms)
		noError(t, s.put(leader, "first"))

		first, start := leader.store.Stats().LastIndex, time.Now()
		for i := range writes {
			noError(t, leader.guard.VerifyLeader(t.Context()))
			noError(t, s.put(leader, fmt.Sprint(i)))
		}

		if took := time.Since(start); took < 2*raftstore.Lease(0) {
			t.Fatalf("the writes took only %v, so one lease may have covered them", took)
		}
		if entries := leader.store.Stats().LastIndex - first; entries != writes {
			t.Errorf("%d writes took %d log entries", writes, entries)
		}
	})
}

// A follower's promise begins when it accepts the entry, which can be long before the write returns.
func TestLeaseBeginsWithItsWrite(t *testing.T) {
	scenario(t, func(t *testing.T, s *simulation, leader *simProcess) {
		s.delayDisks(raftstore.Lease(0))
		noError(t, s.put(leader, "slow"))

		reconnect := s.network.disturb(&disturbance{links: s.linksOf(s.nodes[leader.id]), kind: refused, percent: 100})
		defer reconnect()
		defer s.delayDisks(0)
		if err := leader.guard.VerifyLeader(t.Context()); err == nil {
			t.Error("an isolated leader may serve reads, although its last write began more than a lease ago")
		}
	})
}
