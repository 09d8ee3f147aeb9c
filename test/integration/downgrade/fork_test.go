//go:build integration

package downgrade_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A member of c61b628d does not confirm its leader's timeline, so its hash must give that leader the majority.
func TestOldMembersHashDecidesAFork(t *testing.T) {
	t.Parallel()
	binary := former.Release(t, "c61b628d")
	c := cluster.NewWith(t, cluster.Options{Nodes: 3, Wrap: func(i int, command []string) []string {
		if i == 1 {
			command[0] = binary
		}
		return command
	}})
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	must(c.Ready(t.Context()), c.AwaitVoters(t.Context(), 3))
	leader, old, forked := c.Nodes[0], c.Nodes[1], c.Nodes[2]

	// The old member stays sealed, so that it does not lead.
	restartAndWrite := func(partner *cluster.Node) {
		must(leader.Restart(t.Context()), partner.Restart(t.Context()), c.Unseal(t.Context(), leader))
		client, err := leader.Client(c.Keys.Root)
		must(err)
		poll.Within(t, poll.Timeout, func() error { return client.Sys().PutPolicy(partner.Name, "# empty") })
	}

	old.Kill()
	leader.Kill()
	image := filepath.Join(t.TempDir(), "image")
	must(exec.Command("cp", "-a", leader.Data, image).Run())
	restartAndWrite(forked)
	must(forked.Terminate())

	leader.Kill()
	must(os.RemoveAll(leader.Data), os.Rename(image, leader.Data))
	restartAndWrite(old)

	must(forked.Restart(t.Context()))
	poll.Until(t, "the forked node has given up its data", func() bool {
		copies, _ := filepath.Glob(filepath.Join(forked.Data, "raft", "mismatch-*")) // the pattern is valid
		return len(copies) > 0
	})
}
