package node

import (
	"context"
	"errors"
	"maps"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

func TestReplicationLagOmitsUnreachableStandbys(t *testing.T) {
	states := map[string]member.PeerState{
		"behind":   {NodeID: "behind", LastIndex: 60},
		"ahead":    {NodeID: "ahead", LastIndex: 103},
		"replaced": {NodeID: "another", LastIndex: 1},
	}
	var peers []raftstore.Server
	for _, id := range []string{"behind", "ahead", "replaced", "down"} {
		peers = append(peers, raftstore.Server{ID: id, Address: id})
	}
	got := replicationLag(t.Context(), 100, peers, func(_ context.Context, addr string) (member.PeerState, error) {
		if st, ok := states[addr]; ok {
			return st, nil
		}
		return member.PeerState{}, errors.New("connection refused")
	})
	if want := map[string]uint64{"behind": 40, "ahead": 0}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
