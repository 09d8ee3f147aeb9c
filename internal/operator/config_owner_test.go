package operator_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// dropApplied fails the status update that follows a write to the server.
type dropApplied struct{ next http.RoundTripper }

func (d dropApplied) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Body != nil && strings.HasSuffix(request.URL.Path, "/crash/status") {
		body, err := io.ReadAll(request.Body)
		if err != nil || bytes.Contains(body, []byte(`"applied"`)) {
			return nil, errors.New("the operator has crashed")
		}
		request.Body = io.NopCloser(bytes.NewReader(body))
	}
	return d.next.RoundTrip(request)
}

// The next operator must recognize the policy as the resource's own.
func (w configWorld) testCrashAfterWrite(t *testing.T) {
	w.stop()
	w.wrap = func(next http.RoundTripper) http.RoundTripper { return dropApplied{next} }
	w.start(t)
	w.manage(t, "VaultPolicy", "crash", "hcl: '"+rule("crash")+"'")
	w.awaitField(t, "sys/policies/acl/crash", "policy", rule("crash"))
	w.stop()
	w.wrap = nil
	w.start(t)
	w.status(t, &v1beta1.VaultPolicy{}, platform, "crash", "Valid")
}

func (w configWorld) testDeletion(t *testing.T) {
	w.server.write(t, "sys/mounts/del-pki", map[string]any{"type": "pki"})
	w.server.write(t, "sys/mounts/del-transit", map[string]any{"type": "transit"})
	w.manage(t, "VaultPolicy", "del", "hcl: '"+rule("a")+"'")
	w.manage(t, "VaultPolicy", "del-kept", "deletionPolicy: Retain, hcl: '"+rule("a")+"'")
	w.manage(t, "VaultAuthRole", "del", "serviceAccounts: [a]")
	configs := map[string]struct{ spec, path, field, after string }{
		"del-role":    {"", "del-pki/roles/web", "key_type", "absent"},
		"del-key":     {", data: {deletion_allowed: true}", "del-transit/keys/k", "deletion_allowed", "true"},
		"del-mount":   {", data: {type: kv}", "sys/mounts/del-kept", "type", "kv"},
		"del-auth":    {", data: {type: approle}", "sys/auth/del-kept", "type", "approle"},
		"del-unmount": {", data: {type: kv}, deletionPolicy: Delete", "sys/mounts/del-gone", "type", "absent"},
	}
	for name, c := range configs {
		w.manage(t, "VaultConfig", name, "path: "+c.path+c.spec)
	}
	for name, c := range configs {
		w.status(t, &v1beta1.VaultConfig{}, platform, name, "Valid")
		w.remove(t, &v1beta1.VaultConfig{}, platform, name)
		w.wantField(t, c.path, c.field, c.after)
	}
	w.status(t, &v1beta1.VaultPolicy{}, platform, "del", "Valid")
	w.status(t, &v1beta1.VaultPolicy{}, platform, "del-kept", "Valid")
	w.status(t, &v1beta1.VaultAuthRole{}, platform, "del", "Valid")
	w.remove(t, &v1beta1.VaultPolicy{}, platform, "del", "del-kept")
	w.remove(t, &v1beta1.VaultAuthRole{}, platform, "del")
	w.wantField(t, "sys/policies/acl/del", "policy", "absent")
	w.wantField(t, "sys/policies/acl/del-kept", "policy", rule("a"))
	w.wantField(t, "auth/kubernetes/role/del", "token_ttl", "absent")
}

// A policy that cannot be deleted keeps its resource, even if the VaultAuth goes first.
func (w configWorld) testBlockedDeletion(t *testing.T) {
	const address = "blocked.vault:8200"
	w.net.set(address, host{address: w.server.address})
	w.server.write(t, "sys/policies/acl/no-delete", map[string]any{"policy": `path "sys/policies/acl/blocked-*" { capabilities = ["create", "read", "update"] }`})
	w.server.write(t, "auth/kubernetes/role/no-delete", map[string]any{
		"bound_service_account_names": "default", "bound_service_account_namespaces": platform, "token_policies": "no-delete",
	})
	w.addLogin(t, platform, "blocked", "http://"+address)
	w.patch(t, &v1beta1.VaultAuth{}, platform, "blocked", map[string]any{"kubernetes": map[string]any{"role": "no-delete"}})
	w.status(t, &v1beta1.VaultAuth{}, platform, "blocked", "Valid", "no-delete")
	for _, name := range []string{"blocked-retained", "blocked-late"} {
		w.apply(t, resource("VaultPolicy", platform, name, "{vaultAuthRef: blocked, hcl: '"+rule("a")+"'}"))
		w.status(t, &v1beta1.VaultPolicy{}, platform, name, "Valid")
	}
	w.leave(t, &v1beta1.VaultPolicy{}, platform, "blocked-retained")
	w.status(t, &v1beta1.VaultPolicy{}, platform, "blocked-retained", "PermissionDenied", "deletion of this resource is waiting until sys/policies/acl/blocked-retained is deleted", `"delete"`, "it lacks the delete capability.")
	w.patch(t, &v1beta1.VaultPolicy{}, platform, "blocked-retained", map[string]any{"deletionPolicy": "Retain"})
	poll.Within(t, limit, func() error { return asError(w.left(&v1beta1.VaultPolicy{}, platform, "blocked-retained")) })
	w.wantField(t, "sys/policies/acl/blocked-retained", "policy", rule("a"))

	w.server.write(t, "sys/policies/acl/no-delete", map[string]any{"policy": `path "sys/policies/acl/blocked-*" { capabilities = ["read", "delete"] }`})
	w.remove(t, &v1beta1.VaultAuth{}, platform, "blocked")
	w.remove(t, &v1beta1.VaultPolicy{}, platform, "blocked-late")
	w.wantField(t, "sys/policies/acl/blocked-late", "policy", "absent")
}

