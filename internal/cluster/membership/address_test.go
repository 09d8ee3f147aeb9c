package membership

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	servers "github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// moveTimeout allows for several elections, and for Raft's backoff after a peer was unreachable.
const moveTimeout = 90 * time.Second

// movingCluster is a cluster of server processes whose addresses change.
type movingCluster struct {
	*servers.Cluster
	t *testing.T
}

func newMovingCluster(t *testing.T, nodes int) movingCluster {
	t.Parallel()
	bin, err := servers.BuildServer(t.Context(), t.Output())
	c := movingCluster{t: t}
	c.must(err)
	c.Cluster = servers.NewWith(t, servers.Options{Nodes: nodes, Patience: 3, BinDir: bin})
	c.must(c.Ready(t.Context()))
	return c
}

func (c movingCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c movingCluster) client(n *servers.Node) *api.Client {
	client, err := n.Client(c.Keys.Root)
	c.must(err)
	return client
}

// replaceConfig replaces text in the configuration of n.
func (c movingCluster) replaceConfig(n *servers.Node, old, text string) {
	config, err := os.ReadFile(n.Config)
	c.must(err)
	c.must(os.WriteFile(n.Config, bytes.ReplaceAll(config, []byte(old), []byte(text)), 0o600))
}

// move stops all the nodes, and then starts them, sealed, at new addresses.
func (c movingCluster) move(nodes ...*servers.Node) {
	for _, n := range nodes {
		if n.Running() {
			c.must(n.Terminate())
		}
		addr := freeport.Addr(c.t)
		c.replaceConfig(n, n.ClusterAddr+`"`, addr+`"`)
		n.ClusterAddr = addr
	}
	for _, n := range nodes {
		c.must(n.Restart(c.t.Context()))
	}
}

// unseal retries, because a node that was killed may have to catch up first.
func (c movingCluster) unseal(nodes ...*servers.Node) {
	for _, n := range nodes {
		poll.Within(c.t, moveTimeout, func() error { return c.Unseal(c.t.Context(), n) })
	}
}

// awaitListed waits until the member list, as read through n, has every node as a voter at its ClusterAddr.
func (c movingCluster) awaitListed(n *servers.Node) {
	c.t.Helper()
	poll.Within(c.t, moveTimeout, func() error {
		secret, err := c.client(n).Logical().Read("sys/storage/raft/configuration")
		if err != nil {
			return err
		}
		list := secret.Data["config"].(map[string]any)["servers"].([]any)
		for _, want := range c.Nodes {
			if !slices.ContainsFunc(list, func(entry any) bool {
				s := entry.(map[string]any)
				return s["node_id"] == want.Name && s["address"] == want.ClusterAddr && s["voter"] == true
			}) {
				return fmt.Errorf("%s is not a voter at %s: %v", want.Name, want.ClusterAddr, list)
			}
		}
		return nil
	})
}

// awaitWarning waits until the status of n has a warning that contains want, or has none if want is empty.
func (c movingCluster) awaitWarning(n *servers.Node, want string) {
	c.t.Helper()
	poll.Within(c.t, moveTimeout, func() error {
		status, err := c.client(n).Sys().SealStatus()
		if err != nil {
			return err
		}
		if got := strings.Join(status.Warnings, "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			return fmt.Errorf("%s warns %q, want %q", n.Name, got, want)
		}
		return nil
	})
}

func TestSingleNodeMoves(t *testing.T) {
	c := newMovingCluster(t, 1)
	n := c.Nodes[0]
	var snapshot bytes.Buffer
	c.must(c.client(n).Sys().RaftSnapshot(&snapshot))
	c.move(n)
	c.unseal(n)
	c.awaitListed(n)
	c.must(c.client(n).Sys().RaftSnapshotRestore(&snapshot, false))
	c.awaitListed(n)
}

