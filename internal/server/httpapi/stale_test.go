package httpapi_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A leader that reaches no majority may have been replaced. It serves no read once its lease has expired, even
// though Raft has not made it step down yet.
func TestIsolatedLeaderServesNoRead(t *testing.T) {
	t.Parallel()
	peers := cluster(t, 2)
	shares, root := peers[0].initialize()
	for _, p := range peers {
		p.unseal(shares)
	}
	poll.Until(t, "two voters", func() bool { return voters(peers[0], root) == 2 })
	leader, other := standby(t, peers)
	leader.want(200, "", "GET", "sys/mounts", root, "")
	other.stop()
	time.Sleep(raftstore.DefaultHeartbeat) // twice the lease; a longer sleep does no harm

	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	req, resp := httptest.NewRequestWithContext(ctx, "GET", "/v1/sys/mounts", nil), httptest.NewRecorder()
	req.Header.Set("X-Vault-Token", root)
	leader.serve.Load().ServeHTTP(resp, req)
	if resp.Code == http.StatusOK && resp.Body.Len() > 0 {
		t.Errorf("a leader without a majority served a read: %.80s", resp.Body)
	}
}
