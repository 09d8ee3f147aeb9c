package operator_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/client/serverconfig"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const (
	adminPolicy = `path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }`
	tokenFields = `"token_policies": ["a", "b"], "token_ttl": 90, "token_max_ttl": "36h", "token_explicit_max_ttl": "48h", "token_period": "10m",
		"token_num_uses": 3, "token_no_default_policy": true, "token_bound_cidrs": ["10.0.0.0/8", "127.0.0.1"], "token_type": "service"`
)

func exportedMounts() map[string]string {
	return map[string]string{"approle": "approle", "cert": "cert", "Team_A/jwt": "jwt", "oidc": "oidc", "ldap": "ldap", "userpass": "userpass"}
}

// exportedObjects maps paths to the JSON that creates them. Each method has a role with few parameters, and one with many.
func exportedObjects(ca []byte) map[string]string {
	pem, _ := json.Marshal(string(ca))
	return map[string]string{
		"sys/policies/acl/default":      `{"policy": "path \"auth/token/lookup-self\" { capabilities = [\"read\"] }\npath \"sys/capabilities-self\" { capabilities = [\"update\"] }\n"}`,
		"sys/policies/acl/team_a":       `{"policy": "\n  # größe: \r\npath \"a/{{identity.entity.id}}\" {\r\n\tcapabilities = [\"read\"] \r\n}\n\n\n"}`,
		"sys/policies/acl/team-a":       `{"policy": "/*\n---\n*/\npath \"a\" {\n\tcapabilities = [\"read\"]\n}\n\n"}`,
		"sys/policies/acl/team/no":      `{"policy": "{\"path\": {\"a\": {\"capabilities\": [\"deny\"]}}}"}`,
		"sys/policies/acl/no":           `{"policy": "# nothing"}`,
		"auth/kubernetes/role/old":      `{"bound_service_account_names": "*", "bound_service_account_namespaces": "no", "policies": "a", "ttl": "1h", "max_ttl": "2h"}`,
		"auth/kubernetes/role/selector": `{"bound_service_account_names": "a,b", "bound_service_account_namespace_selector": "{\"matchLabels\":{\"a\":\"b\"}}", "audience": "0", "alias_name_source": "serviceaccount_name", ` + tokenFields + `}`,
		"auth/approle/role/plain":       `{"role_id": "` + canary + `role-id", "period": 60}`,
		"auth/approle/role/local":       `{"local_secret_ids": true}`,
		"auth/approle/role/unbound":     `{"bind_secret_id": false, "secret_id_bound_cidrs": "10.0.0.0/8", "secret_id_num_uses": 2, "secret_id_ttl": "5m", "alias_metadata": {"a": "1"}, ` + tokenFields + `}`,
		"auth/cert/certs/plain":         `{"certificate": ` + string(pem) + `}`,
		"auth/cert/certs/web": `{"certificate": ` + string(pem) + `, "display_name": "Web", "allowed_common_names": "*.a", "allowed_dns_sans": "b", "allowed_email_sans": "c@d",
			"allowed_uri_sans": "spiffe://e", "allowed_organizational_units": "f", "allowed_organizations": "g", "allowed_names": "h", "required_extensions": "1.2.3:i",
			"allowed_metadata_extensions": "1.2.4", "ocsp_max_retries": 0, "ocsp_enabled": true, "ocsp_fail_open": true, "ocsp_query_all_servers": true,
			"ocsp_servers_override": "http://127.0.0.1:1", "ocsp_this_update_max_age": 60, "ocsp_ca_certificates": ` + string(pem) + `, ` + tokenFields + `}`,
		"auth/Team_A/jwt/role/ci": `{"role_type": "jwt", "user_claim": "/sub", "user_claim_json_pointer": true, "bound_subject": "007", "bound_audiences": "on", "groups_claim": "g",
			"bound_claims_type": "glob", "bound_claims": {"ref": ["refs/*", "true"]}, "claim_mappings": {"y": "n"}, "clock_skew_leeway": -1, "expiration_leeway": 30, "not_before_leeway": 40, ` + tokenFields + `}`,
		"auth/Team_A/jwt/role/typed": `{"role_type": "jwt", "user_claim": "sub", "bound_claims": {"id": 4200000000, "admin": false, "text": "1"}, "token_type": "batch"}`,
		"auth/oidc/role/web":         `{"user_claim": "sub", "allowed_redirect_uris": "http://localhost:8250/oidc/callback", "oidc_scopes": "email", "max_age": 60, "verbose_oidc_logging": true}`,
		"auth/ldap/groups/dev ops":   `{"policies": "a,b"}`,
		"auth/ldap/groups/eu/admins": `{"policies": "a"}`,
		"auth/ldap/groups/empty":     `{"policies": ""}`,
		"auth/ldap/users/ada":        `{"policies": "a", "groups": "dev ops,eu/admins"}`,
		"auth/userpass/users/ada":    `{"password": "` + canary + `password", ` + tokenFields + `}`,
		"auth/token/roles/plain":     `{"period": "1h", "bound_cidrs": "10.0.0.1", "explicit_max_ttl": "2h"}`,
		"auth/token/roles/batch": `{"allowed_policies": "a", "disallowed_policies": "b", "allowed_policies_glob": "c*", "disallowed_policies_glob": "d*", "orphan": true,
			"renewable": false, "path_suffix": "v-1", "allowed_entity_aliases": "e", "token_type": "batch", "token_no_default_policy": true}`,
	}
}

