//go:build integration

package downgrade_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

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

func TestAuditSearchBesideAnOldMember(t *testing.T) {
	t.Parallel()
	binary := former.Release(t, "96dfe09b")
	for old, role := range []string{"active", "standby"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			c := cluster.NewWith(t, cluster.Options{Nodes: 3, Patience: 5,
				Node: func(i int) string {
					return fmt.Sprintf(`audit "file" "main" { file_path = %q }`, filepath.Join(dir, fmt.Sprint(i)))
				},
				Wrap: func(i int, command []string) []string {
					if i == old {
						command[0] = binary
					}
					return command
				}})
			if err := c.Ready(t.Context()); err != nil {
				t.Fatal(err)
			}
			if err := c.AwaitVoters(t.Context(), 3); err != nil {
				t.Fatal(err)
			}
			want := func(node, code int, pattern string, args ...string) {
				t.Helper()
				poll.Within(t, poll.Timeout, func() error {
					cmd := c.Vault(t.Context(), c.Nodes[node], args...)
					cmd.Env = append(cmd.Env, "VAULT_TOKEN="+c.Keys.Root)
					if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !regexp.MustCompile("(?s)"+pattern).Match(out) {
						return fmt.Errorf("%v: %v: %s", args, cmd.ProcessState, out)
					}
					return nil
				})
			}
			current := 1 - old
			want(0, 0, "", "secrets", "enable", "kv")
			for i, n := range c.Nodes {
				readLocally(t, fmt.Sprint(n.Addr, "/v1/kv/", i), c.Keys.Root)
			}
			search := []string{"audit", "search", "-from=1h", "kv/"}
			want(current, 3, fmt.Sprintf("vault-%d .*older release.*kv/2.*kv/%d", old, current), search...)
			want(old, 3, fmt.Sprintf("Only node vault-%d .*kv/%[1]d", old), search...)
			if err := c.Nodes[2].Pause(); err != nil {
				t.Fatal(err)
			}
			defer c.Nodes[2].Kill()
			want(current, 3, fmt.Sprintf("vault-2 .*(in time|unreachable).*kv/%d", current), search...)
		})
	}
}
