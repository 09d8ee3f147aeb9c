//go:build clients

package clients

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli/commands/importexport/liveimport"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// limitedMirror is one process that syncs repeatedly, with tokens that the test can restrict.
type limitedMirror struct {
	mirrored
	process *liveimport.Mirror
}

func startLimitedMirror(t *testing.T) *limitedMirror {
	m := &limitedMirror{mirrored: startMirrored(t)}
	limited := func(root *api.Client) *api.Client {
		m.unrestrict(root)
		c := must[*api.Client](t)(root.Clone())
		c.SetToken(must[*api.Secret](t)(root.Auth().Token().Create(&api.TokenCreateRequest{Policies: []string{m.policyName(root)}})).Auth.ClientToken)
		return c
	}
	m.process = liveimport.New(liveimport.Config{From: limited(m.from), To: limited(m.to)})
	return m
}

// policyName differs between the servers, because a sync copies policies.
func (m *limitedMirror) policyName(c *api.Client) string {
	if c == m.from {
		return "from"
	}
	return "to"
}

// restrict gives the mirror's token one capability at these paths, and all capabilities elsewhere.
func (m *limitedMirror) restrict(c *api.Client, capability string, paths ...string) {
	policy := `path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }`
	for _, path := range paths {
		policy += fmt.Sprintf("\npath %q { capabilities = [%q] }", path, capability)
	}
	m.write(c, "sys/policies/acl/"+m.policyName(c), "policy="+policy)
}

func (m *limitedMirror) unrestrict(c *api.Client) { m.restrict(c, "") }

func (m *limitedMirror) restart() { m.process = liveimport.New(m.process.Config) }

// syncTwice checks whether each of two syncs reports the paths as lost.
func (m *limitedMirror) syncTwice(wantLost bool, paths ...string) {
	m.Helper()
	for pass := range 2 {
		report := must[*mountimport.Report](m.T)(m.process.Run(m.Context()))
		for _, path := range paths {
			if lost := slices.ContainsFunc(report.Lost, func(l mountimport.Loss) bool { return l.Path == path }); lost != wantLost {
				m.Errorf("sync %d: %s is reported: %t, want %t", pass+1, path, lost, wantLost)
			}
		}
	}
}

func (m *limitedMirror) put(c *api.Client, name string, values ...string) {
	m.Helper()
	for _, v := range values {
		must[*api.KVSecret](m.T)(c.KVv2("secret").Put(m.Context(), name, map[string]any{"v": v}))
	}
}

// wantVersion checks a version on the new server. If want is empty, the version must not be readable.
func (m *limitedMirror) wantVersion(name string, version int, want string) {
	m.Helper()
	secret := must[*api.Secret](m.T)(m.to.Logical().ReadWithData("secret/data/"+name, map[string][]string{"version": {fmt.Sprint(version)}}))
	got := ""
	if secret != nil && secret.Data["data"] != nil {
		got = fmt.Sprint(secret.Data["data"].(map[string]any)["v"])
	}
	if got != want {
		m.Errorf("version %d of %s is %q, want %q", version, name, got, want)
	}
}

func TestMirrorRetriesUnreadableVersions(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	const lost = "secret/data/a?version=1"
	m.put(m.from, "a", "one")
	m.restrict(m.from, "deny", "secret/data/a")
	m.syncTwice(true, lost)
	m.restart()
	m.syncTwice(true, lost)
	m.wantVersion("a", 1, "")

	m.unrestrict(m.from)
	m.syncTwice(false, lost)
	m.wantVersion("a", 1, "one")

	// The copy of a recreated secret is kept until its replacement can be read.
	must[*api.Secret](t)(m.from.Logical().Delete("secret/metadata/a"))
	m.put(m.from, "a", "recreated")
	m.restrict(m.from, "deny", "secret/data/a")
	m.syncTwice(true, lost)
	m.wantVersion("a", 1, "one")

	m.unrestrict(m.from)
	m.syncTwice(false, lost)
	m.wantVersion("a", 1, "recreated")
}

func TestMirrorKeepsReportingDeletedVersions(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	m.put(m.from, "a", "one")
	m.write(m.from, "secret/delete/a", "versions=1")
	m.syncTwice(true, "secret/data/a?version=1")

	m.write(m.from, "secret/undelete/a", "versions=1")
	m.syncTwice(false, "secret/data/a?version=1")
	m.wantVersion("a", 1, "one")
}

func TestMirrorDestroysPlaceholdersOfPrunedVersions(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	m.write(m.from, "secret/metadata/a", "max_versions=1")
	m.put(m.from, "a", "one", "two", "three")
	m.write(m.from, "secret/metadata/a", "max_versions=2")
	m.syncTwice(false, "secret/metadata/a")
	m.wantVersion("a", 2, "")
	m.wantVersion("a", 3, "three")
}