// exportLab has a server to export, and an empty one with the same mounts. Each is managed from its own namespace.
type exportLab struct {
	*world
	full, empty *realServer
	paths       []string
}

func testExport(t *testing.T, p *plane) {
	l := &exportLab{world: prepareWorld(p, "full", "empty"), full: newServerOrVault(t, p), empty: newServerOrVault(t, p)}
	l.configs = true
	for name, server := range map[string]*realServer{"full": l.full, "empty": l.empty} {
		p.create(t, name)
		l.net.set(name+".vault:8200", host{address: server.address})
		server.write(t, "sys/policies/acl/app", map[string]any{"policy": adminPolicy})
		server.write(t, "auth/kubernetes/role/admin", map[string]any{"bound_service_account_names": "default", "bound_service_account_namespaces": "full,empty", "token_policies": "app"})
		for mount, method := range exportedMounts() {
			server.write(t, "sys/auth/"+mount, map[string]any{"type": method})
		}
		apply(t, p.kube, resource("VaultConnection", name, "server", "{address: 'http://"+name+".vault:8200'}")+"---\n"+
			resource("VaultAuth", name, "admin", "{vaultConnectionRef: server, kubernetes: {role: admin}}"))
	}
	for path, body := range exportedObjects(p.cp.CA) {
		if _, err := l.full.root.Logical().WriteBytesWithContext(t.Context(), path, []byte(body)); err != nil {
			t.Fatalf("write %s: %v", path, err)
		}
		l.paths = append(l.paths, path)
	}
	l.begin(t)
	t.Run("round trip", l.testRoundTrip)
	t.Run("least policy", l.testLeastPolicy)
	if l.full.Cluster != nil { // Vault's community edition has no namespaces
		t.Run("server namespace", l.testServerNamespace)
	}
}

func exportOf(t *testing.T, server *realServer, token string, code int, args ...string) *pluginOutput {
	t.Helper()
	got, out := runPlugin(t, map[string]string{"VAULT_ADDR": "http://" + server.address, "VAULT_TOKEN": token}, append([]string{"export", "--auth-ref", "admin"}, args...)...)
	if got != code || strings.Contains(out.String(), canary) {
		t.Fatalf("export: exit code %d, want %d and no secret:\n%s", got, code, out)
	}
	return out
}

// reads returns every field of every object, except deprecated duplicates. Vault returns an empty list as null or [].
func (l *exportLab) reads(t *testing.T, server *realServer) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, path := range l.paths {
		response, err := server.root.Logical().ReadWithContext(t.Context(), path)
		if err != nil || response == nil {
			t.Fatalf("read %s: %v, %v", path, response, err)
		}
		for field, value := range response.Data {
			encoded, _ := json.Marshal(value)
			if _, duplicate := response.Data[serverconfig.Replacement(field)]; !duplicate && !slices.Contains([]string{"null", "[]", "{}"}, string(encoded)) {
				all[path+" "+field] = string(encoded)
			}
		}
	}
	return all
}

// applyAll applies manifests with kubectl, and waits until all are Valid.
func (l *exportLab) applyAll(t *testing.T, namespace, manifests string) {
	t.Helper()
	l.kubectl(t, manifests, "apply", "--validate=strict", "-f", "-")
	poll.Within(t, 2*limit, func() error {
		var wrong string
		for _, kind := range []string{"VaultPolicy", "VaultAuthRole", "VaultConfig"} {
			list := &unstructured.UnstructuredList{}
			list.SetGroupVersionKind(v1beta1.GroupVersion().WithKind(kind + "List"))
			if err := l.kube.List(t.Context(), list, client.InNamespace(namespace)); err != nil {
				return err
			}
			for _, item := range list.Items {
				if status, _, _ := unstructured.NestedString(item.Object, "status", "status"); status != v1beta1.ReasonValid {
					conditions, _, _ := unstructured.NestedSlice(item.Object, "status", "conditions")
					wrong += fmt.Sprintf("\n%s %s: %v", kind, item.GetName(), conditions)
				}
			}
		}
		return asError(wrong)
	})
}

