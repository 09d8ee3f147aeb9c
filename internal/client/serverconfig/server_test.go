package serverconfig_test

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/client/serverconfig"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// specs has a path of every method and engine, with values that the server normalizes. CERT stands for a certificate.
const specs = `
sys/auth/kubernetes {"type": "kubernetes", "config": {"default_lease_ttl": "1h"}}
sys/auth/approle {"type": "approle", "config": {"user_lockout_config": {"lockout_threshold": "7"}}}
sys/auth/jwt {"type": "jwt", "config": {"listing_visibility": "unauth"}}
sys/auth/cert {"type": "cert"}
sys/auth/ldap {"type": "ldap"}
sys/auth/userpass {"type": "userpass", "description": "people"}
sys/mounts/kv {"type": "kv-v2"}
sys/mounts/old {"type": "kv", "options": {"version": 1}}
sys/mounts/pki {"type": "pki", "config": {"max_lease_ttl": 31536000}}
sys/mounts/ssh {"type": "ssh"}
sys/mounts/db {"type": "database"}
sys/mounts/transit {"type": "transit"}
sys/mounts/totp {"type": "totp"}
auth/kubernetes/config {"kubernetes_host": "https://127.0.0.1:1", "disable_local_ca_jwt": true, "kubernetes_ca_cert": CERT}
auth/kubernetes/role/a {"bound_service_account_names": "b,a", "bound_service_account_namespaces": ["x"], "policies": ["B", "a"], "ttl": "24h"}
auth/approle/role/a {"token_bound_cidrs": ["10.0.0.1/32"], "secret_id_ttl": "2d"}
auth/jwt/config {"jwt_validation_pubkeys": [CERT], "bound_issuer": "https://issuer.example"}
auth/jwt/role/a {"role_type": "jwt", "user_claim": "sub", "bound_audiences": "a", "bound_claims": {"team": ["a", "b"]}, "claim_mappings": {"a": "b"}}
auth/cert/certs/a {"certificate": CERT, "allowed_common_names": "a.example"}
auth/ldap/config {"url": "ldap://127.0.0.1:1", "userattr": "sAMAccountName", "userdn": "ou=People", "binddn": "cn=a", "bindpass": "x"}
auth/ldap/groups/a {"policies": "a,b"}
auth/userpass/users/a {"password": "x", "token_policies": "a"}
auth/token/roles/a {"allowed_policies": ["a"], "period": "1h"}
kv/config {"max_versions": 20, "delete_version_after": "720h"}
pki/roles/a {"allowed_domains": "a.example", "allow_subdomains": "true", "key_type": "ec", "max_ttl": "72h"}
pki/config/urls {"issuing_certificates": "http://ca.example/ca"}
pki/config/crl {"expiry": "48h"}
ssh/config/ca {"generate_signing_key": true, "key_type": "ed25519"}
ssh/roles/a {"key_type": "ca", "allow_user_certificates": true, "allowed_users": "a,b", "default_extensions": {"permit-pty": ""}, "ttl": "30m"}
db/config/a {"plugin_name": "postgresql-database-plugin", "connection_url": "postgresql://{{username}}:{{password}}@127.0.0.1:1/a", "username": "a", "password": "x", "verify_connection": false, "allowed_roles": "a"}
db/roles/a {"db_name": "a", "creation_statements": "SELECT 1, 2;", "default_ttl": "1h"}
transit/keys/a {"type": "ed25519", "auto_rotate_period": "30d"}
totp/keys/a {"generate": true, "exported": false, "issuer": "a", "account_name": "b"}
sys/policies/acl/a {"policy": "path \"a\" { capabilities = [\"read\"] }\n"}
sys/policies/password/a {"policy": "length = 9\nrule \"charset\" { charset = \"ab\" }\n"}
sys/quotas/rate-limit/a {"rate": 1000.5, "path": "old/"}
identity/group/name/a {"policies": ["a"], "metadata": {"a": "b"}}
identity/oidc/key/a {"algorithm": "ES256", "rotation_period": "48h", "allowed_client_ids": "*"}
`

