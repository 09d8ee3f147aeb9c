package httpapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const auditSearchPath = "sys/internal/audit/search?type=response&path_prefix=secret/data/"

// withAuditFile gives each node a device and a file that are named after it.
func withAuditFile(t *testing.T, dir string) func(*node.Config) {
	return func(c *node.Config) {
		log, err := audit.Open([]audit.Spec{{Path: c.NodeID, Type: "file", Options: map[string]string{"file_path": filepath.Join(dir, c.NodeID)}}}, audit.Options{Node: c.NodeID})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = log.Close() })
		c.Session.Audit = log
	}
}

// wantAuditSearch asks the peers in turn for the pages. want has the secrets' names, and then the missing nodes.
func wantAuditSearch(t *testing.T, peers []*peer, token, query, want string) {
	t.Helper()
	wantAuditPages(t, peers, token, auditSearchPath+query, want)
}

func wantAuditPages(t *testing.T, peers []*peer, token, query, want string) {
	t.Helper()
	got, cursor := "", ""
	for i := range 20 {
		var resp struct {
			Warnings []string
			Data     struct {
				audit.Page
				Records []struct{ Request struct{ Path string } } `json:"records"`
			}
		}
		if err := json.Unmarshal([]byte(peers[i%len(peers)].want(200, "", "GET", query+"&cursor="+cursor, token, "")), &resp); err != nil {
			t.Fatal(err)
		}
		for _, r := range resp.Data.Records {
			got += filepath.Base(r.Request.Path)
		}
		if len(resp.Warnings) != len(resp.Data.Missing) {
			t.Errorf("warnings %q for %v", resp.Warnings, resp.Data.Missing)
		}
		if cursor = resp.Data.Next; cursor == "" {
			for _, n := range resp.Data.Missing {
				got += fmt.Sprintf(" %s:%s", n.ID, n.Reason)
			}
			break
		}
	}
	if got != want {
		t.Errorf("%s: got %q, want %q", query, got, want)
	}
}

// readLocally reads a missing secret on one node. A standby that lags would otherwise forward the read.
func readLocally(t *testing.T, url, token string) {
	t.Helper()
	poll.Until(t, "the node serves "+url, func() bool {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
		req.Header = http.Header{"X-Vault-Token": {token}, "X-Vault-No-Request-Forwarding": {"true"}}
		resp, err := http.DefaultTransport.RoundTrip(req)
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusNotFound
	})
}

func TestAuditSearchCoversTheCluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	peers, _, root := three(t, withAuditFile(t, dir))
	peers[0].want(200, "", "POST", "sys/namespaces/team", root, "{}")
	peers[0].want(204, "", "POST", "team/sys/mounts/secret", root, `{"type":"kv"}`)
	for i := range 6 {
		readLocally(t, fmt.Sprint(peers[i%3].config.APIAddr, "/v1/secret/data/", i), root)
	}
	readLocally(t, peers[1].config.APIAddr+"/v1/team/secret/data/6", root)
	wantAuditSearch(t, peers, root, "&limit=2&to=9999999999999", "6543210")
	wantAuditSearch(t, peers, root, "&limit=1&node_id=n2", "52")
	wantAuditSearch(t, peers, root, "&limit=1&device=n1", "641 n0:no_device n2:no_device")
	peers[0].want(400, "the cluster has no", "GET", auditSearchPath+"&device=none", root, "")
	peers[0].want(400, "node_id", "GET", auditSearchPath+"&node_id=none", root, "")
	peers[1].want(403, "", "GET", auditSearchPath, "", "")

	large := `{"time":"2001-01-01T00:00:00Z","type":"response","request":{"path":"secret/data/x","id":"` + strings.Repeat("x", 1<<20-200) + "\"}}\n"
	if err := os.WriteFile(filepath.Join(dir, "n2"), []byte(strings.Repeat(large, 6)), 0o600); err != nil {
		t.Fatal(err)
	}
	wantAuditSearch(t, peers[:2], root, "", "64310xxxxxx")

	peers[2].want(204, "", "PUT", "sys/seal", root, "")
	wantAuditSearch(t, peers[:2], root, "&limit=2", "64310 n2:sealed")
	peers[2].stop()
	wantAuditSearch(t, peers[:2], root, "&limit=2", "64310 n2:unreachable")
	wantAuditSearch(t, peers[:2], root, "&device=n2", " n0:no_device n1:no_device n2:unreachable")
}

func TestAuditSearchStaysInItsNamespace(t *testing.T) {
	t.Parallel()
	peers, _, root := three(t, withAuditFile(t, t.TempDir()))
	for _, path := range []string{"sys/namespaces/team", "team/sys/namespaces/sub", "sys/namespaces/team2"} {
		peers[0].want(200, "", "POST", path, root, "{}")
	}
	for i, path := range []string{"secret/data/a", "team/secret/data/a", "team/sub/secret/data/b", "team2/secret/data/c"} {
		readLocally(t, peers[i%3].config.APIAddr+"/v1/"+path, root)
	}
	const search = "sys/internal/audit/search?type=response&limit=1&path_prefix="
	var created struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	if err := json.Unmarshal([]byte(peers[0].want(200, "", "POST", "team/auth/token/create", root, `{"policies":["admin"]}`)), &created); err != nil {
		t.Fatal(err)
	}
	tenant := created.Auth.Token
	peers[0].want(204, "", "PUT", "team/sys/policies/acl/admin", root, `{"policy":"path \"*\" {capabilities=[\"read\"]}"}`)
	peers[0].want(403, "", "GET", "team/"+search, tenant, "")
	peers[0].want(204, "", "PUT", "team/sys/policies/acl/admin", root, `{"policy":"path \"*\" {capabilities=[\"read\",\"sudo\"]}"}`)
	peers[0].want(403, "", "GET", search, tenant, "")
	peers[0].want(400, "cursor", "GET", "team/"+search+"&cursor=1f-200", tenant, "")
	for path, want := range map[string]string{"secret/": "ba", "sub/": "b", "team/sub/": "b", "team2/": "", "team/": "", "secret/data/a&exact_path=true": "a"} {
		wantAuditPages(t, peers, tenant, "team/"+search+path, want)
	}
	for path, want := range map[string]string{"secret/data/": "cbaa", "team/secret/": "a", "tea": "", "secret/data/a&exact_path=true": "a"} {
		wantAuditPages(t, peers, root, search+path, want)
	}

	send := func(method string) bool {
		req, _ := http.NewRequestWithContext(t.Context(), method, peers[0].config.APIAddr+"/v1/sys/namespaces/team2", nil)
		req.Header.Set("X-Vault-Token", root)
		resp, err := http.DefaultTransport.RoundTrip(req)
		return err == nil && resp.Body.Close() == nil && resp.StatusCode < 300
	}
	wantAuditPages(t, peers, root, "team2/"+search+"secret/", "c")
	poll.Until(t, "team2 is deleted", func() bool { return send("DELETE") })
	poll.Until(t, "team2 is recreated", func() bool { return send("POST") })
	wantAuditPages(t, peers, root, "team2/"+search+"secret/", "")
}
