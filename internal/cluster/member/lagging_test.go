package member

import (
	"encoding/json"
	"errors"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// openInMemory starts a member. Its heartbeat is so long that only a handover changes the leader.
func openInMemory(t *testing.T, ca *cluster.CA, id string, handler http.Handler) *Member {
	t.Helper()
	identity, err := ca.Issue(id)
	must(t, err)
	m, err := Open(t.Context(), Config{Files: Files{NodeID: id}, Bind: "127.0.0.1:0", Identity: identity, Handler: handler,
		Raft: raftstore.Config{Heartbeat: time.Minute}, Logger: hclog.NewNullLogger()})
	must(t, err)
	t.Cleanup(func() { m.Close() })
	return m
}

// leaderAndFollower starts two voters. The follower has the whole log, so Raft would let it lead at once.
// It reports that it lacks lag entries.
func leaderAndFollower(t *testing.T) (leader *Member, lag *atomic.Uint64) {
	t.Helper()
	ca, err := cluster.NewCA()
	must(t, err)
	leader, lag = openInMemory(t, ca, "leader", nil), &atomic.Uint64{}
	must(t, leader.Store.Bootstrap(leader.Port.Addr().String()))
	leader.SetTerm(<-leader.Store.Leadership())
	for range lagLimit + 1 {
		must(t, leader.Store.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: "k", Value: []byte("v")}}}))
	}
	follower := openInMemory(t, ca, "follower", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		json.NewEncoder(w).Encode(PeerState{NodeID: "follower", LastIndex: leader.Store.Raft().LastIndex() - lag.Load()})
	}))
	must(t, leader.Store.AddVoter(t.Context(), "follower", follower.Port.Addr().String()))
	return leader, lag
}

func leads(m *Member) bool {
	id, _, ok := m.Store.Leader()
	return ok && id == m.id
}

// The cluster accepts no write until the new leader has the whole log, so a step-down skips a node that lags.
func TestStepDownSkipsALaggingNode(t *testing.T) {
	t.Parallel()
	leader, lag := leaderAndFollower(t)
	lag.Store(lagLimit + 1)
	var err error
	poll.Until(t, "the follower reports its state", func() bool {
		err = leader.HandOver(t.Context(), CanServe)
		return err != ErrNobodyElse
	})
	if !errors.Is(err, ErrBehind) || !leads(leader) {
		t.Fatalf("handover to a lagging node: %v, want %v; the old leader still leads: %v", err, ErrBehind, leads(leader))
	}
	lag.Store(lagLimit)
	// On a busy machine a follower may miss the time limit of a handover.
	poll.Until(t, "a node within the limit takes over", func() bool {
		_ = leader.HandOver(t.Context(), CanServe) // the outcome is checked below
		return !leads(leader)
	})
}

// A sealed leader does the same, although it serves nobody: the other node must catch up first either way.
func TestSealedLeaderSkipsALaggingNode(t *testing.T) {
	t.Parallel()
	leader, lag := leaderAndFollower(t)
	lag.Store(lagLimit + 1)
	poll.Until(t, "the follower reports its state", func() bool {
		_, err := leader.FetchPeerState(t.Context(), leader.OtherMembers()[0].Address)
		return err == nil
	})
	leader.HandOverUnfit(t.Context())
	if !leads(leader) {
		t.Fatal("a sealed leader handed over to a lagging node")
	}
	lag.Store(lagLimit)
	// On a busy machine a follower may miss the time limit of a handover.
	poll.Until(t, "a node within the limit takes over", func() bool {
		leader.HandOverUnfit(t.Context())
		return !leads(leader)
	})
}

// Like an earlier release, the follower reports no Fitness.
func TestUncheckedNodeLeadsOnlyOnRequest(t *testing.T) {
	t.Parallel()
	leader, _ := leaderAndFollower(t)

	poll.Until(t, "a step-down succeeds", func() bool {
		if healthy := leader.HealthyCandidates(t.Context()); len(healthy) > 0 {
			t.Fatalf("an unchecked node counts as healthy: %+v", healthy)
		}
		_ = leader.StepDown(t.Context()) // the outcome is checked below
		return !leads(leader)
	})
}
