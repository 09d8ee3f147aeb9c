//go:build integration

package upgrade_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const refusal = "upgrade through ca12fa1bb, or stop all nodes"

// load writes secrets through every node.
type load struct {
	c    *mixedCluster
	stop func()

	mu           sync.Mutex
	acknowledged []string
}

func startLoad(c *mixedCluster) *load {
	const maxWrites = 20_000 // for each node

	c.vault("secrets enable kv")
	ctx, cancel := context.WithCancel(c.t.Context())
	var writers sync.WaitGroup
	l := &load{c: c, stop: func() { cancel(); writers.Wait() }}
	c.t.Cleanup(l.stop)

	for _, n := range c.Nodes {
		client := c.client(n).Logical()
		writers.Go(func() {
			for i := 0; i < maxWrites && timing.Sleep(ctx, 10*time.Millisecond); i++ {
				name := fmt.Sprint(n.Name, "-", i)
				if _, err := client.WriteWithContext(ctx, "kv/"+name, map[string]any{"v": name}); err != nil {
					continue
				}

				l.mu.Lock()
				l.acknowledged = append(l.acknowledged, name)
				l.mu.Unlock()
			}
		})
	}
	return l
}

func (l *load) writesThrough(n *cluster.Node) (count int) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, name := range l.acknowledged {
		if strings.HasPrefix(name, n.Name+"-") {
			count++
		}
	}
	return count
}

// awaitWrites waits until each of the nodes has acknowledged more writes.
func (l *load) awaitWrites(nodes ...*cluster.Node) {
	l.c.t.Helper()
	for _, n := range nodes {
		before := l.writesThrough(n)
		poll.Until(l.c.t, n.Name+" accepts writes", func() bool { return l.writesThrough(n) >= before+10 })
	}
}

// wantNothingLost stops the load, and reads each acknowledged write from every node.
func (l *load) wantNothingLost() {
	l.stop()
	for _, n := range l.c.Nodes {
		client := l.c.client(n).Logical()
		for _, name := range l.acknowledged {
			secret, err := client.Read("kv/" + name)
			l.c.must(err)
			if secret == nil || secret.Data["v"] != name {
				l.c.t.Fatalf("%s has lost %s", n.Name, name)
			}
		}
	}
	l.c.t.Logf("all nodes have the %d acknowledged writes", len(l.acknowledged))
}

// The active node goes first, so that each release leads the other. The namespaces are enough for a log.
func TestRollingUpgradeUnderLoad(t *testing.T) {
	released := former.Release(t, former.Commit)
	c := &namespaceCluster{mixedCluster: newMixedCluster(t, released, released, released)}
	c.change(300)
	load := startLoad(c.mixedCluster)

	for slices.Contains(c.binaries, released) {
		next := slices.Index(c.Nodes, c.active())
		if c.binaries[next] == current {
			next = slices.Index(c.binaries, released)
		}

		c.install(next, current)
		load.awaitWrites(c.Nodes...)
		c.must(c.AwaitVoters(t.Context(), 3))
		c.change(1)
		poll.Within(t, poll.Timeout, c.check)
	}

	load.wantNothingLost()
}

func TestOlderPeersAreRefused(t *testing.T) {
	older := former.Release(t, "c61b628d")
	c := newMixedCluster(t, older, older, older)
	load := startLoad(c)
	first, rest := c.Nodes[0], c.Nodes[1:]

	t.Log("the first upgraded node exits, and the others keep serving")
	err := c.restart(0, current)
	if err == nil || !strings.Contains(err.Error(), refusal) {
		t.Fatalf("got %v, want a refusal\n%s", err, first.Tail())
	}
	first.Kill()
	load.awaitWrites(rest...)

	t.Log("the node rejoins with the release that the message names")
	c.install(0, former.Release(t, former.Commit))
	load.awaitWrites(c.Nodes...)

	t.Log("the next upgrade is refused too, until no older node is left")
	c.install(1, former.Release(t, former.Commit))
	if err := c.restart(0, current); err == nil || !strings.Contains(err.Error(), refusal) {
		t.Fatalf("got %v, want a refusal\n%s", err, first.Tail())
	}
	first.Kill()
	load.awaitWrites(rest...)

	t.Log("after all nodes have stopped, the upgraded ones serve, and refuse the one that was forgotten")
	for _, n := range c.Nodes {
		c.must(n.Terminate())
	}
	c.must(c.restart(0, current), c.restart(1, current))
	c.must(c.Unseal(t.Context(), c.Nodes[0]), c.Unseal(t.Context(), c.Nodes[1]))
	load.awaitWrites(c.Nodes[:2]...)
	c.must(c.restart(2, older))
	poll.Until(t, "the doctor names the older node", func() bool {
		report, _ := c.client(first).Logical().Read("sys/doctor")
		return report != nil && strings.Contains(fmt.Sprint(report.Data), "Node vault-2 is refused until you upgrade it")
	})

	t.Log("they also come back after a power cut")
	c.Nodes[0].Kill()
	c.Nodes[1].Kill()
	c.must(c.restart(0, current), c.restart(1, current))
	c.must(c.Unseal(t.Context(), c.Nodes[0]), c.Unseal(t.Context(), c.Nodes[1]))
	load.awaitWrites(c.Nodes[:2]...)

	c.install(2, current)
	load.awaitWrites(c.Nodes...)
	load.wantNothingLost()
}

// A new pod's network can take seconds to work. If the pod became ready meanwhile, Kubernetes would replace the next one.
func TestNodeStaysSealedUntilItMeetsOlderPeers(t *testing.T) {
	older := former.Release(t, "c61b628d")
	seal := fmt.Sprintf("seal \"static\" {\n  current_key_id = \"1\"\n  current_key = %q\n}\n", strings.Repeat("ab", 32))
	c := startMixedCluster(t, seal, older, older, older)
	first, rest := c.Nodes[0], c.Nodes[1:]

	client, err := first.Client("")
	c.must(err)
	keys, err := client.Sys().Init(&api.InitRequest{RecoveryShares: 1, RecoveryThreshold: 1})
	c.must(err)
	c.Keys = &cluster.Keys{Root: keys.RootToken}
	c.must(c.AwaitVoters(t.Context(), 3))
	load := startLoad(c)

	c.must(first.Terminate(), rest[0].Pause(), rest[1].Pause())
	c.must(c.restart(0, current))
	for start := time.Now(); time.Since(start) < 3*time.Second; timing.Sleep(t.Context(), 100*time.Millisecond) {
		status, err := client.Sys().SealStatus()
		c.must(err)
		if !status.Sealed {
			t.Fatal("the node has unsealed itself")
		}
	}

	c.must(rest[0].Resume(), rest[1].Resume())
	poll.Until(t, "the node has exited", func() bool { return !first.Running() && strings.Contains(first.Tail(), refusal) })
	first.Kill()
	load.awaitWrites(rest...)

	t.Log("after all nodes have stopped, they unseal themselves")
	c.must(rest[0].Terminate(), rest[1].Terminate())
	c.must(c.restart(0, current), c.restart(1, current), c.restart(2, current))
	load.awaitWrites(c.Nodes...)
	load.wantNothingLost()
}
