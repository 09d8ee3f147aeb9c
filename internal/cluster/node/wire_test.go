package node

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/founding"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// Released nodes depend on these paths, statuses and limits. The node is a sealed leader that calls itself.
func TestRoutesKeepTheirWireForm(t *testing.T) {
	n := New(Config{NodeID: "a", ClusterBind: "127.0.0.1:0", ClusterAddr: "127.0.0.1:1", Logger: hclog.NewNullLogger()})
	if err := n.Start(http.NotFoundHandler()); err != nil {
		t.Fatal(err)
	}
	defer n.Close()

	if _, err := n.Init(t.Context(), founding.InitRequest{Shares: 1, Threshold: 1}); err != nil {
		t.Fatal(err)
	}
	addr := n.Member().Port.Addr().String()
	client := http.Client{Transport: n.Member().PeerTransport(addr), Timeout: poll.Timeout}

	const json, text = " [application/json] ", " [text/plain; charset=utf-8] "
	object := func(size int) string { return strings.Repeat(" ", size-2) + "{}" }
	for _, c := range []struct{ method, path, body, wantPrefix string }{
		{"GET", "state", "", "200" + json + `{"node_id":"a","sealed":true,`},
		{"POST", "state", "", "405" + text},
		{"GET", "instance", "", "200" + json + "{"},
		{"POST", "fitness", "", "200" + json + "{"},
		{"POST", "compare", "", "200 [] "},
		{"POST", "checkup?max_age=-1s", "", "503" + text + "this node is starting, or max_age"},
		{"POST", "vote", "", "200 [] "},
		{"POST", "leave", "", "503" + text},
		{"POST", "final-backup", "", "503" + text},
		{"POST", "address", "x", "503" + text + "this node is starting, or is the sender"},
		{"POST", "unseal", "x", "403" + text},
		{"POST", "seals", object(1 << 20), "200" + json + "{"},
		{"POST", "seals", object(1<<20 + 1), "400" + text},
		{"POST", "certificate", object(16<<10 + 1), "503" + text + "http: request body too large"},
		{"POST", "emergency-token", object(2 << 10), "403" + text},
		{"POST", "audit-scan", object(8 << 20), "200" + json + "{"},
		{"POST", "audit-scan", object(8<<20 + 1), "400" + text},
		{"POST", "kv-reads", object(16 << 20), "503" + text},
		{"POST", "kv-reads", object(16<<20 + 1), "400" + text},
	} {
		req, err := http.NewRequest(c.method, "https://"+addr+"/cluster/v1/"+c.path, strings.NewReader(c.body))
		if err != nil {
			t.Fatal(err)
		}
		resp, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		resp.Body.Close()

		got := fmt.Sprintf("%d %s %s", resp.StatusCode, resp.Header["Content-Type"], body)
		if err != nil || !strings.HasPrefix(got, c.wantPrefix) {
			t.Errorf("%s %s with %d bytes: got %q, %v; want %q", c.method, c.path, len(c.body), got, err, c.wantPrefix)
		}
	}
}
