package peerapi

import (
	"context"
	"errors"
	"maps"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/observe/history"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

func TestReplicationLagUsesTheLastKnownIndex(t *testing.T) {
	states := map[string]member.PeerState{
		"behind":   {NodeID: "behind", LastIndex: 60},
		"ahead":    {NodeID: "ahead", LastIndex: 103},
		"replaced": {NodeID: "another", LastIndex: 1},
	}
	var peers []raftstore.Server
	for _, id := range []string{"behind", "ahead", "replaced", "down"} {
		peers = append(peers, raftstore.Server{ID: id, Address: id})
	}
	ask := func(_ context.Context, addr string) (member.PeerState, error) {
		if st, ok := states[addr]; ok {
			return st, nil
		}
		return member.PeerState{}, errors.New("connection refused")
	}
	var known history.Peers
	got := replicationLag(t.Context(), 100, peers, &known, ask)
	if want := map[string]uint64{"behind": 40, "ahead": 0}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	clear(states)
	got = replicationLag(t.Context(), 110, peers, &known, ask)
	if want := map[string]uint64{"behind": 50, "ahead": 7}; !maps.Equal(got, want) {
		t.Errorf("all unreachable: got %v, want %v", got, want)
	}
}