func TestMirrorKeepsUnreadableCopies(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	m.write(m.from, "sys/mounts/kv", "type=kv")
	m.write(m.from, "kv/a", "v=one")
	m.put(m.from, "a", "one")
	m.syncTwice(false, "kv/a", "secret/metadata/a")

	m.write(m.to, "kv/a", "v=mine")
	m.put(m.to, "a", "mine")
	m.write(m.from, "kv/a", "v=two")
	m.put(m.from, "a", "two", "three")
	m.restrict(m.to, "update", "kv/a", "secret/metadata/a")
	m.syncTwice(true, "kv/a", "secret/metadata/a")
	m.unrestrict(m.to)
	m.syncTwice(true, "kv/a", "secret/metadata/a")

	m.wantVersion("a", 0, "mine")
	if got := must[*api.Secret](t)(m.to.Logical().Read("kv/a")).Data; got["v"] != "mine" {
		t.Errorf("kv/a is %v", got)
	}
}

// After a restart, equal version numbers do not prove that a secret is a copy.
func TestMirrorComparesSecretsAfterRestart(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	for _, name := range []string{"behind", "forked", "destroyed", "undeleted"} {
		m.put(m.from, name, "one")
	}
	m.write(m.from, "secret/delete/undeleted", "versions=1")
	m.copyOnce()

	m.put(m.to, "forked", "mine")
	m.put(m.to, "destroyed", "mine")
	for _, name := range []string{"behind", "forked", "destroyed"} {
		m.put(m.from, name, "two", "three")
	}
	m.write(m.from, "secret/destroy/destroyed", "versions=2")
	m.write(m.from, "secret/undelete/undeleted", "versions=1")
	m.syncTwice(true, "secret/metadata/forked", "secret/metadata/destroyed", "secret/metadata/undeleted")
	m.wantVersion("behind", 0, "three")
	m.wantVersion("forked", 0, "mine")
	m.wantVersion("destroyed", 2, "mine")

	must[*api.Secret](t)(m.to.Logical().Delete("secret/metadata/undeleted"))
	m.syncTwice(false, "secret/metadata/undeleted", "secret/metadata/behind")
	m.wantVersion("undeleted", 1, "one")
}

func TestMirrorRetriesDeletions(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	m.put(m.from, "a", "one")
	m.write(m.from, "sys/auth/approle", "type=approle")
	m.write(m.from, "auth/approle/role/a", "token_ttl=1h")
	m.write(m.from, "identity/entity/name/a")
	m.write(m.from, "sys/config/cors", "allowed_origins=*")
	paths := []string{"secret/metadata/a", "auth/approle/role/a", "identity/entity/name/a", "sys/config/cors"}
	m.syncTwice(false, paths...)

	for _, path := range paths {
		must[*api.Secret](t)(m.from.Logical().Delete(path))
	}
	m.restrict(m.to, "read", append(paths, "identity/entity/id/*")...)
	m.syncTwice(true, paths...)

	m.unrestrict(m.to)
	m.syncTwice(false, append(paths, "auth/approle/role/a/role-id")...)
	m.wantVersion("a", 1, "")
}

func TestMirrorCopiesRemovedKeys(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	m.write(m.from, "sys/mounts/kv", "type=kv")
	m.write(m.from, "kv/a", "kept=1", "removed=1")
	m.syncTwice(false, "kv/a")

	m.write(m.from, "kv/a", "kept=1")
	m.syncTwice(false, "kv/a")
	if got := must[*api.Secret](t)(m.to.Logical().Read("kv/a")).Data; len(got) != 1 {
		t.Errorf("kv/a is %v", got)
	}
}

func TestMirrorReportsUnreadableLoginConfig(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	m.write(m.from, "sys/auth/ldap", "type=ldap")
	m.restrict(m.from, "deny", "auth/ldap/groups*")
	m.syncTwice(false, "auth/ldap/config")

	m.restrict(m.to, "deny", "auth/ldap/config")
	m.syncTwice(true, "auth/ldap/config")
}

