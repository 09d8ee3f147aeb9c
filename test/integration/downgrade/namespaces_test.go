//go:build integration

package downgrade_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// namespaceCluster has nodes that run this release or 96dfe09b, which cannot read a namespace log.
type namespaceCluster struct {
	*cluster.Cluster
	t     *testing.T
	old   []bool // by node
	count int    // the namespaces are n0 to n<count-1>
}

func newNamespaceCluster(t *testing.T, old ...bool) *namespaceCluster {
	binary := former.Release(t, "96dfe09b")
	c := &namespaceCluster{t: t, old: old}
	c.Cluster = cluster.NewWith(t, cluster.Options{Nodes: len(old), Patience: 5, Wrap: func(i int, command []string) []string {
		if c.old[i] {
			command[0] = binary
		}
		return command
	}})
	c.must(c.Ready(t.Context()))
	return c
}

func (c *namespaceCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatalf("%v\n%s", err, c.Tails())
	}
}

func (c *namespaceCluster) active() *cluster.Node {
	n, err := c.Leader(c.t.Context())
	c.must(err)
	return n
}

func (c *namespaceCluster) client(n *cluster.Node) *api.Client {
	client, err := n.Client(c.Keys.Root)
	c.must(err)
	return client
}

// vault runs a command against the active node, with the unseal keys on stdin.
func (c *namespaceCluster) vault(args string, more ...string) string {
	c.t.Helper()
	cmd := c.Vault(c.t.Context(), c.active(), append(strings.Fields(args), more...)...)
	cmd.Env, cmd.Stdin = append(cmd.Env, "VAULT_TOKEN="+c.Keys.Root), strings.NewReader(strings.Join(c.Keys.Shares, "\n"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (c *namespaceCluster) start(i int, old bool) {
	c.t.Helper()
	c.old[i] = old
	c.must(errors.Join(c.Nodes[i].Restart(c.t.Context()), c.Unseal(c.t.Context(), c.Nodes[i])))
}

// change creates namespaces, deletes one, and locks the last.
func (c *namespaceCluster) change(creates int) {
	client := c.client(c.active())
	c.awaitReports(client)
	for range creates {
		_, err := client.Logical().Write(fmt.Sprint("sys/namespaces/n", c.count), nil)
		c.must(err)
		c.count++
	}
	c.vault("namespace create", fmt.Sprint("deleted", c.count))
	c.vault("namespace delete", fmt.Sprint("deleted", c.count))
	c.vault("namespace lock", fmt.Sprint("n", c.count-1))
}

// awaitReports waits until the active node knows each member's release. A poll of a member that has just restarted may fail.
func (c *namespaceCluster) awaitReports(client *api.Client) {
	start := time.Now()
	poll.Within(c.t, poll.Timeout, func() error {
		status, err := client.Sys().HAStatus() // polls the members
		if err != nil {
			return err
		}

		reported := 1 // the active node has no echo
		for _, n := range status.Nodes {
			if n.LastEcho != nil && n.LastEcho.After(start) {
				reported++
			}
		}
		if reported < len(c.Nodes) {
			return fmt.Errorf("%d of %d nodes have reported", reported, len(c.Nodes))
		}
		return nil
	})
}

// check returns an error unless every node serves the result of the last change.
func (c *namespaceCluster) check() error {
	for _, n := range c.Nodes {
		client := c.client(n).Logical()
		list, err := client.List("sys/namespaces")
		if err != nil {
			return err
		}
		if list == nil || len(list.Data["keys"].([]any)) != c.count {
			c.t.Fatalf("%s does not list %d namespaces", n.Name, c.count)
		}
		if _, err := client.Read(fmt.Sprint("n", c.count-1, "/sys/mounts")); err == nil {
			c.t.Fatalf("%s serves a locked namespace", n.Name)
		} else if !strings.Contains(err.Error(), "is locked") {
			return err
		}
	}
	return nil
}

// snapshot saves a snapshot, and checks whether it contains a namespace log.
func (c *namespaceCluster) snapshot(wantLog bool) (file string) {
	c.t.Helper()
	file = filepath.Join(c.t.TempDir(), "snapshot")
	c.must(c.saveSnapshot(file, wantLog))
	return file
}

func (c *namespaceCluster) saveSnapshot(file string, wantLog bool) error {
	c.vault("operator raft snapshot save", file)
	return c.checkSnapshot(file, wantLog)
}

func (c *namespaceCluster) checkSnapshot(file string, wantLog bool) error {
	data, err := os.ReadFile(file)
	c.must(err)
	r, err := gzip.NewReader(bytes.NewReader(data))
	c.must(err)
	data, err = io.ReadAll(r)
	c.must(err)
	if got := bytes.Contains(data, []byte("core/namespace/log/")); got != wantLog {
		return fmt.Errorf("has a namespace log: %v, want %v", got, wantLog)
	}
	return nil
}

func TestNamespacesInMixedCluster(t *testing.T) {
	c := newNamespaceCluster(t, false, true, true)
	c.change(300)
	c.must(c.check())
	c.vault("operator step-down")
	poll.Within(t, poll.Timeout, func() error {
		if c.active() == c.Nodes[0] {
			return errors.New("no node of the earlier release is active")
		}
		return nil
	})
	for i := 1; i < 3; i++ { // a rolling upgrade
		c.change(2)
		c.must(c.check())
		c.snapshot(false)
		c.must(c.Nodes[i].Terminate())
		c.start(i, false)
	}
	c.change(2)
	c.must(c.check())
	file := c.snapshot(true)

	c.change(2) // a rollback to a snapshot
	c.must(c.check())
	c.vault("operator raft snapshot restore", file)
	c.count -= 2
	poll.Within(t, poll.Timeout, c.check)

	standby := 0
	if c.active() == c.Nodes[0] {
		standby = 1
	}
	c.change(2) // a downgrade after a crash
	c.snapshot(true)
	c.Nodes[standby].Kill()
	c.start(standby, true)
	poll.Within(t, poll.Timeout, func() error { return errors.Join(c.check(), c.saveSnapshot(file, false)) })

	c.must(c.Nodes[standby].Terminate())
	c.start(standby, false)
	c.change(2) // a downgrade after a clean stop
	c.snapshot(true)
	c.must(c.Nodes[standby].Terminate())
	c.snapshot(false)
	c.start(standby, true)
	c.must(c.check())
}

// The standbys stop first, so the active node cannot convert a log at its own shutdown.
func TestNamespacesWhenAllNodesStop(t *testing.T) {
	for name, stoppedBefore := range map[string]int{"right after a change": 0, "around a change": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newNamespaceCluster(t, false, false, false)
			c.change(255)
			client := c.client(c.active())
			for i, n := range []int{2, 1, 0} {
				for ; i == stoppedBefore && c.count < 258; c.count++ { // only the last starts a log, and standbys apply it late
					_, err := client.Logical().Write(fmt.Sprint("sys/namespaces/n", c.count), nil)
					c.must(err)
				}
				c.must(c.Nodes[n].Terminate())
			}
			c.start(1, true)
			c.start(2, true)
			c.active() // not node 0, which may have an uncommitted conversion
			c.start(0, true)
			c.change(1)
			c.must(c.check())
		})
	}
}

func TestFinalBackupHasNoNamespaceLog(t *testing.T) {
	c, dir := newNamespaceCluster(t, false), t.TempDir()
	c.change(300)
	c.vault("write sys/storage/raft/snapshot-auto/config/local storage_type=local interval=1h retain=1 local_max_space=100000000", "path_prefix="+dir)
	c.vault("operator raft snapshot backup")
	c.must(c.Nodes[0].Terminate())
	files, _ := filepath.Glob(filepath.Join(dir, "*.snap"))
	if len(files) == 0 {
		t.Fatal("there is no snapshot")
	}
	c.must(c.checkSnapshot(files[len(files)-1], false))
}

func TestNamespacesOnSingleNode(t *testing.T) {
	c := newNamespaceCluster(t, false)
	c.change(300)
	c.Nodes[0].Kill()
	c.start(0, true)
	c.active()
	if c.check() == nil {
		t.Fatal("the earlier release serves requests from a namespace log")
	}
	for _, old := range []bool{false, true, false, true} {
		c.must(c.Nodes[0].Terminate())
		c.start(0, old)
		c.active()
		c.must(c.check())
		c.change(2)
	}
}

func TestNamespacesInSnapshotsAndExports(t *testing.T) {
	c := newNamespaceCluster(t, false)
	c.change(300)
	c.vault("secrets enable -namespace=n298 kv")
	c.vault("write n298/kv/a v=saved")
	snapshot, export := c.snapshot(true), filepath.Join(t.TempDir(), "export")
	c.vault("operator export -unencrypted", export)
	if out := c.vault("operator raft snapshot verify -format=json", snapshot); !strings.Contains(out, "n299/") || strings.Contains(out, "deleted300/") {
		t.Errorf("verify reports:\n%s", out)
	}

	c.vault("secrets disable -namespace=n298 kv") // so that the read must find the mount through the snapshot's tree
	c.vault("secrets enable -namespace=n298 kv")
	id := c.vault("operator raft snapshot load -field=snapshot_id", snapshot)
	if got := c.vault("read -field=v -snapshot-id="+id, "n298/kv/a"); got != "saved" {
		t.Errorf("the loaded snapshot has %q", got)
	}

	for _, old := range []bool{true, false} {
		empty := newNamespaceCluster(t, old)
		empty.vault("operator import", export)
		empty.Keys.Root, empty.count = c.Keys.Root, c.count
		poll.Within(t, poll.Timeout, empty.check)
	}

	used := newNamespaceCluster(t, false)
	used.change(300)
	used.snapshot(true)
	used.vault("operator import -namespace=n0", export)
	used.must(used.check())
	if got := used.vault("read -field=v n0/n298/kv/a"); got != "saved" {
		t.Errorf("the imported secret is %q", got)
	}
}
