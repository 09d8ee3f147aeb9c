//go:build services

package plugins

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// atEveryStorageCall runs a test twice for each storage call of an operation: the plugin exits before it, and after it.
// It checks that the operation makes no further call.
func atEveryStorageCall(t *testing.T, kind, operation string, calls int, test func(t *testing.T, c crash)) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	for i := range 2*calls + 1 {
		f := fault{Operation: operation, Call: i/2 + 1, After: i%2 == 1}
		t.Run(fmt.Sprintf("call=%d,after=%t", f.Call, f.After), func(t *testing.T) {
			p, m := mountSample(t, s, kind)
			c := crash{sample: p, fault: f, root: s.root, path: m, strikes: f.Call <= calls}
			test(t, c)
			equal(t, "the plugin exited", c.struck(t), c.strikes)
			s.root.delete(t, sysPath(m))
		})
	}
}

// crash is a mount whose plugin is to exit at one storage call.
type crash struct {
	*sample
	fault   fault
	root    client
	path    string // of the mount
	strikes bool   // false if the fault is beyond the last call
}

func (c crash) struck(t *testing.T) bool {
	t.Helper()
	return c.count(t, "fault "+c.fault.Operation) > 0
}

// during sends the request that the fault interrupts, and waits until the mount responds again.
func (c crash) during(t *testing.T, request func() error) {
	t.Helper()
	c.inject(t, c.fault)
	if err := request(); c.strikes {
		refused(t, err, 0, "")
	} else {
		must(t, err)
	}
	awaitMount(t, c.root, c.path)
}

// rollBack causes a rollback, which would otherwise take up to a minute.
func (c crash) rollBack(t *testing.T) {
	t.Helper()
	c.reload(t, c.root)
	pid := pidOf(t, c.root, c.path)
	awaitRollback(t, func() bool {
		return slices.ContainsFunc(c.events(t, "done rollback"), func(e event) bool { return e.PID == pid })
	})
}

// awaitRollback waits for less than a minute, so that the periodic rollback cannot pass for an immediate one.
func awaitRollback(t *testing.T, done func() bool) {
	t.Helper()
	poll.Within(t, 45*time.Second, func() error {
		if !done() {
			return errors.New("the plugin has not rolled back")
		}
		return nil
	})
}

func TestCrashWhileIssuing(t *testing.T) {
	atEveryStorageCall(t, "secret", "read", 4, func(t *testing.T, c crash) {
		c.during(t, func() error { return c.root.tryRead(c.path + "/creds") })
		c.rollBack(t)
		equal(t, "requests", len(c.requests(t, "creds")), 1)
		equal(t, "a lease exists", leases(t, c.root, c.path) != "[]", !c.strikes)
		equal(t, "WAL entries", c.root.write(t, c.path+"/storage/list", object{"key": "wal/"}).Data["keys"], "[]")
		// The protocol has one gap. A plugin that exits between deleting its WAL entry and responding has told nobody of the user.
		gap := c.fault.Call == 4 && c.fault.After
		equal(t, "a user exists", len(c.users(t)) > 0, !c.strikes || gap)
	})
}

func TestCrashWhileRenewing(t *testing.T) {
	atEveryStorageCall(t, "secret", "renew", 2, func(t *testing.T, c crash) {
		lease := object{"lease_id": c.root.read(t, c.path+"/creds").LeaseID}
		expiry := func() any { return c.root.write(t, "sys/leases/lookup", lease).Data["expire_time"] }
		before := expiry()
		c.during(t, func() error { return c.root.tryWrite("sys/leases/renew", lease) })
		equal(t, "requests", c.count(t, "request renew"), 1)
		equal(t, "the lease was extended", expiry() != before, !c.strikes)
		c.root.write(t, "sys/leases/revoke", lease)
		equal(t, "users", c.users(t), "[]")
	})
}

func TestCrashWhileRevoking(t *testing.T) {
	atEveryStorageCall(t, "secret", "revoke", 2, func(t *testing.T, c crash) {
		id := c.root.read(t, c.path+"/creds").LeaseID
		c.during(t, func() error { return c.root.tryRevoke(id) })
		if leases(t, c.root, c.path) == "[]" && len(c.users(t)) > 0 {
			t.Error("the user has lost its lease")
		}
		must(t, c.root.tryRevoke(id))
		equal(t, "users", c.users(t), "[]")
		equal(t, "stored users", c.root.list(t, c.path+"/data/users"), "[]")
		equal(t, "leases", leases(t, c.root, c.path), "[]")
	})
}

func TestCrashWhileRollingBack(t *testing.T) {
	// The calls: periodic work, then list, read, undo and delete a WAL entry.
	atEveryStorageCall(t, "secret", "rollback", 5, func(t *testing.T, c crash) {
		c.inject(t, fault{Operation: "read", Call: 3}) // leaves a WAL entry and a user
		refused(t, c.root.tryRead(c.path+"/creds"), 0, "")
		c.inject(t, c.fault)
		c.reload(t, c.root)
		if c.strikes {
			poll.Until(t, "the plugin exits", func() bool { return c.struck(t) })
		}
		c.rollBack(t)
		equal(t, "users", c.users(t), "[]")
		equal(t, "WAL entries", c.root.write(t, c.path+"/storage/list", object{"key": "wal/"}).Data["keys"], "[]")
		equal(t, "periodic work", c.root.read(t, c.path+"/data/periodic").Data["value"], "ran")
	})
}

