package operator_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const fullAccess = `path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }`

// lockoutWorld has its own operator and server, because a failure locks out every login.
type lockoutWorld struct{ configWorld }

func testLockout(t *testing.T, p *plane) {
	w := lockoutWorld{configWorld{prepareWorld(p, "lockout", "lockout-other", "lockout-deleted"), newRealServer(t, p)}}
	w.configs = true
	w.net.set(w.host, host{address: w.server.address})
	for _, namespace := range w.namespaces {
		w.server.tenant(t, p, namespace)
		w.server.write(t, "sys/policies/acl/"+namespace, map[string]any{"policy": fullAccess})
		w.server.write(t, "auth/kubernetes/role/"+namespace, map[string]any{"token_policies": namespace})
		w.addLogin(t, namespace, "auth", "http://"+serverName)
	}
	w.begin(t)
	t.Run("own login", w.testOwnLogin)
	t.Run("identity", w.testIdentity)
	t.Run("other logins", w.testOtherLogins)
	t.Run("restricted login", w.testRestrictedLogin)
	t.Run("AppRole in a server namespace", w.testNestedAppRole)
	t.Run("deleted namespace", w.testDeletedNamespace)
}

// adopt manages a path with a VaultConfig that deletes it. data is the inside of a YAML map.
func (w lockoutWorld) adopt(t *testing.T, namespace, auth, path, data string) (name string) {
	t.Helper()
	name = strings.ToLower(strings.ReplaceAll(path, "/", "."))
	w.apply(t, resource("VaultConfig", namespace, name,
		"{vaultAuthRef: "+auth+", adopt: true, deletionPolicy: Delete, path: "+path+", data: {"+data+"}}"))
	w.status(t, &v1beta1.VaultConfig{}, namespace, name, "Valid")
	return name
}

func (w lockoutWorld) exists(t *testing.T, path string) bool {
	t.Helper()
	return w.field(t, path, "") != "absent"
}

// wantKept adopts a path and deletes the resource. The resource must go, and the path must stay.
func (w lockoutWorld) wantKept(t *testing.T, auth, path, data string) {
	t.Helper()
	w.remove(t, &v1beta1.VaultConfig{}, "lockout", w.adopt(t, "lockout", auth, path, data))
	if !w.exists(t, path) {
		t.Fatalf("%s was deleted", path)
	}
}

func (w lockoutWorld) wantDeleted(t *testing.T, auth, path, data string) {
	t.Helper()
	w.remove(t, &v1beta1.VaultConfig{}, "lockout", w.adopt(t, "lockout", auth, path, data))
	if w.exists(t, path) {
		t.Fatalf("%s was not deleted", path)
	}
}

// addRole creates a role, a policy and a VaultAuth of one name.
func (w lockoutWorld) addRole(t *testing.T, name, policy string) {
	t.Helper()
	w.server.write(t, "sys/policies/acl/"+name, map[string]any{"policy": policy})
	w.server.write(t, "auth/kubernetes/role/"+name, map[string]any{
		"bound_service_account_names": "default", "bound_service_account_namespaces": "lockout", "token_policies": name,
	})
	w.apply(t, resource("VaultAuth", "lockout", name, "{vaultConnectionRef: auth, kubernetes: {role: "+name+"}}"))
}

// applyOldExport applies the namespace's own policy and role as earlier releases exported them, and a policy that no login needs.
func (w lockoutWorld) applyOldExport(t *testing.T, namespace string) (manifests string) {
	t.Helper()
	manifests = strings.Join([]string{
		resource("VaultPolicy", namespace, "own", "{vaultAuthRef: auth, adopt: true, name: "+namespace+", hcl: '"+fullAccess+"'}"),
		resource("VaultPolicy", namespace, "unused", "{vaultAuthRef: auth, adopt: true, hcl: '"+rule("a")+"'}"),
		resource("VaultAuthRole", namespace, "own", "{vaultAuthRef: auth, adopt: true, name: "+namespace+", serviceAccounts: [default], policies: ["+namespace+"]}"),
	}, "---\n")
	w.apply(t, manifests)
	w.status(t, &v1beta1.VaultPolicy{}, namespace, "own", "Valid")
	w.status(t, &v1beta1.VaultPolicy{}, namespace, "unused", "Valid")
	w.status(t, &v1beta1.VaultAuthRole{}, namespace, "own", "Valid")
	return manifests
}