// The second resource is of another kind, and reaches the server under another name.
func (w configWorld) testConflicts(t *testing.T) {
	const path, address = "sys/policies/acl/shared", "vault-active.vault:8200"
	w.net.set(address, host{address: w.server.address})
	w.addLogin(t, platform, "active", "http://"+address)
	w.manage(t, "VaultPolicy", "first", "name: Shared, hcl: '"+rule("first")+"'")
	w.status(t, &v1beta1.VaultPolicy{}, platform, "first", "Valid")
	w.apply(t, resource("VaultConfig", platform, "second", "{vaultAuthRef: active, adopt: true, path: "+path+", data: {policy: '"+rule("second")+"'}}"))
	w.status(t, &v1beta1.VaultConfig{}, platform, "second", "PathConflict", "VaultPolicy platform/first already manages "+path)
	w.status(t, &v1beta1.VaultPolicy{}, platform, "first", "PathConflict", "VaultConfig platform/second also claims "+path)
	w.server.write(t, path, map[string]any{"policy": rule("*")})
	w.awaitField(t, path, "policy", rule("first"))

	w.remove(t, &v1beta1.VaultConfig{}, platform, "second")
	w.status(t, &v1beta1.VaultPolicy{}, platform, "first", "Valid")
	w.wantField(t, path, "policy", rule("first"))

	// A renamed resource takes over without a gap.
	w.manage(t, "VaultPolicy", "renamed", "name: shared, adopt: true, hcl: '"+rule("renamed")+"'")
	w.status(t, &v1beta1.VaultPolicy{}, platform, "renamed", "PathConflict")
	w.remove(t, &v1beta1.VaultPolicy{}, platform, "first")
	w.awaitEvent(t, "renamed", "Adopted", path)
	w.wantField(t, path, "policy", rule("renamed"))
}

// The old resource of a rename is deleted before the new one can log in.
func (w configWorld) testEarlyHandover(t *testing.T) {
	const spec = "path: sys/mounts/handover, data: {type: kv}, deletionPolicy: Delete"
	w.manage(t, "VaultConfig", "handover-old", spec)
	w.status(t, &v1beta1.VaultConfig{}, platform, "handover-old", "Valid")
	w.server.write(t, "handover/kept", map[string]any{"a": "1"})
	w.apply(t, resource("VaultConfig", platform, "handover-new", "{vaultAuthRef: handover, adopt: true, "+spec+"}"))
	w.leave(t, &v1beta1.VaultConfig{}, platform, "handover-old")
	w.status(t, &v1beta1.VaultConfig{}, platform, "handover-old", "PathConflict", "platform/handover-new is set to adopt the path")
	w.addLogin(t, platform, "handover", "http://"+serverName)
	w.status(t, &v1beta1.VaultConfig{}, platform, "handover-new", "Valid")
	w.wantField(t, "handover/kept", "a", "1")
}

// A tenant writes what its login may, and cannot obstruct the platform team: not even with a server of its own.
func (w configWorld) testTenantClaims(t *testing.T) {
	const path = "sys/policies/acl/guarded"
	w.apply(t, resource("VaultAuthRole", tenant, "shop-web", "{vaultAuthRef: auth, serviceAccounts: [web]}"))
	w.apply(t, resource("VaultPolicy", tenant, "guarded", "{vaultAuthRef: auth, adopt: true, hcl: '"+rule("*")+"'}"))
	w.apply(t, resource("VaultPolicy", tenant, "borrowed", "{vaultAuthRef: platform/auth, hcl: '"+rule("*")+"'}"))
	w.status(t, &v1beta1.VaultAuthRole{}, tenant, "shop-web", "Valid")
	w.status(t, &v1beta1.VaultPolicy{}, tenant, "guarded", "PermissionDenied", path, "The server explains: ")
	w.status(t, &v1beta1.VaultPolicy{}, tenant, "borrowed", "NamespaceNotAllowed")

	status, err := w.server.root.Sys().SealStatusWithContext(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	w.net.serve(t, "imitation:8200", http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(response, `{"initialized": true, "cluster_id": %q, "auth": {"client_token": "t"}, "data": {"capabilities": ["root"], "policy": "a"}}`, status.ClusterID)
	}))
	w.addLogin(t, tenant, "imitation", "http://imitation:8200")
	w.apply(t, resource("VaultPolicy", tenant, "imitation", "{vaultAuthRef: imitation, name: guarded, adopt: true, hcl: a}"))
	w.status(t, &v1beta1.VaultPolicy{}, tenant, "imitation", "Valid")

	w.manage(t, "VaultPolicy", "guarded", "hcl: '"+rule("guarded")+"'")
	w.status(t, &v1beta1.VaultPolicy{}, platform, "guarded", "Valid", "config-shop/imitation also claims this path")
	w.remove(t, &v1beta1.VaultPolicy{}, tenant, "guarded", "imitation")
	w.wantField(t, path, "policy", rule("guarded"))
	w.wantField(t, "sys/policies/acl/borrowed", "policy", "absent")

	// With the right to write, a claim from another namespace counts.
	w.manage(t, "VaultAuthRole", "shop-web", "serviceAccounts: [other]")
	w.status(t, &v1beta1.VaultAuthRole{}, platform, "shop-web", "PathConflict", "config-shop/shop-web already manages")
	w.status(t, &v1beta1.VaultAuthRole{}, tenant, "shop-web", "PathConflict", "platform/shop-web also claims")
}
