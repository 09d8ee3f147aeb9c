//go:build services

package plugins

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// leases returns the leases of a mount's credentials, such as "[]".
func leases(t *testing.T, c client, mount string) string {
	t.Helper()
	return c.list(t, "sys/leases/lookup/"+mount+"/creds")
}

func (p *sample) awaitNoUsers(t *testing.T) {
	t.Helper()
	poll.Until(t, "the plugin has dropped all users", func() bool { return len(p.users(t)) == 0 })
}

func TestLeaseIsRenewedAndRevoked(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	secret := s.root.read(t, m+"/creds")
	equal(t, "lease", []any{secret.LeaseDuration, secret.Renewable}, "[600 true]")
	equal(t, "data", secret.Data, object{"username": p.users(t)[0]})

	for _, c := range []struct{ increment, least, most int }{{0, 3600, 3600}, {900, 900, 900}, {100_000, 7000, 7200}} {
		renewed, err := s.root.Sys().Renew(secret.LeaseID, c.increment)
		must(t, err)
		if renewed.LeaseDuration < c.least || renewed.LeaseDuration > c.most {
			t.Errorf("%+v: the lease lasts %d s", c, renewed.LeaseDuration)
		}
	}
	equal(t, "renewals", p.count(t, "extend"), 3)
	equal(t, "what the renewal stored", s.root.read(t, m+"/data/users/"+p.users(t)[0]).Data["value"], "renewed")

	must(t, s.root.Sys().Revoke(secret.LeaseID))
	equal(t, "users", p.users(t), "[]")
	equal(t, "leases", leases(t, s.root, m), "[]")
	equal(t, "revocations", p.count(t, "drop"), 1)
}

func TestLeaseExpires(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	s.root.write(t, m+"/creds", object{"ttl": 1})
	p.awaitNoUsers(t)
	poll.Until(t, "the lease is gone", func() bool { return leases(t, s.root, m) == "[]" })
	equal(t, "revocations", p.count(t, "drop"), 1)
}

func TestLeaseIsRevokedWithItsOwner(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(t *testing.T, root, owner client, m string){
		"token":  func(t *testing.T, _, owner client, _ string) { must(t, owner.Auth().Token().RevokeSelf("")) },
		"prefix": func(t *testing.T, root, _ client, m string) { must(t, root.Sys().RevokePrefix(m)) },
		"mount":  func(t *testing.T, root, _ client, m string) { root.delete(t, sysPath(m)) },
	} {
		t.Run(name, func(t *testing.T) {
			s := sharedServer(t)
			p, m := mountSample(t, s, "secret")
			owner := s.root.withPolicy(t, fmt.Sprintf(`path "%s/creds" { capabilities = ["read"] }`, m), nil)
			owner.read(t, m+"/creds")
			owner.read(t, m+"/creds")
			equal(t, "users", len(p.users(t)), 2)
			remove(t, s.root, owner, m)
			p.awaitNoUsers(t)
		})
	}
}

func TestFailedRevocationKeepsLease(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	secret := s.root.read(t, m+"/creds")
	s.root.write(t, m+"/data/locked", object{"value": "yes"})
	refused(t, s.root.tryRevoke(secret.LeaseID), 0, "the users are locked")
	equal(t, "leases after a failed revocation", leases(t, s.root, m), []string{filepath.Base(secret.LeaseID)})

	must(t, s.root.Sys().RevokeForce(m))
	equal(t, "leases after a forced revocation", leases(t, s.root, m), "[]")
	equal(t, "users after a forced revocation", len(p.users(t)), 1)
	must(t, s.root.Sys().Unmount(m))
}

func TestRemountKeepsDataAndRevokesLeases(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	s.root.write(t, m+"/data/a", object{"value": "kept"})
	s.root.read(t, m+"/creds")
	moved := uniqueName("moved")
	must(t, s.root.Sys().Remount(m, moved))
	p.awaitNoUsers(t)
	equal(t, "value", s.root.read(t, moved+"/data/a").Data["value"], "kept")
	equal(t, "mount point", p.requests(t, "data/a")[1].Request["mount_point"], moved+"/")
	must(t, s.root.Sys().Revoke(s.root.read(t, moved+"/creds").LeaseID))
	equal(t, "users", p.users(t), "[]")
}

func TestNamespaceHasOwnDataAndLeases(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")
	team := s.root.newNamespace(t)
	team.write(t, sysPath(m), object{"type": p.name})
	s.root.write(t, m+"/config", object{"value": "root"})
	team.write(t, m+"/config", object{"value": "team"})
	equal(t, "config of the root namespace", s.root.read(t, m+"/config").Data["value"], "root")
	equal(t, "config of the namespace", team.read(t, m+"/config").Data["value"], "team")

	kept := s.root.read(t, m+"/creds").Data["username"].(string)
	_, err := team.Sys().Renew(team.read(t, m+"/creds").LeaseID, 0)
	must(t, err)
	s.root.delete(t, "sys/namespaces/"+team.Namespace())
	poll.Until(t, "only the root namespace's user is left", func() bool { return slices.Equal(p.users(t), []string{kept}) })
}

func TestSecretWithInvalidAuthIsRevoked(t *testing.T) {
	notOnVault(t)
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "secret")

	refused(t, s.root.tryWrite(m+"/creds", object{"uses": -1}), 502, "no token was issued")
	equal(t, "users created", p.count(t, "create"), 1)
	equal(t, "users left", len(p.users(t)), 0)
}
