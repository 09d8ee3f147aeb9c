//go:build integration

package downgrade_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/observe/history"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A member of the first release keeps no history. The report says so, and still has its replication lag.
func TestHistoryNamesAnOldMember(t *testing.T) {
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
	hasData := func(values []*uint64) bool {
		return slices.ContainsFunc(values, func(v *uint64) bool { return v != nil })
	}
	poll.Within(t, poll.Timeout, func() error {
		cmd := c.Vault(t.Context(), c.Nodes[0], "read", "-format=json", "sys/metrics/history")
		cmd.Env = append(cmd.Env, "VAULT_TOKEN="+c.Keys.Root)
		out, err := cmd.CombinedOutput()
		var resp struct{ Data history.Report }
		if err != nil || json.Unmarshal(out, &resp) != nil || len(resp.Data.Nodes) != 2 {
			t.Fatalf("%v: %s", err, out)
		}
		n := resp.Data.Nodes[1]
		if n.State == history.Unsupported && hasData(n.Lag) && !hasData(n.Requests) {
			return nil
		}
		return fmt.Errorf("the old member is %s; has lag: %v; has requests: %v", n.State, hasData(n.Lag), hasData(n.Requests))
	})
}
