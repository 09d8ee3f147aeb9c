//go:build clients

package clients

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"
)

// settings are a path that is written and read, with what a write needs.
type settings struct {
	path string
	body map[string]any
	own  map[string]any // values for those parameters that take no others
	in   string         // where the answer has them, beside the top
	name string         // replaces {name}, if the path is listed more than once
	only []string       // the parameters to check; nil: all
}

// parameter is what the OpenAPI document says of one.
type parameter struct {
	Type        string
	Format      string
	Description string
	Enum        []any
}

// TestWrittenIsReadBack writes every parameter of every setting, each with none (0, false, an empty list) and then with a value of its own, and reads both
// back. Only what the parameter's help says is without effect may be missing.
func TestWrittenIsReadBack(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	root := s.client(t, "root")
	for path, kind := range map[string]string{"sys/mounts/kv": "kv-v2", "sys/mounts/transit": "transit", "sys/mounts/pki": "pki", "sys/mounts/database": "database", "sys/mounts/ssh": "ssh", "sys/mounts/totp": "totp", "sys/auth/approle": "approle",
		"sys/auth/cert": "cert", "sys/auth/jwt": "jwt", "sys/auth/kubernetes": "kubernetes", "sys/auth/ldap": "ldap", "sys/auth/userpass": "userpass"} {
		must[*api.Secret](t)(root.Logical().Write(path, map[string]any{"type": kind}))
	}
	ca := must[*api.Secret](t)(root.Logical().Write("pki/root/generate/internal", map[string]any{"common_name": "ca"})).Data["certificate"].(string)
	must[*api.Secret](t)(root.Logical().Write("transit/keys/k", nil))
	must[*api.Secret](t)(root.Logical().Write("pki/roles/own", nil)) // which settings name
	document := s.parameters(t, root)
	for _, c := range readBack(ca) {
		t.Run(c.path, func(t *testing.T) {
			described, ok := document[c.path]
			if len(described) == 0 {
				t.Fatalf("no parameters of %s: %v", c.path, ok)
			}
			if !ok {
				t.Fatalf("the OpenAPI document has no %s", c.path)
			}
			for _, name := range slices.Sorted(maps.Keys(described)) {
				if c.only == nil || slices.Contains(c.only, name) {
					c.check(t, root, name, described[name])
				}
			}
		})
	}
}

// parameters are those of the writes of all paths, in which names stand for their placeholders.
func (s *server) parameters(t *testing.T, root *api.Client) map[string]map[string]parameter {
	t.Helper()
	response, err := root.Logical().ReadRaw("sys/internal/specs/openapi")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var doc struct {
		Paths map[string]struct {
			Post struct {
				RequestBody struct {
					Content map[string]struct {
						Schema struct {
							Ref string `json:"$ref"`
						}
					}
				}
			}
		}
		Components struct {
			Schemas map[string]struct{ Properties map[string]parameter }
		}
	}
	if err := json.NewDecoder(response.Body).Decode(&doc); err != nil {
		t.Fatal(err)
	}
	all := map[string]map[string]parameter{}
	for path, item := range doc.Paths {
		ref := item.Post.RequestBody.Content["application/json"].Schema.Ref
		all[strings.TrimPrefix(path, "/")] = doc.Components.Schemas[ref[strings.LastIndex(ref, "/")+1:]].Properties
	}
	return all
}

func (c settings) check(t *testing.T, root *api.Client, name string, p parameter) {
	t.Helper()
	for _, without := range []string{"Without effect", "Kept for compatib", "Not supported", "by its old name", "Old name"} {
		if strings.Contains(p.Description, without) {
			return
		}
	}
	value, own := c.own[name]
	if !own {
		value, own = typical[name]
	}
	if value == "-" { // read elsewhere, or by nobody
		return
	}
	if !own {
		value = another(p)
	}
	if off := none(value); off != nil && !slices.Contains(defaulted, name) {
		if got, err := c.written(t, root, name, off); err == nil && got != nil && !same(off, got) {
			t.Errorf("%s=%v (%s) reads back %v", name, off, p.Type, got)
		}
	}
	got, err := c.written(t, root, name, value)
	if err != nil {
		if !strings.Contains(err.Error(), "not supported") && !strings.Contains(err.Error(), "cannot be enabled") && !strings.Contains(err.Error(), "are not") {
			t.Errorf("%s=%v is refused: %v", name, value, err)
		}
		return
	}
	if !same(value, got) {
		t.Errorf("%s=%v (%s) reads back %v", name, value, p.Type, got)
	}
}

