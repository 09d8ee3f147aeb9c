//go:build faults

// Package sealhealth_test breaks the seals of real servers, and checks what the API, the CLI and the metrics report.
package sealhealth_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const (
	multiseal = "enable_multiseal = true\n"
	shamir    = "seal \"shamir\" {}\n"
)

// servers is a cluster whose metrics need no token.
type servers struct {
	*cluster.Cluster
	t *testing.T
}

func start(t *testing.T, nodes int, seals string) servers {
	t.Helper()
	s := servers{cluster.NewWith(t, cluster.Options{Nodes: nodes, Patience: 3, Config: seals}), t}
	for _, n := range s.Nodes {
		s.edit(n, `listener "tcp" {`, "listener \"tcp\" {\n  telemetry { unauthenticated_metrics_access = true }\n")
		s.must(n.Restart(t.Context()))
	}
	return s
}

func (s servers) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s servers) edit(n *cluster.Node, from, to string) {
	s.t.Helper()
	config, err := os.ReadFile(n.Config)
	s.must(err)
	if !strings.Contains(string(config), from) {
		s.t.Fatalf("no %q in\n%s", from, config)
	}
	s.must(os.WriteFile(n.Config, []byte(strings.Replace(string(config), from, to, 1)), 0o600))
}

// initialize initializes a cluster with an auto seal and one recovery key.
func (s servers) initialize() {
	s.t.Helper()
	var keys struct {
		Recovery []string `json:"recovery_keys_b64"`
		Token    string   `json:"root_token"`
	}
	out := s.vault(s.Nodes[0], "operator", "init", "-recovery-shares=1", "-recovery-threshold=1", "-format=json")
	s.must(json.Unmarshal([]byte(out), &keys))
	s.Keys = &cluster.Keys{Shares: keys.Recovery, Threshold: 1, Root: keys.Token}
	s.must(s.AwaitVoters(s.t.Context(), 1))
}

// vault runs a command with the root token, and returns its standard output.
func (s servers) vault(n *cluster.Node, args ...string) string {
	s.t.Helper()
	cmd := s.Vault(s.t.Context(), n, args...)
	if cmd.Stderr = s.t.Output(); s.Keys != nil {
		cmd.Env = append(cmd.Env, "VAULT_TOKEN="+s.Keys.Root)
	}
	out, err := cmd.Output()
	s.must(err)
	return string(out)
}

var padding = regexp.MustCompile(` {2,}`)

// public returns all that the node reports without a token. Table columns are separated by " | ".
func (s servers) public(n *cluster.Node) string {
	s.t.Helper()
	cmd := s.Vault(s.t.Context(), n, "status")
	table, _ := cmd.CombinedOutput()
	all := fmt.Sprintf("%s\nexit code %d\n", padding.ReplaceAll(table, []byte(" | ")), cmd.ProcessState.ExitCode())
	for _, path := range []string{"seal-backend-status", "seal-status", "metrics?format=prometheus"} {
		resp, err := http.Get(n.Addr + "/v1/sys/" + path)
		s.must(err)
		body, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if s.must(err); resp.StatusCode != http.StatusOK {
			s.t.Fatalf("%s: %s: %s", path, resp.Status, body)
		}
		for line := range strings.Lines(string(body)) {
			if strings.HasPrefix(line, "{") || strings.HasPrefix(line, "vault_seal_") {
				all += line
			}
		}
	}
	return all
}

// reports waits until public matches every pattern, and returns it.
func (s servers) reports(n *cluster.Node, patterns ...string) string {
	s.t.Helper()
	var all string
	poll.Within(s.t, poll.Timeout, func() error {
		all = s.public(n)
		if i := slices.IndexFunc(patterns, func(p string) bool { return !regexp.MustCompile("(?m)" + p).MatchString(all) }); i >= 0 {
			return fmt.Errorf("%s does not report %s:\n%s", n.Name, patterns[i], all)
		}
		return nil
	})
	s.t.Logf("%s:\n%s", n.Name, all)
	return all
}

func lacks(t *testing.T, text string, unwanted ...string) {
	t.Helper()
	for _, u := range unwanted {
		if strings.Contains(text, u) {
			t.Errorf("found %q in\n%s", u, text)
		}
	}
}

// startTransit starts a server with a transit key, and returns the stanza of a seal that uses it.
func startTransit(t *testing.T) (servers, string) {
	s := servers{cluster.NewReady(t, 1), t}
	s.vault(s.Nodes[0], "secrets", "enable", "transit")
	s.vault(s.Nodes[0], "write", "-f", "transit/keys/private-key-name")
	return s, fmt.Sprintf("seal \"transit\" {\n  address = %q\n  token = %q\n  key_name = \"private-key-name\"\n  mount_path = \"transit\"\n}\n", s.Nodes[0].Addr, s.Keys.Root)
}

// staticSeal returns the stanza of a static seal, and its key file.
func staticSeal(t *testing.T) (stanza, file string) {
	file = filepath.Join(t.TempDir(), "seal.key")
	if err := os.WriteFile(file, []byte(strings.Repeat("ab", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("seal \"static\" {\n  current_key_id = \"one\"\n  current_key = %q\n}\n", "file://"+file), file
}
