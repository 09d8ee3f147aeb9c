//go:build integration

package downgrade_test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A member of the first release could not read several seals, so the change waits for its upgrade.
func TestChangeOfSealsWaitsForAnOldMember(t *testing.T) {
	t.Parallel()
	old := former.Release(t, former.First)
	c := cluster.NewWith(t, cluster.Options{Nodes: 2, Patience: 5, Wrap: func(i int, command []string) []string {
		if i == 1 {
			command[0] = old
		}
		return command
	}})
	if err := c.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	n := c.Nodes[0]
	config, err := os.ReadFile(n.Config)
	if err != nil {
		t.Fatal(err)
	}
	config = fmt.Appendf(config, "\nenable_multiseal = true\nseal \"shamir\" {}\nseal \"static\" {\n current_key_id = \"one\"\n current_key = %q\n}\n", strings.Repeat("ab", 32))
	if err := os.WriteFile(n.Config, config, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(n.PID(), syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the reload", func() bool {
		cmd := c.Vault(t.Context(), n, "operator", "seals", "apply", "-init")
		cmd.Env = append(cmd.Env, "VAULT_TOKEN="+c.Keys.Root)
		out, err := cmd.CombinedOutput()
		refused := err != nil && strings.Contains(string(out), `"vault-1"`) && strings.Contains(string(out), "older release")
		if !refused && !strings.Contains(string(out), "Nothing to apply") {
			t.Fatalf("%v: %s", err, out)
		}
		return refused
	})
}