func TestCrashWhileLoggingIn(t *testing.T) {
	atEveryStorageCall(t, "auth", "update", 1, func(t *testing.T, c crash) {
		c.during(t, func() error {
			_, err := tryLogin(c.root, c.path, nil)
			return err
		})
		equal(t, "requests", len(c.requests(t, "login")), 1)
		equal(t, "a token exists", c.root.list(t, "sys/leases/lookup/"+c.path+"/login") != "[]", !c.strikes)
	})
}

func TestCommandLineDoesNotRepeatFailedRequest(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	p.inject(t, fault{Operation: "read", Call: 4, After: true})
	cmd := s.Vault(t.Context(), s.Nodes[0], "read", m+"/creds")
	cmd.Env = append(cmd.Env, "VAULT_TOKEN="+s.Keys.Root, "VAULT_MAX_RETRIES=")
	if out, err := cmd.CombinedOutput(); err == nil {
		t.Errorf("the command succeeded:\n%s", out)
	}
	equal(t, "requests", len(p.requests(t, "creds")), 1)
}

func TestUseLimitedTokenRunsPluginOncePerUse(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	const uses = 5
	c := s.root.withPolicy(t, fmt.Sprintf(`path "%s/creds" { capabilities = ["read"] }`, m), object{"num_uses": uses})
	var wg sync.WaitGroup
	for range 4 * uses {
		wg.Go(func() { _ = c.tryRead(m + "/creds") })
	}
	wg.Wait()
	equal(t, "requests", len(p.requests(t, "creds")), uses)
	p.awaitNoUsers(t) // the last use revokes the token and its leases
}

func TestConflictingWritesDoNotRepeatRequest(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	policy := fmt.Sprintf(`path "%s/creds" { capabilities = ["read"] }`, m)
	must(t, s.root.Sys().PutPolicy(p.name, policy))
	c := s.root.withPolicy(t, policy, object{"policies": p.name, "ttl": "1h"})

	// Change everything that the request has read: the plugin's data, the policy, the token and the mount.
	finish := p.hold(t, fault{Operation: "read", Call: 3}, func() error { return c.tryRead(m + "/creds") })
	s.root.write(t, m+"/config", object{"value": "changed"})
	must(t, s.root.Sys().PutPolicy(p.name, policy+"\n# changed"))
	c.write(t, "auth/token/renew-self", nil)
	s.root.write(t, sysPath(m)+"/tune", object{"description": "changed"})
	must(t, finish())
	equal(t, "requests", len(p.requests(t, "creds")), 1)
	equal(t, "users created", p.count(t, "create"), 1)
	must(t, s.root.Sys().RevokePrefix(m))
	equal(t, "users after revoking the lease", p.users(t), "[]")
}

func TestSecretOfRevokedTokenIsRevoked(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	c := s.root.withPolicy(t, fmt.Sprintf(`path "%s/creds" { capabilities = ["read"] }`, m), nil)
	finish := p.hold(t, fault{Operation: "read", Call: 4, After: true}, func() error { return c.tryRead(m + "/creds") })
	must(t, s.root.Auth().Token().RevokeTree(c.Token()))
	refused(t, finish(), 403, "revoked or expired")
	p.awaitNoUsers(t)
	equal(t, "requests", len(p.requests(t, "creds")), 1)
}

func TestSecretOfDisconnectedClientIsNotLost(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	ctx, disconnect := context.WithCancel(t.Context())
	finish := p.hold(t, fault{Operation: "read", Call: 4, After: true}, func() error {
		_, err := s.root.Logical().ReadWithContext(ctx, m+"/creds")
		return err
	})
	disconnect()
	s.root.read(t, m+"/info") // gives the server time to notice
	if err := finish(); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want a cancelled request", err)
	}
	poll.Until(t, "the user has a lease or is dropped", func() bool { return leases(t, s.root, m) != "[]" || len(p.users(t)) == 0 })
}

func TestHungPluginDelaysNobodyAndIsRestarted(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	other, otherMount := mountSample(t, s, "secret")
	s.root.write(t, m+"/data/a", object{"value": "kept"})
	pid := pidOf(t, s.root, m)
	finish := p.hold(t, fault{Operation: "read", Call: 1}, func() error { return s.root.tryRead(m + "/creds") })
	equal(t, "value beside a slow request", s.root.read(t, m+"/data/a").Data["value"], "kept")
	must(t, syscall.Kill(pid, syscall.SIGSTOP))

	// All of this must be done while the stopped process is still there.
	must(t, s.root.Sys().Revoke(s.root.read(t, otherMount+"/creds").LeaseID))
	other.reload(t, s.root)
	s.root.delete(t, sysPath(other.mount(t, s.root, nil)))
	s.root.read(t, "sys/mounts")
	s.root.write(t, "cubbyhole/"+p.name, object{"a": "b"})
	must(t, syscall.Kill(pid, 0))

	refused(t, finish(), 0, "")
	awaitExit(t, pid)
	awaitMount(t, s.root, m)
	equal(t, "value after the restart", s.root.read(t, m+"/data/a").Data["value"], "kept")
	equal(t, "requests", len(p.requests(t, "creds")), 1)
}
