package operator_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/client/denial"
	"github.com/strongroom/strongroom/internal/operator/condition"
)

const mistakenPolicy = `
path "secret/shop/*" { capabilities = ["read", "list"] }
path "branch/kv/data/*" { capabilities = ["read"] }
path "secret/data/new" { capabilities = ["read", "update"] }
path "secret/metadata/new" { capabilities = ["read", "update"] }
path "pki/issue/web" { capabilities = ["read"] }
path "db/creds/*" { capabilities = ["deny"] }
`

// testDenials checks that statuses and the plugin show the server's explanation of common policy mistakes.
func testDenials(t *testing.T, w *world, r *realServer) {
	r.write(t, "sys/namespaces/branch", nil)
	r.write(t, "branch/sys/mounts/kv", map[string]any{"type": "kv"})
	r.write(t, "sys/policies/acl/shop", map[string]any{"policy": mistakenPolicy})
	for role, uses := range map[string]int{"shop": 0, "limited": 100} {
		r.write(t, "auth/kubernetes/role/"+role, map[string]any{
			"bound_service_account_names": "default", "bound_service_account_namespaces": "app", "token_policies": "shop", "token_num_uses": uses,
		})
	}
	cases := []struct {
		object                 condition.Object
		kind, name, spec, want string
	}{
		{&v1beta1.VaultSecret{}, "VaultSecret", "db", "source: {kv: {path: secret/shop/db}}, target: {name: db}",
			`No rule matches secret/data/shop/db. secret/ is KV version 2, so the rule "secret/shop/*" needs data/ after the mount.`},
		{&v1beta1.VaultSecret{}, "VaultSecret", "list", "sources: [{find: {path: secret/shop}}], target: {name: list}",
			"KV version 2 lists folders through the path secret/metadata/"},
		{&v1beta1.VaultStaticSecret{}, "VaultStaticSecret", "branch", "namespace: branch, mount: kv, type: kv-v1, path: a, destination: {name: branch, create: true}",
			`Remove that segment from the rule "branch/kv/data/*".`},
		{&v1beta1.VaultDynamicSecret{}, "VaultDynamicSecret", "creds", "mount: db, path: creds/a, destination: {name: creds, create: true}",
			`The rule "db/creds/*" denies all access.`},
		{&v1beta1.VaultPKISecret{}, "VaultPKISecret", "web", "mount: pki, role: web, commonName: web, destination: {name: web, create: true}",
			`The rule "pki/issue/web" applies, but it lacks the update capability.`},
		{&v1beta1.VaultPushSecret{}, "VaultPushSecret", "new", "mount: secret, path: new, secretRef: {name: new}",
			"The first write to this path needs create"},
	}
	manifests := []string{
		"apiVersion: v1\nkind: Secret\nmetadata: {name: new, namespace: app}\nstringData: {A: a}",
		resource("VaultConnection", "app", "shop", "{address: 'http://vault.vault:8200'}"),
		resource("VaultAuth", "app", "shop", "{vaultConnectionRef: shop, kubernetes: {role: shop}}"),
		manifest("app", "limited", "secret/shop/db", inline("limited"), ""),
	}
	for _, c := range cases {
		manifests = append(manifests, resource(c.kind, "app", c.name, "{vaultAuthRef: shop, "+c.spec+"}"))
	}
	w.apply(t, strings.Join(manifests, "\n---\n"))
	for _, c := range cases {
		message := w.status(t, c.object, "app", c.name, "PermissionDenied", c.want, "vault policy explain")
		_, explanation := denial.Split(message)
		command := r.Vault(t.Context(), r.Nodes[0], strings.Fields(explanation.Command)[1:]...)
		command.Env = append(command.Env, "VAULT_TOKEN="+r.Keys.Root)
		if out, err := command.CombinedOutput(); !strings.Contains(strings.Join(strings.Fields(string(out)), " "), c.want[strings.LastIndex(c.want, ". ")+1:]) {
			t.Errorf("%s disagrees with the status (%v):\n%s", explanation.Command, err, out)
		}
	}
	w.wants(t, 1, []string{"to the role why " + cases[0].want +
		" details vault policy explain -role=auth/kubernetes/role/shop -capability=read -api secret/data/shop/db - path"}, "explain", "db")
	if message := w.status(t, &v1beta1.VaultSecret{}, "app", "limited", "PermissionDenied"); !strings.HasSuffix(message, "to the role") {
		t.Errorf("a token with limited uses was spent on an explanation: %s", message)
	}
	w.remove(t, &v1beta1.VaultSecret{}, "app", "limited")
	for _, c := range cases {
		w.remove(t, c.object, "app", c.name)
	}
	w.remove(t, &v1beta1.VaultAuth{}, "app", "shop")
}
