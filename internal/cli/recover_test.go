package cli

import (
	"flag"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/engine"
)

func TestRecoverMatchesTheServersErrorPrefix(t *testing.T) {
	if nothingToRecover != engine.NothingToRecover {
		t.Errorf("the server sends %q, but released clients match %q", engine.NothingToRecover, nothingToRecover)
	}
}

// A server that ignores recover_snapshot_id would replace the secret with the request's body.
func TestRecoverWritesNothingToAnOlderServer(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			t.Errorf("%s %s was sent", r.Method, r.URL)
		}
		w.Write([]byte(`{"data":{"path":"kv/"}}`))
	}))
	defer server.Close()
	client, err := api.NewClient(&api.Config{Address: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	o := recoverOptions{snapshotID: "id", dryRun: true}
	c := &call{screen: screen{options: &options{format: "table"}}, args: []string{"kv/a"}, flags: new(flag.FlagSet)}
	c.Stdout = io.Discard
	if err := o.run(t.Context(), c, client); err == nil || !strings.Contains(err.Error(), "Upgrade every node of the cluster") {
		t.Errorf("got %v", err)
	}
}
