//go:build integration

package downgrade_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A member of c61b628d does not confirm its leader's timeline, so its hash must give that leader the majority.
func TestOldMembersHashDecidesAFork(t *testing.T) {
	t.Parallel()
	c := startForked(t, "c61b628d")

	poll.Until(t, "the forked node has given up its data", func() bool { return c.hasSavedCopy(c.forked) })
}

// A member of b1d21557 shows nobody whose history it has. Any change of the voters would decide in its place.
func TestVotersStayWhileAForkIsUndecided(t *testing.T) {
	t.Parallel()
	c := startForked(t, "b1d21557")
	client, err := c.leader.Client(c.Keys.Root)
	c.must(err)
	reportsMismatch := func() bool {
		report, _ := client.Logical().Read("sys/doctor")
		return report != nil && strings.Contains(fmt.Sprint(report.Data), "data_mismatch")
	}
	poll.Until(t, "the leader knows of the fork", reportsMismatch)

	wantRefusal := func(change string, err error) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), "data-mismatch.md") {
			t.Errorf("%s: got %v, want a refusal that names the runbook", change, err)
		}
	}
	remove := func(n *cluster.Node) error {
		_, err := client.Logical().Write("sys/storage/raft/remove-peer", map[string]any{"server_id": n.Name})
		return err
	}
	wantRefusal("remove the forked node", remove(c.forked))
	wantRefusal("remove the leader", remove(c.leader))

	// In the next term, the leader has not heard from the forked node.
	c.forked.Kill()
	c.must(c.old.Pause())
	poll.Until(t, "the leader has stepped down", func() bool {
		log, err := os.ReadFile(c.leader.Log())
		c.must(err)
		return bytes.LastIndex(log, []byte("no longer active")) > bytes.LastIndex(log, []byte("this node is active"))
	})
	c.must(c.old.Resume())
	_, err = c.Leader(t.Context())
	c.must(err)
	wantRefusal("join", c.Unseal(t.Context(), c.spare))
	poll.Until(t, "the doctor reports the fork of a node that is down", reportsMismatch)

	if c.hasSavedCopy(c.forked) {
		t.Error("the forked node has given up its data")
	}
}

// forkedCluster has three voters: the leader, a sealed one of an earlier release with the same history, and a forked one.
type forkedCluster struct {
	*cluster.Cluster
	t                   *testing.T
	leader, old, forked *cluster.Node
	spare               *cluster.Node // it runs, but has not joined
}

func startForked(t *testing.T, release string) *forkedCluster {
	binary := former.Release(t, release)
	c := &forkedCluster{t: t}
	c.Cluster = cluster.NewWith(t, cluster.Options{Nodes: 4, Wrap: func(i int, command []string) []string {
		if i == 1 {
			command[0] = binary
		}
		return command
	}})
	c.leader, c.old, c.forked, c.spare = c.Nodes[0], c.Nodes[1], c.Nodes[2], c.Nodes[3]

	_, err := c.Init(t.Context(), 1, 1)
	c.must(err)
	for _, n := range c.Nodes[:3] {
		c.must(c.Unseal(t.Context(), n))
	}
	c.must(c.AwaitVoters(t.Context(), 3))

	c.old.Kill()
	c.leader.Kill()
	image := filepath.Join(t.TempDir(), "image")
	c.must(exec.Command("cp", "-a", c.leader.Data, image).Run())
	c.restartAndWrite(c.forked)
	c.must(c.forked.Terminate())

	c.leader.Kill()
	forkedTerm := max(c.lastElection(c.leader), c.lastElection(c.forked))
	c.must(os.RemoveAll(c.leader.Data), os.Rename(image, c.leader.Data))
	c.restartAndWrite(c.old)

	// On a busy machine, the first history can need more elections. Its node would then depose the leader, which is another case.
	for c.lastElection(c.leader) < forkedTerm {
		c.old.Kill()
		c.leader.Kill()
		c.restartAndWrite(c.old)
	}

	c.must(c.forked.Restart(t.Context()))
	return c
}

// restartAndWrite leaves the partner sealed, so that it does not lead.
func (c *forkedCluster) restartAndWrite(partner *cluster.Node) {
	ctx := c.t.Context()
	c.must(c.leader.Restart(ctx), partner.Restart(ctx), c.Unseal(ctx, c.leader))

	client, err := c.leader.Client(c.Keys.Root)
	c.must(err)
	poll.Within(c.t, poll.Timeout, func() error { return client.Sys().PutPolicy(partner.Name, "# empty") })
}

// lastElection returns the term in which a node last stood for election, or 0.
func (c *forkedCluster) lastElection(n *cluster.Node) int {
	log, err := os.ReadFile(n.Log())
	c.must(err)

	elections := regexp.MustCompile(`(?:starting election|election won): term=(\d+)`).FindAllSubmatch(log, -1)
	if len(elections) == 0 {
		return 0
	}
	term, err := strconv.Atoi(string(elections[len(elections)-1][1]))
	c.must(err)
	return term
}

func (c *forkedCluster) hasSavedCopy(n *cluster.Node) bool {
	copies, _ := filepath.Glob(filepath.Join(n.Data, "raft", "mismatch-*")) // the pattern is valid
	return len(copies) > 0
}

func (c *forkedCluster) must(errs ...error) {
	c.t.Helper()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatal(err)
	}
}
