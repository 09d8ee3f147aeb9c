package operator_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
)

// addServerNamespace gives the tenant full control of a server namespace, through the VaultAuth "in-NAME" in lower case.
func (w configWorld) addServerNamespace(t *testing.T, name string) {
	t.Helper()
	w.server.write(t, "sys/namespaces/"+name, nil)
	w.server.write(t, name+"/sys/auth/approle", map[string]any{"type": "approle"})
	w.server.write(t, name+"/sys/policies/acl/all", map[string]any{"policy": `path "*" { capabilities = ["create", "read", "update", "delete", "sudo"] }`})
	w.server.write(t, name+"/auth/approle/role/all", map[string]any{"token_policies": "all", "role_id": "all"})
	w.server.write(t, name+"/auth/approle/role/all/custom-secret-id", map[string]any{"secret_id": "secret-of-the-tenant"})
	w.plain(t, tenant, "approle", map[string]string{"id": "secret-of-the-tenant"})
	w.apply(t, resource("VaultAuth", tenant, "in-"+strings.ToLower(name),
		"{vaultConnectionRef: auth, namespace: "+name+", method: appRole, mount: approle, appRole: {roleId: all, secretRef: approle}}"))
}

// No spelling lets a tenant with its own server namespace claim what the platform team manages.
func (w configWorld) testClaimSpellings(t *testing.T) {
	w.addServerNamespace(t, "Shop")
	w.server.write(t, "sys/namespaces/shop", nil)
	tenantPolicy := func(name, spec string) {
		w.apply(t, resource("VaultPolicy", tenant, name, "{"+spec+", hcl: '"+rule("tenant")+"'}"))
	}
	platformOwns := func(name, namespace string) {
		t.Helper()
		w.manage(t, "VaultPolicy", name, "adopt: true, namespace: '"+namespace+"', hcl: '"+rule("platform")+"'")
		w.status(t, &v1beta1.VaultPolicy{}, platform, name, "Valid")
		w.wantField(t, strings.TrimPrefix(namespace+"/sys/policies/acl/"+name, "/"), "policy", rule("platform"))
	}
	for i, test := range []struct{ tenant, platform, reason, message string }{
		{"/", "", "Valid", ""}, {"", "shop", "Valid", ""}, {"root/Shop", "", "Valid", ""},
		{"root", "", "PermissionDenied", "no access to the namespace"}, {"shop", "shop", "PermissionDenied", "no access to the namespace"},
		{"Shop/..", "", "InvalidSpec", "invalid segment"},
	} {
		name := fmt.Sprint("spelling-", i)
		tenantPolicy(name, "vaultAuthRef: in-shop, namespace: '"+test.tenant+"'")
		w.status(t, &v1beta1.VaultPolicy{}, tenant, name, test.reason, test.message)
		platformOwns(name, test.platform)
	}

	// A policy without a wildcard applies to "namespace: root". The right to create is not a right to what exists.
	w.server.write(t, "sys/policies/acl/creator", map[string]any{"policy": `path "sys/policies/acl/exact" { capabilities = ["read", "update"] }
		path "sys/policies/acl/spelling-0" { capabilities = ["create", "read"] }`})
	w.server.write(t, "auth/kubernetes/role/creator", map[string]any{"bound_service_account_names": "default", "bound_service_account_namespaces": tenant, "token_policies": "creator"})
	w.apply(t, resource("VaultAuth", tenant, "creator", "{vaultConnectionRef: auth, kubernetes: {role: creator}}"))
	tenantPolicy("exact", "vaultAuthRef: creator, namespace: root")
	tenantPolicy("creator", "vaultAuthRef: creator, name: spelling-0")
	w.status(t, &v1beta1.VaultPolicy{}, tenant, "exact", "Valid")
	w.status(t, &v1beta1.VaultPolicy{}, tenant, "creator", "PermissionDenied")

	// Claims as earlier releases stored them. Two of the resources can no longer log in, so nothing corrects theirs.
	w.stop()
	for _, old := range []struct{ name, auth, spec, claimed, exists string }{
		{"old-slash", "in-shop", "/", "", "Shop/"}, {"old-root", "in-shop", "root", "root", ""}, {"old-right", "in-shop", "", "Shop", "Shop/"},
		{"stuck-slash", "gone", "/", "", ""}, {"stuck-root", "gone", "root", "root", "absent/"},
	} {
		path := "sys/policies/acl/" + old.name
		if old.exists != "absent/" {
			w.server.write(t, old.exists+path, map[string]any{"policy": rule("before")})
		}
		tenantPolicy(old.name, "vaultAuthRef: "+old.auth+", namespace: '"+old.spec+"'")
		w.kubectl(t, "", "patch", "vaultpolicy", old.name, "-n", tenant, "--subresource=status", "--type=merge", "-p",
			fmt.Sprintf(`{"status": {"claim": {"address": "http://%s", "namespace": %q, "path": %q, "owned": true, "accessRule": true}}}`, serverName, old.claimed, path))
	}
	w.start(t)
	for _, name := range []string{"old-slash", "old-root", "stuck-slash", "stuck-root"} {
		platformOwns(name, "")
	}
	for _, name := range []string{"old-slash", "old-right"} { // they still own what they wrote
		w.status(t, &v1beta1.VaultPolicy{}, tenant, name, "Valid")
		w.remove(t, &v1beta1.VaultPolicy{}, tenant, name)
		w.wantField(t, "Shop/sys/policies/acl/"+name, "policy", "absent")
	}
	w.wantField(t, "sys/policies/acl/old-slash", "policy", rule("platform"))
}