// path drives one object as the operator does.
type path struct {
	*testing.T
	*serverconfig.Object
	client   *vault.Client
	schema   serverconfig.Schema
	baseline *serverconfig.Baseline
}

// Every spec is written, and then shows no drift. Every field that a client can change is then changed, detected and restored.
// SERVERCONFIG_ADDR names a new dev server with the token "root" to use instead, such as Vault.
func TestDriftOnARealServer(t *testing.T) {
	client := connect(t)
	issuer := httptest.NewTLSServer(nil)
	issuer.Close()
	certificate, _ := json.Marshal(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: issuer.Certificate().Raw})))
	restored := 0
	for line := range strings.Lines(strings.TrimSpace(specs)) {
		name, data, _ := strings.Cut(strings.ReplaceAll(line, "CERT", string(certificate)), " ")
		t.Run(name, func(t *testing.T) {
			p := newPath(t, client, name, data)
			if state := p.read(); state != nil && !p.IsUnconfigured(state) && name != "pki/config/crl" {
				t.Errorf("it seems to exist already: %v", state)
			}
			p.write()
			created := p.read()
			p.write() // as at an adoption
			if changes := p.changes(created); len(changes) > 0 {
				t.Errorf("a second write changes %v", changes)
			}
			baseline := p.Baseline(p.read())
			p.baseline = &baseline
			if drift := p.Drift(p.read(), baseline); len(drift) > 0 {
				t.Fatalf("%v differ after the write: %v", drift, p.read())
			}
			if strings.HasPrefix(name, "auth/") || strings.Contains(name, "/roles/") || strings.HasPrefix(name, "sys/auth/") || strings.HasPrefix(name, "sys/mounts/") {
				restored += p.changeEveryField()
			}
		})
	}
	if restored < 200 {
		t.Errorf("only %d changes were tried", restored)
	}
	t.Run("removed fields", func(t *testing.T) { testRemovedFields(t, client) })
	t.Run("renamed fields", func(t *testing.T) { testRenamedFields(t, client) })
	t.Run("policy options", func(t *testing.T) { testPolicyOptions(t, client) })
	t.Run("KV version", func(t *testing.T) { testKVVersion(t, client) })
}

// An option widens a policy without changing its text.
func testPolicyOptions(t *testing.T, client *vault.Client) {
	const name, text = "sys/policies/acl/options", `{"policy": "path \"a\" { capabilities = [\"read\"] }"`
	p := applied(t, client, name, text+`, "allow_slashes_in_identity_templates": false}`, nil)
	applied(t, client, name, text+`, "allow_wildcards_in_identity_templates": true}`, nil)
	if drift := fmt.Sprint(p.Drift(p.read(), *p.baseline)); drift != "[allow_wildcards_in_identity_templates]" && os.Getenv("SERVERCONFIG_ADDR") == "" {
		t.Errorf("the drift is %s", drift)
	}
	p.write()
	if drift := p.Drift(p.read(), *p.baseline); len(drift) > 0 {
		t.Errorf("%v differ after the write", drift)
	}
}

const connection = `"plugin_name": "postgresql-database-plugin", "connection_url": "postgresql://{{username}}:{{password}}@127.0.0.1:1/a",
	"username": "a", "password": "x", "verify_connection": false`

// applied writes a spec and records its baseline.
func applied(t *testing.T, client *vault.Client, name, data string, earlier *serverconfig.Baseline) *path {
	p := newPath(t, client, name, data)
	p.baseline = earlier
	p.write()
	baseline := p.Baseline(p.read())
	p.baseline = &baseline
	return p
}

func (p *path) wantInResponse(text string) {
	p.Helper()
	response, err := p.client.Logical().ReadWithContext(p.Context(), p.Path)
	if err != nil {
		p.Fatal(err)
	}
	if got := fmt.Sprint(response.Data); !strings.Contains(got, text) {
		p.Errorf("%s lacks %s: %s", p.Path, text, got)
	}
}