func (w lockoutWorld) testOwnLogin(t *testing.T) {
	w.kubectl(t, w.applyOldExport(t, "lockout"), "delete", "-f", "-", "--timeout="+limit.String())
	w.wantField(t, "sys/policies/acl/lockout", "policy", fullAccess)
	w.wantField(t, "auth/kubernetes/role/lockout", "token_policies", "[lockout]")
	w.wantField(t, "sys/policies/acl/unused", "policy", "absent")
	w.awaitEventIn(t, "lockout", "own", "Retained", "sys/policies/acl/lockout stays on the server, because the login of VaultAuth lockout/auth needs it")

	w.wantKept(t, "auth", "sys/auth/kubernetes", "type: kubernetes")
	reviewerToken := strings.TrimSpace(w.kubectl(t, "", "create", "token", w.server.reviewer))
	w.wantKept(t, "auth", "auth/kubernetes/config", fmt.Sprintf("kubernetes_host: %q, kubernetes_ca_cert: %q, token_reviewer_jwt: %q", w.cp.URL, w.cp.CA, reviewerToken))
	w.wantKept(t, "auth", "sys/policies/acl/LockOut", "policy: '"+fullAccess+"'")
	w.wantDeleted(t, "auth", "sys/auth/kubernetes-2", "type: kubernetes")
	w.wantDeleted(t, "auth", "auth/kubernetes/role/lockout-2", "bound_service_account_names: a, bound_service_account_namespaces: a")

	// The operator's current token does not have this policy, but the next one will.
	w.server.write(t, "auth/kubernetes/role/lockout", map[string]any{"token_policies": "lockout,added"})
	w.wantKept(t, "auth", "sys/policies/acl/added", "policy: '"+rule("a")+"'")
}

func (w lockoutWorld) testIdentity(t *testing.T) {
	login, err := w.server.root.Logical().WriteWithContext(t.Context(), "auth/kubernetes/login", map[string]any{
		"role": "lockout", "jwt": strings.TrimSpace(w.kubectl(t, "", "create", "token", "default", "-n", "lockout")),
	})
	if err != nil {
		t.Fatal(err)
	}
	w.server.write(t, "identity/entity/id/"+login.Auth.EntityID, map[string]any{"name": "operator", "policies": "of-entity"})
	w.server.write(t, "identity/group/name/inner", map[string]any{"member_entity_ids": login.Auth.EntityID})
	w.server.write(t, "identity/group/name/outer", map[string]any{"member_group_ids": w.field(t, "identity/group/name/inner", "id"), "policies": "of-group"})
	// Without this rule, the default policy makes the entity read-only.
	w.wantKept(t, "auth", "sys/policies/acl/of-entity", `policy: 'path "identity/entity/name/operator" { capabilities = ["update", "delete"] }'`)
	w.wantKept(t, "auth", "sys/policies/acl/of-group", "policy: '"+rule("a")+"'")
	w.wantKept(t, "auth", "identity/entity/name/operator", "policies: [of-entity]")
	w.wantKept(t, "auth", "identity/group/name/outer", "policies: [of-group]")
	w.wantDeleted(t, "auth", "identity/group/name/unrelated", "policies: [of-group]")
}

func (w lockoutWorld) testOtherLogins(t *testing.T) {
	w.addRole(t, "second", fullAccess)
	user := w.adopt(t, "lockout", "second", "sys/policies/acl/of-second", "policy: '"+rule("a")+"'")
	w.wantKept(t, "auth", "sys/policies/acl/second", "policy: '"+fullAccess+"'")
	w.remove(t, &v1beta1.VaultConfig{}, "lockout", user)
	w.wantDeleted(t, "auth", "sys/policies/acl/second", "policy: '"+fullAccess+"'")

	// A tenant cannot keep its access by using it.
	w.adopt(t, "lockout-other", "auth", "sys/policies/acl/of-tenant", "policy: '"+rule("a")+"'")
	w.wantDeleted(t, "auth", "sys/policies/acl/lockout-other", "policy: '"+fullAccess+"'")
}