func TestMembersMove(t *testing.T) {
	c := newMovingCluster(t, 3)
	first, second, third := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	var snapshot bytes.Buffer
	c.must(c.client(first).Sys().RaftSnapshot(&snapshot))

	t.Log("a sealed follower")
	c.move(third)
	c.awaitListed(first)
	c.unseal(third)
	c.awaitWarning(third, "")

	t.Log("a restore keeps the new address")
	leader, err := c.Leader(t.Context())
	c.must(err)
	c.must(c.client(leader).Sys().RaftSnapshotRestore(&snapshot, false))
	c.awaitListed(third)

	t.Log("a majority at once, with the leader")
	c.move(first, second)
	c.awaitListed(third)
	c.unseal(first, second)
	c.awaitListed(first)
	c.awaitListed(second)
}

// The node that stays has the longer log, so it alone can be elected. It needs the vote of the node that moved.
func TestMoveWithoutLeader(t *testing.T) {
	c := newMovingCluster(t, 2)
	leader, err := c.Leader(t.Context())
	c.must(err)
	follower := c.Nodes[1-slices.Index(c.Nodes, leader)]
	follower.Kill()
	client := c.client(leader)
	client.SetMaxRetries(0)
	if client.Sys().PutPolicy("uncommitted", `path "a" { capabilities = ["read"] }`) == nil {
		t.Fatal("a write succeeded without a quorum")
	}
	c.move(follower)
	c.awaitListed(leader)
}

func TestAllMembersMove(t *testing.T) {
	c := newMovingCluster(t, 2)
	c.move(c.Nodes...)
	c.unseal(c.Nodes[0])
	response, err := http.Get(c.Nodes[0].Addr + "/v1/sys/health?standbyok=true")
	c.must(err)
	c.must(response.Body.Close())
	if response.StatusCode != 474 {
		t.Errorf("the health of a node that is cut off is %d, want 474", response.StatusCode)
	}
	var peers []string
	for _, n := range c.Nodes {
		c.awaitWarning(n, "raft/peers.json")
		peers = append(peers, fmt.Sprintf(`{"id": %q, "address": %q}`, n.Name, n.ClusterAddr))
	}
	for _, n := range c.Nodes {
		n.Kill()
		c.must(os.WriteFile(n.Data+"/raft/peers.json", []byte("["+strings.Join(peers, ",")+"]"), 0o600))
	}
	for _, n := range c.Nodes {
		c.must(n.Restart(t.Context()))
	}
	c.unseal(c.Nodes...)
	c.awaitListed(c.Nodes[0])
}

func TestWrongAddressIsRefused(t *testing.T) {
	c := newMovingCluster(t, 3)
	n, advertised := c.Nodes[2], c.Nodes[2].ClusterAddr
	for addr, want := range map[string]string{c.Nodes[1].ClusterAddr: "is the address of the member", freeport.Addr(c.t): "Set cluster_addr"} {
		n.Kill()
		c.replaceConfig(n, "https://"+advertised, "https://"+addr) // it still listens at the listed address
		advertised = addr
		c.must(n.Restart(t.Context()))
		c.awaitWarning(n, want)
		c.awaitListed(c.Nodes[0])
	}
}

func TestCopyOfMemberIsRefused(t *testing.T) {
	c := newMovingCluster(t, 2)
	original := c.Nodes[1]
	clone := servers.NewWith(t, servers.Options{BinDir: c.BinDir}).Nodes[0]
	clone.Kill()
	c.must(original.Terminate())
	c.must(os.RemoveAll(clone.Data))
	c.must(os.CopyFS(clone.Data, os.DirFS(original.Data)))
	c.must(original.Restart(t.Context()))
	c.unseal(original)
	c.awaitListed(original)

	c.replaceConfig(clone, `node_id = "`+clone.Name, `node_id = "`+original.Name)
	c.must(clone.Restart(t.Context()))
	c.awaitWarning(clone, http.StatusText(statusDuplicate))
	c.awaitListed(original)
}

func TestPodNameCannotChange(t *testing.T) {
	n, m := withoutLoops(t)
	n.Addresses.podByAddress = true
	if err := m.Store.SetAddress(t.Context(), n.Roster.id, "vault-0.old:8201"); err != nil {
		t.Fatal(err)
	}
	for addr, allowed := range map[string]bool{"vault-0.new:8301": true, "vault-1.old:8201": false} {
		if err := n.Addresses.update(t.Context(), m, n.Roster.id, addr); (err == nil) != allowed {
			t.Errorf("move to %s: %v", addr, err)
		}
	}
}