// defaulted are parameters of which 0 or an empty list stands for the default.
var defaulted = []string{"cn_validations", "key_bits", "max_crl_entries"}

// written writes a parameter, and returns what is read then.
func (c settings) written(t *testing.T, root *api.Client, name string, value any) (any, error) {
	t.Helper()
	path := placeholder.Replace(strings.ReplaceAll(c.path, "{name}", cmp.Or(c.name, "x")))
	body := maps.Clone(c.body)
	if body == nil {
		body = map[string]any{}
	}
	body[name] = value
	if _, err := root.Logical().Write(path, body); err != nil {
		return nil, err
	}
	read := must[*api.Secret](t)(root.Logical().Read(path))
	if read == nil {
		t.Errorf("after %s=%v there is nothing", name, value)
		return nil, nil
	}
	if inner, has := read.Data[c.in].(map[string]any); has && read.Data[name] == nil {
		return inner[name], nil
	}
	return read.Data[name], nil
}

// another is a value that no parameter has by default.
func another(p parameter) any {
	switch {
	case len(p.Enum) > 0:
		return p.Enum[len(p.Enum)-1]
	case p.Type == "boolean":
		return true
	case p.Type == "integer":
		return 7
	case p.Type == "array":
		return []any{"own"}
	case p.Type == "object":
		return map[string]any{"own": "value"}
	case p.Format == "duration" || p.Format == "seconds":
		return "77s"
	}
	return "own"
}

// none is the value that switches off what has a value like this one; nil if there is none that always does.
func none(value any) any {
	switch value.(type) {
	case bool:
		return false
	case int:
		return 0
	case []any:
		return []any{}
	case map[string]any:
		return map[string]any{}
	}
	return nil
}

// same is whether what was read means what was written: numbers and times have two spellings.
func same(want, got any) bool {
	if text, ok := want.(string); ok && strings.HasSuffix(text, "s") {
		if fmt.Sprint(got) == strings.TrimSuffix(text, "s") || fmt.Sprint(got) == "1m17s" && text == "77s" {
			return true
		}
	}
	a, _ := json.Marshal(want)
	b, _ := json.Marshal(got)
	return string(a) == string(b) || fmt.Sprint(want) == fmt.Sprint(got)
}

var placeholder = strings.NewReplacer("{role_name}", "x", "{name}", "x", "{username}", "x", "{issuer_ref}", "default", "{role}", "x", "{path}", "kv")