func testRemovedFields(t *testing.T, client *vault.Client) {
	for _, c := range [][4]string{
		{"transit/keys/b", `{"deletion_allowed": true}`, `{}`, "deletion_allowed:false"},
		{"transit/keys/c", `{"auto_rotate_period": "24h"}`, `{}`, "auto_rotate_period:0"},
		{"transit/keys/d", `{"exportable": true}`, `{}`, "exportable:true"},
		{"sys/auth/b", `{"type": "userpass", "config": {"user_lockout_config": {"lockout_disable": true}}}`, `{"type": "userpass"}`, "user_lockout_disable:false"},
		{"db/config/b", `{"root_rotation_statements": ["SELECT 1"], ` + connection + `}`, `{` + connection + `}`, "rotate_statements:[]"},
	} {
		applied(t, client, c[0], c[2], applied(t, client, c[0], c[1], nil).baseline).wantInResponse(c[3])
	}
}

// A read returns these fields under other names than a write takes.
func testRenamedFields(t *testing.T, client *vault.Client) {
	for _, c := range [][5]string{
		{"sys/auth/c", `{"type": "userpass", "config": {"user_lockout_config": {"lockout_duration": "1h"}}}`, "/tune", `{"user_lockout_config": {"lockout_duration": "1s"}}`, "user_lockout_duration:3600"},
		{"sys/auth/d", `{"type": "userpass"}`, "/tune", `{"user_lockout_config": {"lockout_threshold": "99"}}`, "user_lockout_threshold:0"},
		{"db/config/c", `{"root_rotation_statements": "SELECT 1", ` + connection + `}`, "", `{"root_rotation_statements": "SELECT 2", "verify_connection": false}`, "[SELECT 1]"},
	} {
		p := applied(t, client, c[0], c[1], nil)
		if _, err := client.Logical().WriteBytesWithContext(t.Context(), c[0]+c[2], []byte(c[3])); err != nil {
			t.Fatal(err)
		}
		if len(p.Drift(p.read(), *p.baseline)) != 1 {
			t.Errorf("%s is not detected", c[3])
		}
		p.write()
		p.wantInResponse(c[4])
		if drift := p.Drift(p.read(), *p.baseline); len(drift) > 0 {
			t.Errorf("%v of %s differ after the repair", drift, c[0])
		}
	}
	schema, _ := serverconfig.BuiltinSchema("sys/auth/e")
	typo, _ := serverconfig.DecodeValues([]byte(`{"type": "userpass", "config": {"user_lockout_config": {"lockout_treshold": "3"}}}`))
	if _, err := serverconfig.NewObject(serverconfig.Spec{Path: "sys/auth/e", Values: typo}, schema); err == nil {
		t.Error("a misspelled lockout setting is accepted")
	}
}

func testKVVersion(t *testing.T, client *vault.Client) {
	applied(t, client, "sys/mounts/plain", `{"type": "kv"}`, nil)
	applied(t, client, "sys/mounts/plain", `{"type": "kv-v1"}`, nil)
	p := newPath(t, client, "sys/mounts/plain", `{"type": "kv-v2"}`)
	if requests, err := p.Requests(p.read(), nil); err == nil || !strings.Contains(err.Error(), "is KV version 1") {
		t.Errorf("a spec with version 2 gives %v, %v", requests, err)
	}
}

func connect(t *testing.T) *vault.Client {
	address, token := os.Getenv("SERVERCONFIG_ADDR"), "root"
	if address == "" {
		servers := cluster.NewReady(t, 1)
		address, token = servers.Nodes[0].Addr, servers.Keys.Root
	}
	client, err := vault.NewClient(&vault.Config{Address: address})
	if err != nil {
		t.Fatal(err)
	}
	client.ClearNamespace()
	client.SetToken(token)
	return client
}