// A tenant keeps a path from being deleted only if it may delete the path, and its own write succeeds.
func (w configWorld) testTenantHandover(t *testing.T) {
	w.server.write(t, "sys/auth/handed", map[string]any{"type": "approle"})
	w.server.write(t, "sys/policies/acl/heir", map[string]any{"policy": `
		path "auth/handed/role/refused" {
			capabilities = ["read", "update", "delete"]
			denied_parameters = { token_policies = [] }
		}
		path "auth/handed/role/no-delete" { capabilities = ["read", "update"] }
		path "auth/handed/role/allowed" { capabilities = ["read", "update", "delete"] }
		path "sys/mounts/handed*" { capabilities = ["read", "update"] }`})
	w.server.write(t, "auth/kubernetes/role/heir", map[string]any{"bound_service_account_names": "default", "bound_service_account_namespaces": tenant, "token_policies": "heir"})
	w.apply(t, resource("VaultAuth", tenant, "heir", "{vaultConnectionRef: auth, kubernetes: {role: heir}}"))
	for role, want := range map[string]string{"refused": "absent", "no-delete": "absent", "allowed": "[tenant]"} {
		name, path := "handed-"+role, "auth/handed/role/"+role
		w.manage(t, "VaultConfig", name, "deletionPolicy: Delete, path: "+path+", data: {token_policies: [admin]}")
		w.status(t, &v1beta1.VaultConfig{}, platform, name, "Valid")
		w.apply(t, resource("VaultConfig", tenant, name, "{vaultAuthRef: heir, adopt: true, path: "+path+", data: {token_policies: [tenant]}}"))
		w.status(t, &v1beta1.VaultConfig{}, platform, name, "PathConflict", "also claims")
		w.remove(t, &v1beta1.VaultConfig{}, platform, name)
		w.wantField(t, path, "token_policies", want) // the tenant cannot create the role again
	}

	// A mount holds data, so it stays although the adopter could not delete it.
	const mount = "path: sys/mounts/handed, data: {type: kv}"
	w.manage(t, "VaultConfig", "handed-mount", "deletionPolicy: Delete, "+mount)
	w.status(t, &v1beta1.VaultConfig{}, platform, "handed-mount", "Valid")
	w.server.write(t, "handed/secret", map[string]any{"key": "kept"})
	w.apply(t, resource("VaultConfig", tenant, "handed-mount", "{vaultAuthRef: heir, adopt: true, "+mount+"}"))
	w.status(t, &v1beta1.VaultConfig{}, platform, "handed-mount", "PathConflict", "also claims")
	w.remove(t, &v1beta1.VaultConfig{}, platform, "handed-mount")
	w.status(t, &v1beta1.VaultConfig{}, tenant, "handed-mount", "Valid")
	w.wantField(t, "handed/secret", "key", "kept")
}
