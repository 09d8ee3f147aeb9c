package raftfix

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func timeoutNow(from, addr string) *raft.TimeoutNowRequest {
	req := &raft.TimeoutNowRequest{RPCHeader: header(from)}
	req.Addr = []byte(addr)
	return req
}

func TestLateTimeoutNowIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		req  *raft.TimeoutNowRequest
		want bool
	}{
		"the leader":                           {timeoutNow("a", encodeTerm(3)), true},
		"the leader, in its previous term":     {timeoutNow("a", encodeTerm(1)), false},
		"a previous leader":                    {timeoutNow("b", encodeTerm(2)), false},
		"the leader, of an earlier release":    {timeoutNow("a", "a:8201"), true},
		"a previous leader, of such a release": {timeoutNow("b", "b:8201"), false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(t)
				n.mustAccept(leader{"a", 3, []uint64{1, 3}}.append(0, 2, 2), nil)

				if got := n.accepts(c.req, nil); got != c.want {
					t.Fatalf("accepted is %t", got)
				}

				if campaigns := len(n.wire.votes) > 0; campaigns != c.want {
					t.Fatalf("campaigns is %t", campaigns)
				}
				if c.want && !(<-n.wire.votes).LeadershipTransfer {
					t.Error("the others would refuse to vote")
				}
			})
		})
	}
}

// The term can rise between the check of a TimeoutNow and its election.
func TestTransferIsClaimedForOneTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.transport.inbox.transferTerm.Store(3)

		req := voteRequest("n", 5, position{2, 3})
		req.LeadershipTransfer = true
		_ = n.transport.RequestVote("a", "a", req, new(raft.RequestVoteResponse)) // nothing arrives

		if (<-n.wire.votes).LeadershipTransfer {
			t.Error("the leader of term 3 has handed over the leadership of term 4")
		}
	})
}

// stallingTransport holds the entries for "c" while stalled is set, and all requests while cut is set.
type stallingTransport struct {
	*raft.InmemTransport
	stalled, cut *atomic.Bool
}

func (s stallingTransport) AppendEntries(id raft.ServerID, addr raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	isHeld := func() bool { return id == "c" && len(req.Entries) > 0 && s.stalled.Load() }
	for isHeld() || s.cut.Load() {
		time.Sleep(10 * time.Millisecond)
	}
	return s.InmemTransport.AppendEntries(id, addr, req, resp)
}

func (s stallingTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func TestFailedTransfersBlockNoWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stalled, cut atomic.Bool
		servers := []raft.Server{{ID: "a", Address: "a"}, {ID: "b", Address: "b"}, {ID: "c", Address: "c"}}
		nodes := startCluster(t, servers, func(inner *raft.InmemTransport) raft.Transport {
			return stallingTransport{inner, &stalled, &cut}
		})
		defer stalled.Store(false)

		a := nodes[0]
		for !<-a.LeaderCh() {
		}
		stalled.Store(true)
		if err := a.Apply([]byte("x"), 0).Error(); err != nil {
			t.Fatal(err)
		}

		for range 2 {
			if a.Transfer(t.Context(), servers[2]) == nil {
				t.Fatal("handed over to a node that lacks an entry")
			}
			synctest.Wait()
		}

		cut.Store(true)
		for <-a.LeaderCh() {
		}
		cut.Store(false)
		for !<-a.LeaderCh() {
		}
		if err := a.Apply([]byte("y"), 0).Error(); err != nil {
			t.Fatalf("in its next term: %v", err)
		}

		stalled.Store(false)
		if err := a.Transfer(t.Context(), servers[2]); err != nil {
			t.Fatal(err)
		}
		for !<-nodes[2].LeaderCh() {
		}
	})
}

// startCluster starts a cluster in which only the first node starts elections by itself.
func startCluster(t *testing.T, servers []raft.Server, wrap func(*raft.InmemTransport) raft.Transport) []*Node {
	var nodes []*Node
	var transports []*raft.InmemTransport
	for i, s := range servers {
		_, transport := raft.NewInmemTransport(s.Address)
		for _, other := range transports {
			transport.Connect(other.LocalAddr(), other)
			other.Connect(s.Address, transport)
		}
		transports = append(transports, transport)

		c := raftConfig(s.ID)
		if i == 0 {
			c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = time.Second, time.Second, time.Second
		}
		n, err := Start(Config{
			Raft:      c,
			FSM:       &testFSM{},
			State:     emptyState{},
			Log:       raft.NewInmemStore(),
			Snapshots: &testSnapshots{InmemSnapshotStore: raft.NewInmemSnapshotStore()},
			Transport: wrap(transport),
			Unfit:     func() error { return nil },
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = n.Shutdown().Error() })
		nodes = append(nodes, n)
	}

	if err := nodes[0].BootstrapCluster(raft.Configuration{Servers: servers}).Error(); err != nil {
		t.Fatal(err)
	}
	return nodes
}