// typical are values for parameters that do not take any.
var typical = map[string]any{
	"bound_service_account_namespace_selector": `{"matchLabels":{"team":"a"}}`,
	"challenge_permitted_ip_ranges":            []any{"10.1.0.0/16"}, "challenge_excluded_ip_ranges": []any{"10.2.0.0/16"},
	"allowed_ip_sans_cidr": []any{"10.1.0.0/16"}, "secret_id_bound_cidrs": []any{"10.1.0.0/16"}, "token_bound_cidrs": []any{"10.1.0.0/16"}, "token_type": "service", "bindpass": "-", "password": "-", "password_hash": "-",
	"token_reviewer_jwt": "-", "role_id": "-", "id": "-", "allowed_metadata_extensions": []any{"2.1.1.1"}, "required_extensions": []any{"1.2.3:own"}, "certificate": "-",
	"allowed_redirect_uris": []any{"https://own/cb"}, "bound_claims_type": "glob", "callback_mode": "direct", "clock_skew_leeway": "77s", "expiration_leeway": "77s", "not_before_leeway": "77s",
	"alias_name_source": "serviceaccount_name", "kubernetes_host": "https://127.0.0.1:2", "dereference_aliases": "always", "groupdn": "dc=own", "userdn": "dc=own", "groupfilter": "(cn=own)",
	"userfilter": "(sn={{.Username}})", "role_type": "jwt", "tls_max_version": "tls13", "tls_min_version": "tls12", "url": "ldap://127.0.0.1:1", "delete_version_after": "77s", "issuing_certificates": []any{"http://own"},
	"crl_distribution_points": []any{"http://own"}, "delta_crl_distribution_points": []any{"http://own"}, "ocsp_servers": []any{"http://own"}, "aia_path": "http://own", "allowed_other_sans": []any{"1.2.3;UTF8:own"}, "cn_validations": []any{"email"},
	"ext_key_usage": []any{"ServerAuth"}, "ext_key_usage_oids": []any{"1.2.3"}, "key_bits": 4096, "key_type": "ed25519", "key_usage": []any{"DigitalSignature"}, "not_after": "2030-01-02T03:04:05Z",
	"policy_identifiers": []any{"1.2.3"}, "serial_number_source": "json", "signature_bits": 384, "leaf_not_after_behavior": "truncate", "revocation_signature_algorithm": "SHA512WithRSA",
	"usage": "crl-signing,issuing-certificates,read-only", "manual_chain": "-", "group_by": "none", "role": "-", "rate": 77, "secondary_rate": "-", "auto_rotate_period": "2h",
	"client_tls_cert": "-", "client_tls_key": "-", "allowed_origins": []any{"https://other"}, "callback_url": "https://own",
	"creation_statements": []any{"own"}, "renew_statements": []any{"own"}, "revocation_statements": []any{"own"}, "rollback_statements": []any{"own"}, "root_rotation_statements": "-",
}

