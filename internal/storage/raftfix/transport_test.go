package raftfix

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

func TestDeposedLeaderSendsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		_, peer := raft.NewInmemTransport("a")
		n.wire.Connect("a", peer)
		pipe, err := n.transport.AppendEntriesPipeline("a", "a")
		if err != nil {
			t.Fatal(err)
		}
		defer pipe.Close()

		n.mustAccept(leader{id: "b", term: 2}.heartbeat(), nil)

		old := leader{"n", 1, []uint64{1, 1, 2}}.append(2, 3, 0)
		if err := n.transport.AppendEntries("a", "a", old, new(raft.AppendEntriesResponse)); !errors.Is(err, errDeposed) {
			t.Errorf("got %v, want %v", err, errDeposed)
		}
		if _, err := pipe.AppendEntries(old, new(raft.AppendEntriesResponse)); !errors.Is(err, errDeposed) {
			t.Errorf("in a pipeline: got %v, want %v", err, errDeposed)
		}
	})
}

func TestUnfitNodeDoesNotStandForElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		errUnfit := errors.New("unfit")
		n.transport.unfit = func() error { return errUnfit }

		err := n.transport.RequestPreVote("a", "a", &raft.RequestPreVoteRequest{Term: 1}, new(raft.RequestPreVoteResponse))
		if !errors.Is(err, errUnfit) {
			t.Errorf("got %v, want %v", err, errUnfit)
		}
	})
}

func TestFailedPipelineCloses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		_, peer := raft.NewInmemTransport("a")
		n.wire.Connect("a", peer)
		pipe, err := n.transport.AppendEntriesPipeline("a", "a")
		if err != nil {
			t.Fatal(err)
		}
		defer pipe.Close()

		req := leader{"n", 0, []uint64{1}}.append(0, 1, 0)
		if _, err := pipe.AppendEntries(req, new(raft.AppendEntriesResponse)); err != nil {
			t.Fatal(err)
		}
		rpc := <-peer.Consumer()
		rpc.Respond(&raft.AppendEntriesResponse{Success: false}, nil)
		<-pipe.Consumer()
		synctest.Wait()

		if _, err := pipe.AppendEntries(req, new(raft.AppendEntriesResponse)); !errors.Is(err, raft.ErrPipelineShutdown) {
			t.Errorf("got %v, want %v", err, raft.ErrPipelineShutdown)
		}
	})
}

// startEarlierRelease starts Raft without the workarounds, as the peer "a" of n.
func startEarlierRelease(t *testing.T, n *node) *raft.Raft {
	_, transport := raft.NewInmemTransport("a")
	n.wire.Connect("a", transport)
	transport.Connect("n", n.wire.InmemTransport)

	log := raft.NewInmemStore()
	r, err := raft.NewRaft(raftConfig("a"), &testFSM{}, log, log, raft.NewInmemSnapshotStore(), transport)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Shutdown().Error() })
	return r
}

func TestEarlierReleaseGetsPastItsSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		follower := startEarlierRelease(t, n)
		self := leader{"n", 1, []uint64{1, 1, 1, 1, 1}}
		n.mustAccept(self.heartbeat(), nil) // sets the term

		req, state := self.snapshot(3)
		if err := n.transport.InstallSnapshot("a", "a", req, new(raft.InstallSnapshotResponse), state); err != nil {
			t.Fatal(err)
		}

		for _, last := range []uint64{4, 5} { // as if the first response were lost
			var resp raft.AppendEntriesResponse
			if err := n.transport.AppendEntries("a", "a", self.append(3, last, last), &resp); err != nil {
				t.Fatal(err)
			}
			if !resp.Success || follower.LastIndex() != last {
				t.Errorf("entries up to %d: %+v, and the follower's log ends at %d", last, resp, follower.LastIndex())
			}
		}
	})
}
