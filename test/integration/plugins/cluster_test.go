//go:build services

package plugins

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// runsOn checks which node has started the process of a mount.
func runsOn(t *testing.T, c client, mount string, n *cluster.Node) {
	t.Helper()
	equal(t, "parent of the plugin", c.read(t, mount+"/info").Data["parent"], n.PID())
}

func TestStandbyForwardsAndTakesOver(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := newServer(t, serverOptions{nodes: 3})
	leader, err := s.Leader(t.Context())
	must(t, err)
	standby := s.rootOn(t, s.Nodes[(slices.Index(s.Nodes, leader)+1)%3])
	p, m := mountSample(t, s, "secret")
	_, auth := mountSample(t, s, "auth")

	standby.write(t, m+"/config", object{"value": "one"})
	equal(t, "config", standby.read(t, m+"/config").Data["value"], "one")
	secret, token := standby.read(t, m+"/creds"), login(t, standby, auth, nil).ClientToken
	standby.withToken(token).write(t, "auth/token/renew-self", nil)
	standby.write(t, "sys/leases/renew", object{"lease_id": secret.LeaseID})
	standby.withToken("").read(t, m+"/public")
	runsOn(t, standby, m, leader)
	equal(t, "initialized instances", p.count(t, "initialize"), 1)
	pid := pidOf(t, standby, m)

	// The leader dies in a GET that has created a user. The standby must not repeat it, as it does other reads.
	finish := p.hold(t, fault{Operation: "read", Call: 3}, func() error { return standby.tryRead(m + "/creds") })
	leader.Kill()
	awaitExit(t, pid)
	refused(t, finish(), 0, "")
	leader, err = s.Leader(t.Context())
	must(t, err)
	awaitRollback(t, func() bool { return slices.Equal(p.users(t), []string{secret.Data["username"].(string)}) })
	equal(t, "users created", p.count(t, "create"), 2)

	awaitMount(t, standby, m)
	runsOn(t, standby, m, leader)
	equal(t, "config after the failover", standby.read(t, m+"/config").Data["value"], "one")
	standby.withToken(token).write(t, "auth/token/renew-self", nil)
	must(t, standby.tryRevoke(secret.LeaseID))
	equal(t, "users", p.users(t), "[]")
}

func TestNodeWithoutBinaryServesEverythingElse(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := newServer(t, serverOptions{nodes: 2})
	first, err := s.Leader(t.Context())
	must(t, err)
	second := 1 - slices.Index(s.Nodes, first)
	p, m := mountSample(t, s, "secret")
	must(t, os.Remove(filepath.Join(s.pluginDirs[second], p.command)))
	c := s.rootOn(t, s.Nodes[second])
	secret, pid := c.read(t, m+"/creds"), pidOf(t, c, m) // a standby needs no binary

	must(t, c.Sys().StepDown())
	awaitExit(t, pid)
	poll.Until(t, "the other node is active", func() bool {
		leader, err := s.Leader(t.Context())
		return err == nil && leader != first
	})
	refused(t, c.tryRead(m+"/info"), 0, p.command)
	refused(t, c.tryRevoke(secret.LeaseID), 0, p.command)
	c.write(t, "sys/mounts/kv", object{"type": "kv"})
	c.write(t, "kv/a", object{"a": "b"})
	equal(t, "type in the mount table", c.read(t, sysPath(m)).Data["type"], p.name)

	s.install(t, p.binary)
	awaitMount(t, c, m)
	runsOn(t, c, m, s.Nodes[second])
	must(t, c.tryRevoke(secret.LeaseID))
	equal(t, "users", p.users(t), "[]")
}

func TestSnapshotRestoresMountAndCatalog(t *testing.T) {
	t.Parallel()
	s := newServer(t, serverOptions{})
	p, m := mountSample(t, s, "secret")
	removed, removedMount := mountSample(t, s, "secret")
	s.root.write(t, m+"/config", object{"value": "before"})
	s.root.write(t, removedMount+"/config", object{"value": "before"})
	secret := s.root.read(t, m+"/creds")
	var snapshot bytes.Buffer
	must(t, s.root.Sys().RaftSnapshot(&snapshot))

	s.root.write(t, m+"/config", object{"value": "after"})
	equal(t, "config that the plugin caches", s.root.read(t, m+"/config").Data["value"], "after")
	s.root.delete(t, sysPath(removedMount))
	s.root.delete(t, removed.catalogPath())
	_, added := mountSample(t, s, "secret")
	pid := pidOf(t, s.root, added)

	must(t, s.root.Sys().RaftSnapshotRestore(&snapshot, false))
	awaitExit(t, pid)
	for _, mount := range []string{removedMount, m} {
		awaitMount(t, s.root, mount)
		equal(t, "config after the restore", s.root.read(t, mount+"/config").Data["value"], "before")
	}
	must(t, s.root.Sys().Revoke(secret.LeaseID))
	equal(t, "users", p.users(t), "[]")
}

func TestPluginExitsWithSealAndServer(t *testing.T) {
	t.Parallel()
	s := newServer(t, serverOptions{})
	p, m := mountSample(t, s, "secret")
	s.root.write(t, m+"/config", object{"value": "kept"})
	secret, node := s.root.read(t, m+"/creds"), s.Nodes[0]
	for _, stop := range []func() error{s.root.Sys().Seal, func() error { return node.Restart(t.Context()) }} {
		pid := pidOf(t, s.root, m)
		must(t, stop())
		awaitExit(t, pid)
		must(t, s.Unseal(t.Context(), node))
		awaitMount(t, s.root, m)
		equal(t, "config", s.root.read(t, m+"/config").Data["value"], "kept")
	}
	must(t, s.root.Sys().Revoke(secret.LeaseID))
	equal(t, "users", p.users(t), "[]")
}

func TestDatabaseRenewalIsNotRepeatedAfterFailover(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := newServer(t, serverOptions{nodes: 2})
	d := newSampleDB(t, s, nil)
	id, _ := d.issue(t)
	renew := func() error { return d.root.tryWrite("sys/leases/renew", object{"lease_id": id}) }
	refused(t, d.whileWaiting(t, "Renew after", renew, func() { must(t, d.root.Sys().StepDown()) }), 502, "")
	equal(t, "renewals", d.count(t, "Renew"), 1)
}