func newPath(t *testing.T, client *vault.Client, name, data string) *path {
	values, err := serverconfig.DecodeValues([]byte(data))
	if err != nil {
		t.Fatal(err)
	}
	schema, builtin := serverconfig.BuiltinSchema(name)
	if !builtin {
		response, err := client.Logical().ReadRawWithDataWithContext(t.Context(), name, url.Values{"help": {"1"}})
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		help, _ := io.ReadAll(response.Body)
		if schema, err = serverconfig.ParseHelp(help); err != nil {
			t.Fatal(err)
		}
	}
	isRole := strings.HasPrefix(name, "auth/") && strings.HasSuffix(name, "/a")
	object, err := serverconfig.NewObject(serverconfig.Spec{Path: name, Values: values, Secret: map[string]bool{"password": true}, Complete: isRole}, schema)
	if err != nil {
		t.Fatal(err)
	}
	return &path{T: t, Object: object, client: client, schema: schema}
}

func (p *path) read() serverconfig.Values {
	response, err := p.client.Logical().ReadWithContext(p.Context(), p.Path)
	if refused, ok := err.(*vault.ResponseError); ok && serverconfig.MeansAbsent(p.Path, refused.StatusCode) || err == nil && response == nil {
		return nil
	}
	if err != nil {
		p.Fatal(err)
	}
	return p.State(response.Data)
}

func (p *path) write() {
	state := p.read()
	requests, err := p.Requests(state, p.Resets(state, p.baseline))
	if err != nil {
		p.Fatal(err)
	}
	for _, request := range requests {
		if _, err := p.client.Logical().WriteWithContext(p.Context(), request.Path, request.Body); err != nil {
			p.Fatalf("%v: %v", request.Body, err)
		}
	}
}

// writable returns the fields of state that a write can set and that are not empty.
func writable(state serverconfig.Values, schema serverconfig.Schema) map[string]string {
	fields := map[string]string{}
	for name, value := range state {
		encoded, _ := json.Marshal(value)
		if _, ok := schema.Fields[name]; ok && !slices.Contains([]string{"null", "[]", "{}", `""`, "0", "false", `"hidden"`}, string(encoded)) {
			fields[name] = string(encoded)
		}
	}
	return fields
}

// changes lists the writable fields that differ from an earlier read.
func (p *path) changes(earlier serverconfig.Values) (changes []string) {
	before, now := writable(earlier, p.schema), writable(p.read(), p.schema)
	for field := range p.schema.Fields {
		if _, isOldName := p.schema.Fields[serverconfig.Replacement(field)]; !isOldName && before[field] != now[field] {
			changes = append(changes, fmt.Sprintf("%s: %.40s -> %.40s", field, before[field], now[field]))
		}
	}
	return changes
}

// changeEveryField returns how many changes the server accepted.
func (p *path) changeEveryField() (count int) {
	want := p.read()
	for _, field := range slices.Sorted(maps.Keys(p.schema.Fields)) {
		for _, value := range []any{true, false, 4096, "unauth", "batch", "10.1.0.0/16", map[string]any{"x": "y"}} {
			target, body := p.Path, maps.Clone(p.Values)
			if strings.HasPrefix(p.Path, "sys/") {
				target, body = p.Path+"/tune", serverconfig.Values{}
			}
			delete(body, "password") // hashing it is slow
			body[strings.TrimPrefix(field, "config.")] = value
			if _, err := p.client.Logical().WriteWithContext(p.Context(), target, body); err != nil || len(p.changes(want)) == 0 {
				continue
			}
			count++
			if len(p.Drift(p.read(), *p.baseline)) == 0 {
				p.Errorf("%s=%v is not detected", field, value)
			}
			p.write()
			if changes := p.changes(want); len(changes) > 0 {
				p.Errorf("%s=%v is not restored: %v", field, value, changes)
				want = p.read()
			}
			break
		}
	}
	return count
}
