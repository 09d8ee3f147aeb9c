package backup

import (
	"flag"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestRecoverMatchesTheServersErrorPrefix(t *testing.T) {
	if nothingToRecover != engine.NothingToRecover {
		t.Errorf("the server sends %q, but released clients match %q", engine.NothingToRecover, nothingToRecover)
	}
}

// A server that ignores recover_snapshot_id would replace the secret with the request's body.
func TestRecoverWritesNothingToAServerWithoutRecovery(t *testing.T) {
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
	c := &cli.Call{Options: &cli.Options{Format: "table"}, Args: []string{"kv/a"}, Flags: new(flag.FlagSet)}
	c.Stdout = io.Discard
	if err := o.run(t.Context(), c, client); err == nil || !strings.Contains(err.Error(), "cannot recover") {
		t.Errorf("got %v", err)
	}
}

func TestRecoverSaysWhenValuesWereNotCompared(t *testing.T) {
	const warning = "The values were not compared, because your token cannot read the path."
	answers := map[string]clitest.Response{
		"GET sys/internal/ui/mounts/kv/a":               clitest.OK(`{"data":{"path":"kv/","type":"kv"}}`),
		"GET sys/internal/ui/mounts?read_snapshot_id=x": {Status: 400, Body: `{"errors":["no snapshots here"]}`},
		"GET kv/a?list=true&read_snapshot_id=x":         clitest.OK(`{"data":{"keys":["b"]}}`),
		"PUT kv/a?recover_snapshot_id=x":                clitest.OK(`{"data":{"outcome":"updated","not_compared":true}}`),
		"PUT kv/a/b?recover_snapshot_id=x":              clitest.OK(`{"data":{"outcome":"updated","not_compared":true}}`),
	}
	clitest.RunGolden(t, []clitest.GoldenCase{
		{
			Name: "one path", Args: []string{"recover", "-snapshot-id=x", "-dry-run", "kv/a"}, Responses: answers,
			Stdout: "Dry run: kv/a would be updated\n", Stderr: "WARNING! The server says:\n\n  * " + warning + "\n\n",
		},
		{
			Name: "a folder", Args: []string{"recover", "-snapshot-id=x", "-recursive", "-overwrite", "kv/a"}, Responses: answers,
			Stdout: "updated  kv/a/b  " + warning + "\n0 created, 1 updated, 0 unchanged\n",
		},
	})
}

// A search checks older snapshots after it has recovered paths, so these steps cannot know that nothing was recovered.
func TestRecoverStepsDoNotDenyEarlierWork(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer server.Close()
	client, err := api.NewClient(&api.Config{Address: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	o, c := recoverOptions{snapshotID: "id"}, &cli.Call{Options: &cli.Options{}, Flags: new(flag.FlagSet)}
	_, listErr := o.listBelow(t.Context(), c, client, cli.KVPath{Key: "kv"})
	for _, err := range []error{listErr, o.checkServer(t.Context(), c, client)} {
		if err == nil || strings.Contains(err.Error(), "nothing was") {
			t.Errorf("got %v", err)
		}
	}
}

func TestRecoverOfAFolderAdvisesRecursive(t *testing.T) {
	missing := clitest.Response{Status: 400, Body: `{"errors":["` + nothingToRecover + `no value"]}`}
	term := clitest.NewTerminal(t, clitest.Serve(t, map[string]clitest.Response{
		"GET sys/internal/ui/mounts?read_snapshot_id=x": {Status: 400, Body: `{"errors":["no snapshots here"]}`},
		"GET kv/team?list=true&read_snapshot_id=x":      clitest.OK(`{"data":{"keys":["b"]}}`),
		"GET kv/unlisted": {Status: 403, Body: `{"errors":["permission denied"]}`},

		"PUT kv/team": missing, "PUT kv/unlisted": missing, "PUT kv/typo": missing,
	}))
	for path, want := range map[string]bool{"kv/team": true, "kv/team/": true, "kv/unlisted": true, "kv/typo": false} {
		if got := term.Run("recover", "-snapshot-id=x", path); strings.Contains(got.Stderr, "add -recursive") != want {
			t.Errorf("%s: %+v", path, got)
		}
	}
}

func TestRecoverOfAFolderStaysInsideIt(t *testing.T) {
	const listing = "GET kv/team?list=true&read_snapshot_id=x"
	const probe = "GET sys/internal/ui/mounts?read_snapshot_id=x"
	for _, name := range clitest.UnaddressableNames() {
		server := clitest.Serve(t, map[string]clitest.Response{
			probe:   {Status: 400, Body: `{"errors":["no snapshots here"]}`},
			listing: clitest.OK(`{"data":{"keys":["a","` + name + `"]}}`),
		})
		server.MaxRequests = 20

		got := clitest.NewTerminal(t, server).Run("recover", "-snapshot-id=x", "-recursive", "kv/team")
		if got.Code != cli.ExitAPI || !strings.Contains(got.Stderr, "cannot use kv/team") {
			t.Errorf("%q is not reported: %+v", name, got)
		}
		if sent := server.Lines(); !slices.Equal(sent, []string{probe, listing}) {
			t.Errorf("%q led to the requests %q", name, sent)
		}
	}
}

func TestSearchShortensADenialOnATerminal(t *testing.T) {
	denied := clitest.Response{Status: 403, Body: `{"errors":["permission denied"]}`}
	terminal := clitest.NewTerminal(t, clitest.Serve(t, map[string]clitest.Response{
		"GET sys/internal/ui/mounts/kv/a":                     clitest.OK(`{"data":{"path":"kv/","type":"kv"}}`),
		"GET sys/storage/raft/snapshot-auto/config?list=true": denied,
	}))
	terminal.ErrIsTTY = true

	if got := terminal.Run("recover", "kv/a"); !strings.Contains(got.Stderr, "schedules: permission denied (HTTP 403)\n") {
		t.Errorf("got %+v", got)
	}
}

// The header with the source would lose the space, and so name another secret.
func TestRecoverRefusesToCopyANameWithAFinalSpace(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{
		"GET sys/internal/ui/mounts?read_snapshot_id=x": {Status: 400, Body: `{"errors":["no snapshots here"]}`},
		"GET kv/old?list=true&read_snapshot_id=x":       clitest.OK(`{"data":{"keys":["db ","web"]}}`),
		"PUT kv/new/web?recover_snapshot_id=x":          clitest.OK(`{"data":{"outcome":"created"}}`),
	})

	got := clitest.NewTerminal(t, server).Run("recover", "-snapshot-id=x", "-recursive", "-from=kv/old", "kv/new")
	if got.Code != cli.ExitAPI || !strings.Contains(got.Stdout, "ends with a space") || !strings.Contains(got.Stdout, "1 created") {
		t.Errorf("got %+v", got)
	}
	if sent := strings.Join(server.Lines(), "\n"); strings.Contains(sent, "kv/new/db") {
		t.Errorf("the requests were:\n%s", sent)
	}
}
