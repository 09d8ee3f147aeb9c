package agent_test

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

// A restarted agent keeps its token and leases, even though its secret ID file was deleted and the service account token was
// rotated.
func testDiskCache(t *testing.T, w *testEnv) {
	path := w.configure(t, `}
cache {
  use_auto_auth_token = true
  persist "kubernetes" {
    path                       = "DIR/cache"
    keep_after_import          = true
    service_account_token_file = "DIR/account"
  }
}
listener "unix" {
  address     = "DIR/socket"
  tls_disable = true
}
template {
  contents    = "{{ with secret \"pki/issue/web\" \"common_name=web.test\" }}{{ .LeaseID }} {{ .Data.expiration }}{{ end }}"
  destination = "DIR/lease"
}
`)
	issue := func() string {
		t.Helper()
		secret, err := w.proxyClient(t).Logical().Write("pki/issue/web", map[string]any{"common_name": "proxy.test"})
		if err != nil {
			t.Fatal(err)
		}
		return secret.LeaseID
	}
	writeFile(t, w.path("account"), "first\n")
	a := start(t, "-config="+path)
	rendered, leaseID := awaitContent(t, w.path("lease")), issue()
	for _, account := range []string{"second", "third"} {
		writeFile(t, w.path("account"), account)
		if code := a.stop(); code != 0 {
			t.Fatalf("exit code %d", code)
		}
		sealed, err := os.ReadFile(w.path("cache/agent-cache"))
		if err != nil || bytes.Contains(sealed, []byte("pki/issue")) {
			t.Fatalf("the cache on disk is not encrypted, or not there: %v", err)
		}
		if err := os.Remove(w.path("lease")); err != nil {
			t.Fatal(err)
		}
		a = start(t, "-config="+path)
		if now := issue(); now != leaseID { // this request arrives while the agent is still validating the cached lease
			t.Errorf("after a restart the lease %s was replaced by %s", leaseID, now)
		}
		awaitFile(t, w.path("lease"), rendered)
		if !strings.Contains(a.log.String(), "reusing the cached token") {
			t.Error("the agent has logged in again")
		}
	}
}
