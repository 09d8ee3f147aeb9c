//go:build integration

package downgrade_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A member of a release without comparisons applies markers, is not called equal or different, and is compared after its upgrade.
func TestComparisonBesideAnOldMember(t *testing.T) {
	t.Parallel()
	binary, upgraded := former.Release(t, "b1d21557"), false
	c := cluster.NewWith(t, cluster.Options{Nodes: 3, Patience: 5, Wrap: func(i int, command []string) []string {
		if i == 0 && !upgraded {
			command[0] = binary
		}
		return command
	}})
	if err := errors.Join(c.Ready(t.Context()), c.AwaitVoters(t.Context(), 3)); err != nil {
		t.Fatal(err)
	}
	old := c.Nodes[0]
	vault := func(args ...string) (string, error) {
		cmd := c.Vault(t.Context(), old, args...)
		cmd.Env = append(cmd.Env, "VAULT_TOKEN="+c.Keys.Root)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	run := func(args ...string) {
		t.Helper()
		if out, err := vault(args...); err != nil {
			t.Fatalf("%v: %v: %s", args, err, out)
		}
	}

	run("secrets", "enable", "kv")
	run("kv", "put", "kv/before", "v=1")
	run("operator", "step-down")
	poll.Until(t, "a marker in the old member's log", func() bool {
		files, _ := filepath.Glob(filepath.Join(old.Data, "raft", "raft", "*.wal"))
		for _, file := range files {
			if log, _ := os.ReadFile(file); bytes.Contains(log, []byte("core/digest/")) {
				return true
			}
		}
		return false
	})

	run("kv", "put", "kv/after", "v=1")
	readLocally(t, old.Addr+"/v1/kv/absent", c.Keys.Root)
	report, _ := vault("operator", "doctor", "-format=json") // it fails, because there is no backup
	if !strings.Contains(report, `"nodes"`) || strings.Contains(report, "data_") || strings.Contains(report, "was equal") {
		t.Fatalf("beside an old member, the report is %s", report)
	}

	upgraded = true
	if err := errors.Join(old.Terminate(), old.Restart(t.Context()), c.Unseal(t.Context(), old)); err != nil {
		t.Fatalf("%v\n%s", err, old.Tail())
	}
	poll.Within(t, poll.Timeout, func() error {
		if report, _ := vault("operator", "doctor", "-format=json"); !strings.Contains(report, "Their data was equal") {
			return fmt.Errorf("after the upgrade, the report is %s", report)
		}
		return nil
	})
}