func (l *exportLab) testRoundTrip(t *testing.T) {
	want := l.reads(t, l.full)
	l.plain(t, "empty", "userpass.ada", map[string]string{"password": canary + "another"})
	for _, namespace := range []string{"full", "empty"} {
		server := map[string]*realServer{"full": l.full, "empty": l.empty}[namespace]
		manifests := exportOf(t, l.full, l.full.root.Token(), 0, "-n", namespace).stdout.String()
		if all, retained := strings.Count(manifests, "\nkind: "), strings.Count(manifests, "\n  deletionPolicy: Retain\n"); retained != all {
			t.Errorf("%d of %d exported resources retain their path", retained, all)
		}
		l.applyAll(t, namespace, manifests)
		got := l.reads(t, server)
		fields := maps.Clone(want)
		maps.Copy(fields, got)
		for field := range fields {
			if got[field] != want[field] {
				t.Errorf("on the %s server, %s is %s, want %s", namespace, field, got[field], want[field])
			}
		}
		if again := exportOf(t, server, server.root.Token(), 0, "-n", namespace).stdout.String(); again != manifests {
			t.Errorf("the %s server now exports:\n%s\nwant:\n%s", namespace, again, manifests)
		}
	}
	if response, err := l.full.root.Logical().ReadWithContext(t.Context(), "auth/approle/role/plain/role-id"); err != nil || response.Data["role_id"] != canary+"role-id" {
		t.Errorf("adoption changed the role ID: %v", err)
	}
	// Adoption has kept the password.
	l.full.write(t, "auth/userpass/login/ada", map[string]any{"password": canary + "password"})
}

// The policy of the manual exports the Kubernetes roles. All other mounts are named.
func (l *exportLab) testLeastPolicy(t *testing.T) {
	l.full.write(t, "sys/policies/acl/exporter", map[string]any{"policy": `
path "sys/policies/acl/*"     { capabilities = ["list", "read"] }
path "sys/auth"               { capabilities = ["read"] }
path "auth/kubernetes/role/"  { capabilities = ["list"] }
path "auth/kubernetes/role/+" { capabilities = ["read"] }
path "sys/policies/acl/no"    { capabilities = ["deny"] }`})
	token, err := l.full.root.Logical().WriteWithContext(t.Context(), "auth/token/create", map[string]any{"policies": []string{"exporter"}, "no_default_policy": true})
	if err != nil {
		t.Fatal(err)
	}
	out := exportOf(t, l.full, token.Auth.ClientToken, 1)
	for _, want := range []string{
		"name: kubernetes.selector\n", "name: team-a\n",
		`# NOT EXPORTED: sys/policies/acl/no: permission denied; the token must be valid and have "read" on this path`,
		`# NOT EXPORTED: auth/approle/role/: permission denied; the token must be valid and have "list" on this path`,
	} {
		if !strings.Contains(out.stdout.String(), want) {
			t.Errorf("the export lacks %q:\n%s", want, out)
		}
	}
	if out := exportOf(t, l.full, "expired", 1); out.stdout.Len() > 0 {
		t.Errorf("an invalid token exports:\n%s", out)
	}
}

func (l *exportLab) testServerNamespace(t *testing.T) {
	for _, server := range []*realServer{l.full, l.empty} {
		server.write(t, "sys/namespaces/team", nil)
	}
	l.full.write(t, "team/sys/policies/acl/no", map[string]any{"policy": `path "a/*" {
  capabilities = ["list"]
  list_scan_response_keys_filter_path = "{{ .path }}{{ .key }}"
}`})
	l.full.write(t, "team/auth/token/roles/plain", map[string]any{"allowed_policies": "no"})
	if out := exportOf(t, l.full, l.full.root.Token(), 0); !strings.Contains(out.stderr.String(), `To export the Vault namespace "team", run export again`) {
		t.Errorf("the namespace is not named: %s", &out.stderr)
	}
	exportOf(t, l.full, l.full.root.Token(), 1, "--server-namespace", "absent")
	l.applyAll(t, "empty", exportOf(t, l.full, l.full.root.Token(), 0, "-n", "empty", "--server-namespace", "team").stdout.String())
	l.paths = append(l.paths, "team/sys/policies/acl/no", "team/auth/token/roles/plain")
	if got, want := l.reads(t, l.empty), l.reads(t, l.full); !maps.Equal(got, want) {
		t.Errorf("the servers differ:\n%v\n%v", got, want)
	}
}