func TestMirrorResumesWithoutLastCopiedVersion(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	names := []string{"deleted", "destroyed", "pruned"}
	for _, name := range names {
		m.put(m.from, name, "one", "two")
	}
	m.copyOnce()

	m.put(m.from, "unrelated", "one")
	m.put(m.to, "unrelated", "mine")
	m.write(m.from, "secret/delete/deleted", "versions=2")
	m.write(m.from, "secret/destroy/destroyed", "versions=2")
	m.write(m.from, "secret/metadata/pruned", "max_versions=1")
	m.write(m.from, "secret/metadata/unrelated", "max_versions=1")
	for _, name := range append(names, "unrelated") {
		m.put(m.from, name, "three")
	}

	report := must[*mountimport.Report](t)(m.process.Run(t.Context()))
	if !slices.ContainsFunc(report.Notes, func(n mountimport.Note) bool { return n.Path == "secret/data/pruned" }) {
		t.Errorf("the versions that were not compared have no note: %v", report.Notes)
	}

	m.syncTwice(true, "secret/metadata/unrelated")
	m.wantVersion("unrelated", 0, "mine")
	for _, name := range names {
		m.wantVersion(name, 2, "")
		m.wantVersion(name, 3, "three")
	}
}

func TestMirrorResumesAfterUndelete(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	m.put(m.from, "a", "one", "two")
	m.write(m.from, "secret/delete/a", "versions=1")
	m.copyOnce()

	m.write(m.from, "secret/undelete/a", "versions=1")
	m.put(m.from, "a", "three")
	m.syncTwice(true, "secret/metadata/a")
	m.wantVersion("a", 0, "three")
}

func TestMirrorRemembersCopiesAfterFailedWrite(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	putAll := func(value string) {
		for _, name := range []string{"recreated", "deleted", "applied", "forked"} {
			m.put(m.from, name, value)
		}
	}
	putAll("one")
	m.syncTwice(false)
	putAll("two")
	m.restrict(m.to, "read", "secret/data/*")
	m.syncTwice(true, "secret/metadata/recreated")

	m.unrestrict(m.to)
	must[*api.Secret](t)(m.from.Logical().Delete("secret/metadata/deleted"))
	must[*api.Secret](t)(m.from.Logical().Delete("secret/metadata/recreated"))
	m.put(m.from, "recreated", "new")
	m.put(m.to, "applied", "two")
	m.put(m.to, "forked", "mine")
	m.put(m.from, "forked", "three")
	m.syncTwice(false, "secret/metadata/recreated", "secret/metadata/applied")
	m.wantVersion("recreated", 0, "new")
	m.wantVersion("deleted", 0, "")
	m.wantVersion("forked", 0, "mine")
}

func TestMirrorDeletesNestedNames(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	m.write(m.from, "sys/mounts/kv", "type=kv")
	for _, name := range []string{"a", "a/b"} {
		m.put(m.from, name, "one")
		m.write(m.from, "kv/"+name, "v=one")
		m.write(m.from, "sys/policies/acl/"+name, "policy=#")
	}
	m.syncTwice(false)

	for _, path := range []string{"secret/metadata/a/b", "kv/a/b", "sys/policies/acl/a/b"} {
		must[*api.Secret](t)(m.from.Logical().Delete(path))
		m.syncTwice(false, path)
		if must[*api.Secret](t)(m.to.Logical().Read(path)) != nil {
			t.Errorf("%s still exists", path)
		}
	}
	m.wantVersion("a", 0, "one")
}

func TestMirrorWithUnlistableSentinelPolicies(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	m.write(m.from, "sys/auth/approle", "type=approle")
	m.write(m.from, "auth/approle/role/a", "token_ttl=1h")
	m.restrict(m.from, "deny", "sys/policies/egp*")

	for health, withheld := range map[string]bool{
		`{"version":"2.0.1"}`:                   false,
		`{"version":"2.4.0+hsm"}`:               false,
		`{"version":"2.0.1","enterprise":true}`: true,
		`{"version":"1.12.0+ent"}`:              true,
		`{}`:                                    true,
	} {
		mux := http.NewServeMux()
		mux.Handle("/", httputil.NewSingleHostReverseProxy(must[*url.URL](t)(url.Parse(m.from.Address()))))
		mux.HandleFunc("/v1/sys/health", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, health) })
		proxy := httptest.NewServer(mux)
		t.Cleanup(proxy.Close)
		if err := m.process.From.SetAddress(proxy.URL); err != nil {
			t.Fatal(err)
		}

		m.syncTwice(withheld, "sys/policies/egp")
		if role := must[*api.Secret](t)(m.to.Logical().Read("auth/approle/role/a")); (role == nil) != withheld {
			t.Errorf("%s: the role is withheld: %t, want %t", health, role == nil, withheld)
		}
	}
}

func TestMirrorReportsReplacingUnreadablePolicy(t *testing.T) {
	t.Parallel()
	m := startLimitedMirror(t)
	const path = "sys/policies/acl/a"
	m.write(m.from, path, "policy=# old")
	m.write(m.to, path, "policy=# mine")
	m.restrict(m.to, "update", path)
	m.syncTwice(true, path)
}
