//go:build services

package plugins

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// afterLastWrite holds a request whose user exists, and which the plugin could no longer roll back.
var afterLastWrite = fault{Operation: "read", Call: 4, After: true}

// startBlocked starts an action that must wait for a plugin. The channel receives its error.
func startBlocked(t *testing.T, action func() error) <-chan error {
	t.Helper()
	result := make(chan error, 1)
	go func() { result <- action() }()
	select {
	case err := <-result:
		t.Fatalf("it did not wait for the plugin: %v", err)
	case <-time.After(1500 * time.Millisecond): // longer than a closing pool waits
	}
	return result
}

func TestLeaseIsStoredBeforeNodeStopsBeingActive(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := newServer(t, serverOptions{nodes: 3})
	p, m := mountSample(t, s, "secret")
	db := newSampleDB(t, s, nil)
	for name, stop := range map[string]func(*cluster.Node, client) error{
		"step-down": func(_ *cluster.Node, c client) error { return c.Sys().StepDown() },
		"seal":      func(_ *cluster.Node, c client) error { return c.Sys().Seal() },
		"restart":   func(n *cluster.Node, _ client) error { return n.Restart(t.Context()) },
	} {
		// interrupt stops the leader while hold keeps a request in its plugin.
		interrupt := func(t *testing.T, hold func(c client, during func()) error) {
			leader, err := s.Leader(t.Context())
			must(t, err)
			c := s.rootOn(t, leader)
			var stopped <-chan error
			must(t, hold(c, func() {
				stopped = startBlocked(t, func() error { return stop(leader, c) })
				c.write(t, "cubbyhole/a", object{"a": "other mounts still work"})
			}))
			must(t, <-stopped)
			must(t, s.Unseal(t.Context(), leader))
			awaitMount(t, s.root, m)
		}
		t.Run(name+" of secrets engine", func(t *testing.T) {
			interrupt(t, func(c client, during func()) error {
				finish := p.hold(t, afterLastWrite, func() error { return c.tryRead(m + "/creds") })
				during()
				return finish()
			})
			equal(t, "users", len(p.users(t)), 1)
			must(t, s.root.Sys().RevokePrefix(m))
			p.awaitNoUsers(t)
		})
		t.Run(name+" of database", func(t *testing.T) {
			interrupt(t, func(c client, during func()) error {
				return db.whileWaiting(t, "NewUser after", func() error { return c.tryRead(db.path + "/creds/role") }, during)
			})
			equal(t, "users", len(db.users(t)), 3)
			must(t, s.root.Sys().RevokePrefix(db.path))
			poll.Until(t, "the user is deleted", func() bool { return len(db.users(t)) == 2 })
		})
	}
}

func TestHungRequestDoesNotPreventShutdown(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := newServer(t, serverOptions{})
	p, m := mountSample(t, s, "secret")
	finish := p.hold(t, afterLastWrite, func() error { return s.root.tryRead(m + "/creds") })
	stopped := startBlocked(t, s.Nodes[0].Terminate)
	refused(t, s.root.tryRead(m+"/creds"), 503, "did not get the request")
	must(t, <-stopped)
	refused(t, finish(), 502, "may have taken effect")
	equal(t, "requests", len(p.requests(t, "creds")), 1)
	equal(t, "warnings in the log", strings.Count(s.log(t), "may have created a secret that has no lease"), 1)
}

func TestDisabledMountWaitsForRequest(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	pid := pidOf(t, s.root, m)
	finish := p.hold(t, fault{Operation: "update", Call: 4, After: true}, func() error { return s.root.tryWrite(m+"/creds", nil) })
	s.root.delete(t, sysPath(m))
	for range 2 { // each shows that the sweep of disabled mounts has run
		_, other := mountSample(t, s, "secret")
		otherPID := pidOf(t, s.root, other)
		s.root.delete(t, sysPath(other))
		awaitExit(t, otherPID)
	}
	refused(t, finish(), 404, "was disabled")
	equal(t, "users", p.users(t), "[]")
	awaitExit(t, pid)
}

func TestDisabledMountIsRolledBack(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret", "-rollback-age=1h")
	p.inject(t, fault{Operation: "read", Call: 3})
	refused(t, s.root.tryRead(m+"/creds"), 502, "exited")
	equal(t, "users", len(p.users(t)), 1)
	s.root.delete(t, sysPath(m))
	p.awaitNoUsers(t)
}

func TestNamespaceIsDeletedWithoutThePluginsFile(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	p := newSample(t, "secret")
	p.command = p.name
	p.register(t, s)
	team := s.root.newNamespace(t)
	m := p.mount(t, team, nil)
	awaitMount(t, team, m)
	must(t, os.Remove(filepath.Join(s.pluginDirs[0], p.command)))
	p.inject(t, fault{Operation: "read", Call: 1})
	refused(t, team.tryRead(m+"/creds"), 502, "exited")
	s.root.delete(t, "sys/namespaces/"+team.Namespace())
	poll.Until(t, "the name is free", func() bool { return s.root.tryWrite("sys/namespaces/"+team.Namespace(), nil) == nil })
	poll.Until(t, "the log reports the missing rollback", func() bool { return strings.Contains(s.log(t), p.name+": the final rollback") })
}

func TestStandbyOutwaitsDrain(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := newServer(t, serverOptions{nodes: 3})
	p, m := mountSample(t, s, "secret")
	leader, err := s.Leader(t.Context())
	must(t, err)
	standby := s.rootOn(t, s.Nodes[(slices.Index(s.Nodes, leader)+1)%3])
	finish := p.hold(t, afterLastWrite, func() error { return standby.tryRead(m + "/creds") })
	standby.write(t, "sys/storage/raft/remove-peer", object{"server_id": leader.Name})
	refused(t, finish(), 502, "")
	equal(t, "requests", len(p.requests(t, "creds")), 1)
}

func TestDeregistrationWaitsForRevocations(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := newServer(t, serverOptions{})
	db := newSampleDB(t, s, nil)
	db.issue(t)
	s.root.delete(t, sysPath(db.path))
	s.root.delete(t, db.catalogPath())
	equal(t, "users", db.users(t), "[admin app]")

	p, m := mountSample(t, s, "secret")
	id := s.root.read(t, m+"/creds").LeaseID
	s.root.write(t, m+"/data/locked", object{"value": "yes"})
	s.root.delete(t, sysPath(m))
	_, err := s.root.Logical().Delete(p.catalogPath())
	refused(t, err, 400, "the disabled mount "+m)
	poll.Until(t, "the log names the lease", func() bool { return strings.Contains(s.log(t), id) })
	must(t, s.root.Sys().RevokeForce(id))
	s.root.delete(t, p.catalogPath())
}
