package checkup

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/member/membertest"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// All processes share the kernel's clock, so the peer is a cluster port that shifts its timestamps.
func TestClockSkewIsMeasured(t *testing.T) {
	m, _, _ := membertest.StartLeader(t, seal.Shamir)
	for _, skew := range []time.Duration{0, time.Hour, -time.Hour} {
		mux := http.NewServeMux()
		mux.HandleFunc(member.StateRoute.Path, func(w http.ResponseWriter, _ *http.Request) {
			json.NewEncoder(w).Encode(member.PeerState{NodeID: "peer"})
		})
		mux.HandleFunc(checkupRoute.Path, func(w http.ResponseWriter, _ *http.Request) {
			json.NewEncoder(w).Encode(response{Received: time.Now().Add(skew), Sent: time.Now().Add(skew)})
		})
		port, err := cluster.Listen(cluster.Config{Listen: "127.0.0.1:0", Advertise: "127.0.0.1:1", Identity: m.Port.Identity(), Handler: mux, Admit: m.CheckCertificate, Logger: hclog.NewNullLogger()})
		if err != nil {
			t.Fatal(err)
		}
		defer port.Close()
		peer := doctor.Member{ID: "peer", Address: port.Addr().String()}
		askMember(t.Context(), m, &peer, 0)
		if peer.Local == nil || peer.Skew > skew.Abs() || peer.Skew < skew.Abs()-reportTimeout {
			t.Errorf("a skew of %v: %+v", skew, peer)
		}
	}
}
