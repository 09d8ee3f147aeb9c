//go:build faults

// Package volumes runs servers on real file systems that freeze, turn read-only, fill up or are slow.
package volumes

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/testenv"
	"github.com/strongroom/strongroom/test/helpers/volume"
)

const (
	// readiness is the probe of the Helm chart.
	readiness = "sys/health?standbyok=true&haunhealthycode=200"
	// hangLimit is far below max_request_duration.
	hangLimit = 30 * time.Second
)

func TestMain(m *testing.M) {
	volume.EnterNamespace()
	testenv.Main(m)
}

// site is a cluster with a secret at secret/a. Its first node is active at the start.
type site struct {
	*cluster.Cluster
	t       *testing.T
	volumes map[*cluster.Node]*volume.Volume
}

// newSite adds config to each node's configuration, with VOLUME replaced by its volume.
func newSite(t *testing.T, nodes int, config string) *site {
	t.Parallel()
	s := &site{t: t, volumes: map[*cluster.Node]*volume.Volume{}}
	dir := t.TempDir()
	dirOf := func(i int) string { return filepath.Join(dir, fmt.Sprint("vault-", i)) }

	var volumes []*volume.Volume
	for i := range nodes {
		volumes = append(volumes, volume.Mount(t, dirOf(i)))
		t.Cleanup(volumes[i].Unmount)
		s.must(os.Mkdir(filepath.Join(dirOf(i), "logs"), 0o700))
	}

	var err error
	s.Cluster, err = cluster.Start(t.Context(), dir, cluster.Options{
		Nodes: nodes,
		Node:  func(i int) string { return strings.ReplaceAll(config, "VOLUME", dirOf(i)) },
	})
	s.must(err)
	for i, n := range s.Nodes {
		s.volumes[n] = volumes[i]
		volumes[i].Sync() // or Abort would lose the configuration
	}
	t.Cleanup(s.stop)

	s.must(s.Ready(t.Context()))
	s.want(s.Nodes[0], "PUT", "sys/mounts/secret", `{"type":"kv"}`, 204, "")
	s.awaitHealthy()
	return s
}

func (s *site) stop() {
	if s.t.Failed() {
		s.t.Log(s.Tails())
	}
	for n, v := range s.volumes {
		v.Thaw()
		n.Kill()
	}
	s.must(s.Stop())
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

type response struct {
	status int
	body   string
	closes bool // the server closes the connection
}

// call fails the test if the request hangs.
func (s *site) call(n *cluster.Node, method, path, body string) response {
	s.t.Helper()
	req, err := http.NewRequest(method, n.Addr+"/v1/"+path, strings.NewReader(body))
	s.must(err)
	req.Header.Set("X-Vault-Token", s.Keys.Root)

	resp, err := (&http.Client{Timeout: hangLimit}).Do(req)
	s.must(err)
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	s.must(err)
	return response{resp.StatusCode, string(content), resp.Close}
}

func (s *site) check(n *cluster.Node, method, path, body string, status int, text string) error {
	s.t.Helper()
	if got := s.call(n, method, path, body); got.status != status || !strings.Contains(got.body, text) {
		return fmt.Errorf("%s %s on %s: got %d %s, want %d with %q", method, path, n.Name, got.status, got.body, status, text)
	}
	return nil
}

func (s *site) want(n *cluster.Node, method, path, body string, status int, text string) {
	s.t.Helper()
	s.must(s.check(n, method, path, body, status, text))
}

func (s *site) await(n *cluster.Node, method, path, body string, status int, text string) {
	s.t.Helper()
	poll.Within(s.t, time.Minute, func() error { return s.check(n, method, path, body, status, text) })
}

// cli returns a command's output and exit code.
func (s *site) cli(n *cluster.Node, args ...string) (string, int) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), hangLimit)
	defer cancel()

	cmd := s.Vault(ctx, n, args...)
	cmd.Env = append(cmd.Env, "VAULT_TOKEN="+s.Keys.Root)
	out, _ := cmd.CombinedOutput()
	s.must(ctx.Err())
	return string(out), cmd.ProcessState.ExitCode()
}

// checkDoctor returns an error unless the report on n is critical, and has the text.
func (s *site) checkDoctor(n *cluster.Node, text string) error {
	s.t.Helper()
	out, code := s.cli(n, "operator", "doctor")
	if code != 1 || !strings.Contains(out, text) || strings.Contains(out, "if most are lost") {
		return fmt.Errorf("the doctor on %s exits with %d, want %q and no quorum recovery:\n%s", n.Name, code, text, out)
	}
	return nil
}

func (s *site) awaitHealthy() {
	s.t.Helper()
	for _, n := range s.Nodes {
		s.await(n, "PUT", "secret/a", `{"k":"v"}`, 204, "")
		poll.Until(s.t, n.Name+" has no fault", func() bool { return !strings.Contains(s.call(n, "GET", readiness, "").body, "fault") })
	}
	if len(s.Nodes) == 3 {
		s.await(s.Nodes[0], "GET", "sys/doctor", "", 200, "Their data was equal")
	}
}
