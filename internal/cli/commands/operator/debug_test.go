package operator

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// TestDebug collects from a server that does not let the token see everything: what is missing is named, what is there is whole.
func TestDebug(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{
		"GET sys/health":        clitest.OK(`{"version":"1.0.0","initialized":true}`),
		"GET sys/seal-status":   clitest.OK(`{"sealed":false}`),
		"GET sys/metrics":       clitest.OK(`{"Counters":[]}`),
		"GET sys/host-info":     {Status: 403, Body: `{"errors":["permission denied"]}`},
		"GET sys/in-flight-req": clitest.OK(`not JSON`),
	})
	term := clitest.NewTerminal(t, server)
	out := filepath.Join(t.TempDir(), "bundle")
	got := term.Run("debug", "-duration=1s", "-interval=1s", "-metrics-interval=1s", "-output="+out,
		"-target=server-status", "-target=metrics", "-target=host", "-target=requests")
	if got.Code != 0 || !strings.Contains(got.Stdout, "Success! Bundle written to: "+out+".tar.gz\n") {
		t.Fatalf("%+v", got)
	}
	if info, err := os.Stat(out + ".tar.gz"); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("%v %v", info, err)
	}
	if _, err := os.Stat(out); err == nil {
		t.Error("the folder is left behind")
	}
	files := untar(t, out+".tar.gz")
	var index debugIndex
	if err := json.Unmarshal(files["bundle/index.json"], &index); err != nil {
		t.Fatal(err)
	}
	missing := map[string]bool{}
	for _, e := range index.Errors {
		missing[e.Target] = true
	}
	if !missing["host"] || !missing["requests"] || len(missing) != 2 || index.VaultAddress != server.URL {
		t.Errorf("index %+v", index)
	}
	var status []struct {
		Health json.RawMessage `json:"health"`
		Seal   json.RawMessage `json:"seal-status"`
	}
	if err := json.Unmarshal(files["bundle/server_status.json"], &status); err != nil || len(status) == 0 || status[0].Health == nil || status[0].Seal == nil {
		t.Errorf("server_status.json: %v %s", err, files["bundle/server_status.json"])
	}
	if files["bundle/metrics.json"] == nil || files["bundle/host_info.json"] != nil {
		t.Errorf("files %v", cli.SortedKeys(files))
	}

	for _, args := range [][]string{{"-target=passwords"}, {"-interval=1ms"}, {"-duration=1s"}, {"-output=" + out + ".tar.gz", "-duration=0"}} {
		if got := term.Run(append([]string{"debug"}, args...)...); got.Code != 1 {
			t.Errorf("%v: %+v", args, got)
		}
	}
}

func untar(t *testing.T, path string) map[string][]byte {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	packed, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{}
	for r := tar.NewReader(packed); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		if files[h.Name], err = io.ReadAll(r); err != nil {
			t.Fatal(err)
		}
	}
}
