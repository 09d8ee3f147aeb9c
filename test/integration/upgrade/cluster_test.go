//go:build integration

// Package upgrade_test runs earlier releases before, beside and after the current server. It builds them from the history.
package upgrade_test

import (
	"cmp"
	"errors"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// current selects the server of this source tree.
const current = ""

// mixedCluster has nodes that each run their own binary.
type mixedCluster struct {
	*cluster.Cluster
	t        *testing.T
	binaries []string // by node
}

// newMixedCluster returns an unsealed cluster.
func newMixedCluster(t *testing.T, binaries ...string) *mixedCluster {
	c := startMixedCluster(t, "", binaries...)
	c.must(c.Ready(t.Context()))
	return c
}

// startMixedCluster returns an uninitialized cluster, whose nodes all have config.
func startMixedCluster(t *testing.T, config string, binaries ...string) *mixedCluster {
	c := &mixedCluster{t: t, binaries: binaries}
	selectBinary := func(i int, command []string) []string {
		command[0] = cmp.Or(c.binaries[i], command[0])
		return command
	}
	c.Cluster = cluster.NewWith(t, cluster.Options{Nodes: len(binaries), Config: config, Patience: 5, Wrap: selectBinary})
	return c
}

func (c *mixedCluster) must(errs ...error) {
	c.t.Helper()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatalf("%v\n%s", err, c.Tails())
	}
}

func (c *mixedCluster) active() *cluster.Node {
	c.t.Helper()
	n, err := c.Leader(c.t.Context())
	c.must(err)
	return n
}

func (c *mixedCluster) client(n *cluster.Node) *api.Client {
	client, err := n.Client(c.Keys.Root)
	c.must(err)
	return client
}

// vault runs a command against the active node, with the unseal keys on stdin.
func (c *mixedCluster) vault(args string, more ...string) string {
	c.t.Helper()
	cmd := c.Vault(c.t.Context(), c.active(), append(strings.Fields(args), more...)...)
	cmd.Env = append(cmd.Env, "VAULT_TOKEN="+c.Keys.Root)
	cmd.Stdin = strings.NewReader(strings.Join(c.Keys.Shares, "\n"))

	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// restart starts node i with binary, and leaves it sealed.
func (c *mixedCluster) restart(i int, binary string) error {
	c.binaries[i] = binary
	return c.Nodes[i].Restart(c.t.Context())
}

// install restarts node i with binary, and unseals it.
func (c *mixedCluster) install(i int, binary string) {
	c.t.Helper()
	c.must(c.restart(i, binary))
	c.must(c.Unseal(c.t.Context(), c.Nodes[i]))
}
