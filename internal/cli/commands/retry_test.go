package commands

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// test/integration/plugins checks that the server's own 502 is not retried.
func TestRetriesAfterProxyError(t *testing.T) {
	for _, contentType := range []string{"text/html", "application/json"} { // of an ingress, and of vault proxy
		resp := &http.Response{StatusCode: http.StatusBadGateway, Header: http.Header{"Content-Type": {contentType}}}
		if retry, _ := cli.MayRetry(t.Context(), resp, nil); !retry {
			t.Errorf("a 502 of type %s is not retried", contentType)
		}
	}
}

func TestLeaseRevokeRetriesRefusal(t *testing.T) {
	var requests atomic.Int64
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			http.Error(w, `{"errors":["Vault is sealed"]}`, http.StatusServiceUnavailable)
		}
	}))
	defer s.Close()
	t.Setenv("VAULT_MAX_RETRIES", "1")
	if got := clitest.NewTerminal(t, &clitest.FakeServer{URL: s.URL}).Run("lease", "revoke", "-sync", "db/creds/app/1"); got.Code != 0 {
		t.Errorf("exit code %d: %s", got.Code, got.Stderr)
	}
}

func TestLeaseRevokeTimeout(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	}))
	defer s.Close()
	t.Setenv("VAULT_CLIENT_TIMEOUT", "100ms")
	got := clitest.NewTerminal(t, &clitest.FakeServer{URL: s.URL}).Run("lease", "revoke", "-force", "-prefix", "db/")
	if got.Code != 2 || !strings.Contains(got.Stderr, "or removed") || !strings.Contains(got.Stderr, "vault list sys/leases/lookup/db/") {
		t.Errorf("exit code %d: %s", got.Code, got.Stderr)
	}
}
