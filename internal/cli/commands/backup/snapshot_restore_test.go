package backup

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// restoreTo runs a restore of file against handler.
func restoreTo(t *testing.T, handler http.HandlerFunc, args ...string) clitest.Result {
	server := httptest.NewServer(handler)
	defer server.Close()
	term := clitest.NewTerminal(t, nil)
	term.Env["VAULT_ADDR"] = server.URL
	return term.Run(append([]string{"operator", "raft", "snapshot", "restore"}, args...)...)
}

func TestSnapshotUpload(t *testing.T) {
	good := testSnapshot(t)
	file, fifo := filepath.Join(t.TempDir(), "backup.snap"), filepath.Join(t.TempDir(), "pipe")
	if err := os.WriteFile(file, good, 0o600); err != nil {
		t.Fatal(err)
	}
	var received atomic.Int32
	receive := func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); bytes.Equal(body, good) {
			received.Add(1)
		}
		w.WriteHeader(http.StatusNoContent)
	}
	standby := func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && r.URL.Path != "/active" {
			_, _ = io.Copy(io.Discard, r.Body)
			http.Redirect(w, r, "/active", http.StatusTemporaryRedirect)
			return
		}
		receive(w, r)
	}
	expect := func(name string, got clitest.Result, code int, uploads int32, text string) {
		t.Helper()
		if n := received.Swap(0); got.Code != code || n != uploads || !strings.Contains(got.Stderr, text) {
			t.Errorf("%s: %d uploads, %+v", name, n, got)
		}
	}
	expect("redirect", restoreTo(t, standby, file), 0, 1, "was taken at")
	expect("redirects are off", restoreTo(t, standby, "-disable-redirects", file), 2, 0, "nothing was restored")
	expect("no response", restoreTo(t, func(w http.ResponseWriter, r *http.Request) {
		receive(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler)
	}, file), 2, 1, "the server may still restore it")

	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	go func() { _ = os.WriteFile(fifo, good, 0o600) }()
	expect("pipe", restoreTo(t, receive, fifo), 0, 1, "was taken at")

	t.Setenv("VAULT_CLIENT_TIMEOUT", "1ns")
	expect("the client's timeout does not apply", restoreTo(t, receive, file), 0, 1, "")
}

func TestSnapshotFlagsThatDoNotApply(t *testing.T) {
	server := clitest.Serve(t, nil)
	for line, want := range map[string]string{
		"restore -at=2h backup.snap":                     "backup.snap is a single snapshot. Leave out -at",
		"restore -at= backup.snap":                       "Leave out -at",
		"restore -output-curl-string -at=2h backup.snap": "Leave out -at",
		"inspect -cluster-id=x backup.snap":              "Leave out -cluster-id",
		"verify -at=2h backup.snap":                      "Leave out -at",
		"restore -output-curl-string s3://b/p":           "needs a local snapshot file",
		"restore r2://b/p":                               "pass a file, or s3://BUCKET/PREFIX",
		"restore .":                                      "is a directory",
		"save s3://b/p.snap":                             "This command saves only to a file",
	} {
		got := clitest.NewTerminal(t, server).Run(strings.Fields("operator raft snapshot " + line)...)
		if got.Code != 1 || !strings.Contains(got.Stderr, want) {
			t.Errorf("%s: %+v", line, got)
		}
	}
	if sent := server.Lines(); len(sent) > 0 {
		t.Errorf("sent %q", sent)
	}
}

// Users of other providers forget the endpoint, and then read about a key that Amazon does not know.
func TestBucketErrorMentionsTheDefaultEndpoint(t *testing.T) {
	for endpoint, want := range map[string]bool{"": true, "http://127.0.0.1:9000": false} {
		err := (&snapshotBucket{assumesAmazon: endpoint == ""}).describeError("Error", syscall.ECONNREFUSED)
		if strings.Contains(err.Error(), "AWS_ENDPOINT_URL is not set") != want || cli.Hint(err) != "" {
			t.Errorf("%q: %v%s", endpoint, err, cli.Hint(err))
		}
	}
}