func readBack(ca string) []settings {
	key := "-----BEGIN PUBLIC KEY-----\nMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEEVs/o5+uQbTjL3chynL4wXgUg2R9\nq9UU8I5mEovUf86QZ7kOBIjJwqnzD1omageEHWwHdBO6B+dFabmdT9POxg==\n-----END PUBLIC KEY-----\n"
	// What needs a provider that answers is tested with one, in oidc_test.go.
	provider := map[string]any{"jwks_pairs": "-", "jwks_url": "-", "oidc_client_id": "-", "oidc_client_secret": "-", "oidc_discovery_url": "-", "oidc_response_mode": "form_post", "oidc_response_types": []any{"code"},
		"jwt_supported_algs": []any{"ES256"}, "jwt_validation_pubkeys": []any{key}, "provider_config": "-", "oidc_discovery_ca_pem": "-", "jwks_ca_pem": "-"}
	groups := map[string]any{"member_entity_ids": "-", "member_group_ids": "-", "type": "internal"}
	quota := map[string]any{"path": "kv/", "type": "-"}
	return []settings{
		{path: "auth/approle/role/{role_name}"},
		{path: "auth/cert/certs/{name}", body: map[string]any{"certificate": ca}, own: map[string]any{"ocsp_ca_certificates": ca + "\n", "ocsp_servers_override": []any{"http://own"}}},
		{path: "auth/jwt/config", body: map[string]any{"jwt_validation_pubkeys": []any{key}}, own: provider},
		{path: "auth/jwt/role/{name}", body: map[string]any{"role_type": "jwt", "user_claim": "sub", "bound_audiences": []any{"a"}}},
		{path: "auth/kubernetes/config", body: map[string]any{"kubernetes_host": "https://127.0.0.1:1", "disable_local_ca_jwt": true}, own: map[string]any{"kubernetes_ca_cert": ca + "\n", "pem_keys": []any{key}}},
		{path: "auth/kubernetes/role/{name}", body: map[string]any{"bound_service_account_names": []any{"a"}, "bound_service_account_namespaces": []any{"a"}}},
		{path: "auth/ldap/config", body: map[string]any{"url": "ldap://127.0.0.1:1"}, own: map[string]any{"certificate": ca + "\n"}}, {path: "auth/ldap/groups/{name}"}, {path: "auth/ldap/users/{username}", own: map[string]any{"groups": "own"}},
		{path: "auth/userpass/users/{username}", body: map[string]any{"password": "word"}},
		{path: "auth/token/roles/{role_name}"},
		{path: "identity/entity/name/{name}"}, {path: "identity/group/name/{name}", own: groups},
		{path: "kv/config"},
		{path: "database/config/{name}", in: "connection_details", own: map[string]any{"connection_url": "postgresql://{{username}}:{{password}}@127.0.0.1:1/y", "private_key": "-", "tls_ca": "-",
			"tls_certificate": "-", "verify_connection": "-", "plugin_name": "postgresql-database-plugin", "plugin_version": "-", "password_authentication": "scram-sha-256", "username_template": "-", "password_policy": "-",
			// The next two entries check the parameters of MySQL and Redis.
			"tls_certificate_key": "-", "tls_server_name": "-", "tls_skip_verify": "-", "host": "-", "port": "-", "tls": "-", "insecure_tls": "-", "ca_cert": "-", "persistence_mode": "-", "single_node": "-"},
			body: map[string]any{"plugin_name": "postgresql-database-plugin", "verify_connection": false, "connection_url": "postgresql://{{username}}:{{password}}@127.0.0.1:1/x", "username": "u", "password": "p"}},
		{path: "database/config/{name}", name: "mysql", in: "connection_details", only: []string{"tls_server_name", "tls_skip_verify"},
			body: map[string]any{"plugin_name": "mysql-database-plugin", "verify_connection": false, "connection_url": "{{username}}:{{password}}@tcp(127.0.0.1:1)/", "username": "u", "password": "p"}},
		{path: "database/config/{name}", name: "redis", in: "connection_details", only: []string{"host", "port", "tls", "insecure_tls", "ca_cert", "persistence_mode", "single_node"}, own: map[string]any{"ca_cert": ca},
			body: map[string]any{"plugin_name": "redis-database-plugin", "verify_connection": false, "host": "127.0.0.1", "port": 1, "tls": true, "username": "u", "password": "p"}},
		{path: "database/roles/{name}", body: map[string]any{"db_name": "x", "creation_statements": []any{"own"}}, own: map[string]any{"credential_type": "password", "credential_config": "-"}},
		{path: "pki/config/urls"}, {path: "pki/config/crl", own: map[string]any{"expiry": "99h", "ocsp_expiry": "3600s", "auto_rebuild_grace_period": "2h", "delta_rebuild_interval": "90s"}}, {path: "pki/config/cluster", own: map[string]any{"path": "http://own"}},
		{path: "pki/config/acme", own: map[string]any{"allowed_issuers": []any{"default"}, "default_directory_policy": "forbid", "eab_policy": "always-required"}},
		{path: "pki/config/auto-tidy", body: map[string]any{"tidy_cert_store": true}},
		{path: "pki/roles/{name}"}, {path: "pki/issuer/{issuer_ref}"},
		{path: "ssh/roles/{role}", body: map[string]any{"key_type": "ca", "allow_user_certificates": true, "allow_host_certificates": true, "max_ttl": "99s"}, own: map[string]any{"key_type": "ca",
			"allowed_user_key_lengths": map[string]any{"rsa": []any{4096}}, "cidr_list": "-", "exclude_cidr_list": "-", "port": "-", "algorithm_signer": "rsa-sha2-512"}},
		{path: "totp/keys/{name}", body: map[string]any{"key": "GEZDGNBVGY3TQOJQ"}, own: map[string]any{"key": "-", "url": "-", "generate": "-", "exported": "-", "key_size": "-", "qr_size": "-", "skew": "-", "digits": 8, "algorithm": "SHA256"}},
		{path: "sys/quotas/rate-limit/{name}", body: map[string]any{"rate": 100}, own: quota}, {path: "sys/quotas/lease-count/{name}", body: map[string]any{"max_leases": 100}, own: quota}, {path: "sys/quotas/config"},
		{path: "sys/config/cors", body: map[string]any{"allowed_origins": []any{"https://own"}}, own: map[string]any{"allowed_headers": "-", "enable": "-"}},
	}
}