// This login cannot read its role, and later not even its token.
func (w lockoutWorld) testRestrictedLogin(t *testing.T) {
	const policiesOnly = `path "sys/policies/acl/*" { capabilities = ["create", "read", "update", "delete"] }`
	w.addRole(t, "restricted", policiesOnly)
	w.wantDeleted(t, "restricted", "sys/policies/acl/unused", "policy: '"+rule("a")+"'")
	user := w.adopt(t, "lockout", "restricted", "sys/policies/acl/of-restricted", "policy: '"+rule("a")+"'")
	w.wantDeleted(t, "auth", "identity/group/name/unreadable", "policies: [of-group]")
	w.remove(t, &v1beta1.VaultConfig{}, "lockout", user)
	w.server.write(t, "auth/kubernetes/role/restricted", map[string]any{"token_policies": "restricted,added-later"})
	w.wantKept(t, "restricted", "sys/policies/acl/added-later", "policy: '"+rule("a")+"'")

	name := w.adopt(t, "lockout", "restricted", "sys/policies/acl/unknown", "policy: '"+rule("a")+"'")
	w.server.write(t, "sys/policies/acl/restricted", map[string]any{"policy": policiesOnly + ` path "auth/token/lookup-self" { capabilities = ["deny"] }`})
	w.leave(t, &v1beta1.VaultConfig{}, "lockout", name)
	w.status(t, &v1beta1.VaultConfig{}, "lockout", name, "PermissionDenied", "auth/token/lookup-self", "deletionPolicy: Retain")
	w.patch(t, &v1beta1.VaultConfig{}, "lockout", name, map[string]any{"deletionPolicy": "Retain"})
	poll.Within(t, limit, func() error { return asError(w.left(&v1beta1.VaultConfig{}, "lockout", name)) })
	w.wantField(t, "sys/policies/acl/unknown", "policy", rule("a"))
}

func (w lockoutWorld) testNestedAppRole(t *testing.T) {
	w.server.write(t, "sys/namespaces/outer", nil)
	w.server.write(t, "outer/sys/namespaces/inner", nil)
	w.server.write(t, "outer/inner/sys/auth/approle", map[string]any{"type": "approle"})
	w.server.write(t, "outer/inner/sys/policies/acl/nested", map[string]any{"policy": fullAccess})
	w.server.write(t, "outer/inner/auth/approle/role/nested", map[string]any{"token_policies": "nested", "role_id": "nested-id"})
	w.server.write(t, "outer/inner/auth/approle/role/nested/custom-secret-id", map[string]any{"secret_id": "nested-secret"})
	w.kubectl(t, "", "create", "secret", "generic", "nested", "-n", "lockout", "--from-literal=id=nested-secret")
	w.apply(t, resource("VaultAuth", "lockout", "nested",
		"{vaultConnectionRef: auth, namespace: outer/inner, method: appRole, mount: approle, appRole: {roleId: nested-id, secretRef: nested}}"))
	w.apply(t, resource("VaultAuthRole", "lockout", "nested", "{vaultAuthRef: nested, adopt: true, method: approle, policies: [nested]}"))
	w.status(t, &v1beta1.VaultAuthRole{}, "lockout", "nested", "Valid")

	w.wantKept(t, "auth", "sys/namespaces/outer", "")
	w.wantKept(t, "auth", "outer/sys/namespaces/inner", "")
	w.wantDeleted(t, "auth", "sys/namespaces/out", "")
	w.wantDeleted(t, "auth", "sys/policies/acl/nested", "policy: '"+fullAccess+"'") // the same name in another namespace
	w.remove(t, &v1beta1.VaultAuthRole{}, "lockout", "nested")
	w.wantField(t, "outer/inner/auth/approle/role/nested", "token_policies", "[nested]")
}

func (w lockoutWorld) testDeletedNamespace(t *testing.T) {
	w.applyOldExport(t, "lockout-deleted")
	w.kubectl(t, "", "delete", "namespace", "lockout-deleted", "--wait=false")
	poll.Within(t, 2*limit, func() error {
		return asError(w.kubectl(t, "", "get", "vaultpolicies,vaultauthroles", "-n", "lockout-deleted", "--ignore-not-found", "-o", "name"))
	})
	w.wantField(t, "sys/policies/acl/lockout-deleted", "policy", fullAccess)
	w.wantField(t, "auth/kubernetes/role/lockout-deleted", "token_policies", "[lockout-deleted]")
	w.wantField(t, "sys/policies/acl/unused", "policy", "absent")
}
