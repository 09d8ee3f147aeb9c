package reads

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

func TestLeaseHolds(t *testing.T) {
	const length, term = 300 * time.Millisecond, 7
	now := time.Now()

	var l lease
	if l.isValid(nil, now, term, length) {
		t.Error("a lease without a confirmation is valid")
	}

	c := &raftstore.Confirmation{Begun: now, Term: term}
	for after, want := range map[time.Duration]bool{
		0:            true,
		length - 1:   true,
		length:       false,
		-time.Second: false, // a clock that was set back proves nothing
	} {
		if got := l.isValid(c, now.Add(after), term, length); got != want {
			t.Errorf("%s after the confirmation began: valid is %t, want %t", after, got, want)
		}
	}

	if l.isValid(c, now, term+1, length) {
		t.Error("the lease is valid in a later term, in which this node may have voted for another")
	}

	l.transfers.Add(1)
	if l.isValid(c, now, term, length) {
		t.Error("the lease is valid during a transfer")
	}
}

// A node that was told to lead, and heard it late, may be elected without waiting for a
// timeout. So there is no lease for the rest of the term.
func TestNoLeaseAfterAFailedHandover(t *testing.T) {
	store, err := raftstore.Open(raftstore.Config{NodeID: "a"})
	if err != nil {
		t.Fatal(err)
	}
	var leadership atomic.Uint64
	g := New(t.Context(), Config{NodeID: "a", Store: store, Term: leadership.Load})
	t.Cleanup(func() { store.Close() })
	if err := store.Bootstrap(""); err != nil {
		t.Fatal(err)
	}
	term := <-store.Leadership()
	leadership.Store(term)
	leads := func(want bool) {
		t.Helper()
		if err := g.VerifyLeader(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := g.lease.isValid(g.lease.confirmed.Load(), time.Now(), g.Term(), time.Hour); got != want {
			t.Errorf("there is a lease: %t, want %t", got, want)
		}
	}
	leads(true)
	if err := g.TransferLeadership(t.Context(), "nobody"); err == nil {
		t.Fatal("leadership went to a node that does not exist")
	}
	leads(false)
	leads(false)
	leadership.Store(term + 1)
	leads(true)
}

// A node that was told to be patient may lead others that were not told yet.
func TestLeaseOfPatientNode(t *testing.T) {
	for heartbeat, want := range map[time.Duration]time.Duration{0: 300 * time.Millisecond, 10 * time.Second: 300 * time.Millisecond, 100 * time.Millisecond: 50 * time.Millisecond} {
		if got := raftstore.Lease(heartbeat); got != want {
			t.Errorf("with a heartbeat timeout of %s the lease is %s, want %s", heartbeat, got, want)
		}
	}
}
