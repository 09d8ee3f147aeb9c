package membership

import (
	"context"
	"net/http"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
)

// Run stops only at statusDuplicate, which may come from a listed member or from a leader that has moved.
func TestDuplicateTakesPrecedence(t *testing.T) {
	t.Parallel()
	for _, status := range []struct{ follower, leader int }{{statusRefused, statusDuplicate}, {statusDuplicate, statusRefused}} {
		n, m := withoutLoops(t)
		startPeer := func(response addressResponse, refusal error) string {
			mux := http.NewServeMux()
			addressRoute.Handle(mux, func(context.Context, rpc.Request[addressRequest]) (addressResponse, error) {
				return response, refusal
			})
			port, err := cluster.Listen(cluster.Config{Listen: "127.0.0.1:0", Identity: m.Port.Identity(), Handler: mux})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { port.Close() })
			return port.Advertise()
		}

		leader := startPeer(addressResponse{}, rpc.Error(status.leader, "leader"))
		for id, addr := range map[string]string{
			"accepts": startPeer(addressResponse{LeaderAddr: leader}, nil),
			"refuses": startPeer(addressResponse{}, rpc.Error(status.follower, "follower")),
		} {
			if err := m.Store.AddNonvoter(t.Context(), id, addr); err != nil {
				t.Fatal(err)
			}
		}

		n.Addresses.ownAddr = m.Port.Addr().String()
		if err := n.Addresses.reconcile(t.Context(), m); rpc.Status(err) != statusDuplicate {
			t.Errorf("%+v: got status %d: %v", status, rpc.Status(err), err)
		}
	}
}
