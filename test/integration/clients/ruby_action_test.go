//go:build clients

package clients

import (
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"
)

// TestCallsOfVaultRuby makes the calls of vault-ruby as it sends them: names with %2F for slashes, lists by a query, PUT without a body.
func TestCallsOfVaultRuby(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	for _, a := range []asked{
		{"GET", "/v1/sys/health", "", "", 200, `"initialized":true`},
		{"GET", "/v1/sys/leader", "", "", 200, `"is_self":true`},
		{"PUT", "/v1/sys/policy/dev", `{"rules":"path \"secret/*\" { policy = \"read\" }"}`, "", 204, ""},
		{"GET", "/v1/sys/policy/dev", "", "", 200, `"rules":"path`},
		{"GET", "/v1/sys/policy", "", "", 200, `"policies":["default","dev","root"]`},
		{"POST", "/v1/sys/mounts/old", `{"type":"kv","description":"old ones"}`, "", 204, ""},
		{"PUT", "/v1/sys/mounts/old/tune", `{"max_lease_ttl":"72h"}`, "", 204, ""},
		{"PUT", "/v1/old%2Fpass%20word", `{"value":"x"}`, "", 204, ""}, // logical.write
		{"GET", "/v1/old%2Fpass%20word", "", "", 200, `"value":"x"`},
		{"GET", "/v1/old?list=true", "", "", 200, `["pass word"]`},
		{"DELETE", "/v1/old%2Fpass%20word", "", "", 204, ""},
		{"GET", "/v1/old%2Fpass%20word", "", "", 404, `{"errors":[]}`},
		{"POST", "/v1/secret/data/app", `{"data":{"a":"1"}}`, "", 200, `"version":1`}, // kv("secret")
		{"GET", "/v1/secret/data/app?version=1", "", "", 200, `"a":"1"`},
		{"POST", "/v1/secret/metadata/app", `{"max_versions":3}`, "", 204, ""},
		{"PATCH", "/v1/secret/metadata/app", `{"custom_metadata":{"k":"v"}}`, "Content-Type: application/merge-patch+json", 204, ""},
		{"GET", "/v1/secret/metadata/?list=true", "", "", 200, `["app"]`},
		{"POST", "/v1/secret/delete/app", `{"versions":[1]}`, "", 204, ""},
		{"POST", "/v1/secret/undelete/app", `{"versions":[1]}`, "", 204, ""},
		{"POST", "/v1/secret/destroy/app", `{"versions":[1]}`, "", 204, ""},
		{"DELETE", "/v1/secret/metadata/app", "", "", 204, ""},
		{"POST", "/v1/sys/auth/approle", `{"type":"approle"}`, "", 204, ""},
		{"GET", "/v1/sys/auth/approle/tune", "", "", 200, `"default_lease_ttl":`},
		{"POST", "/v1/auth/approle/role/r", `{"secret_id_ttl":"10m","token_ttl":"20m","policies":"default","period":3600}`, "", 204, ""},
		{"GET", "/v1/auth/approle/role/r", "", "", 200, `"token_ttl":1200`},
		{"GET", "/v1/auth/approle/role?list=true", "", "", 200, `["r"]`},
		{"POST", "/v1/auth/approle/role/r/role-id", `{"role_id":"mine"}`, "", 204, ""},
		{"GET", "/v1/auth/approle/role/r/role-id", "", "", 200, `"role_id":"mine"`},
		{"POST", "/v1/auth/approle/role/r/custom-secret-id", `{"secret_id":"theirs"}`, "", 200, `"secret_id":"theirs"`},
		{"POST", "/v1/auth/approle/role/r/secret-id/lookup", `{"secret_id":"theirs"}`, "", 200, `"secret_id_accessor":`},
		{"POST", "/v1/auth/approle/role/r/secret-id/lookup", `{"secret_id":"none"}`, "", 204, ""},
		{"GET", "/v1/auth/approle/role/r/secret-id?list=true", "", "", 200, `"keys":`},
		{"POST", "/v1/auth/approle/login", `{"role_id":"mine","secret_id":"theirs"}`, "", 200, `"client_token":"`},
		{"POST", "/v1/auth/token/create", `{"policies":["default"]}`, "", 200, `"client_token":"`},
		{"PUT", "/v1/sys/renew/none", `{"increment":0}`, "", 400, "lease not found"},
		{"PUT", "/v1/sys/revoke-prefix/none", "", "", 204, ""},
		{"DELETE", "/v1/sys/auth/approle", "", "", 204, ""},
		{"DELETE", "/v1/sys/policy/dev", "", "", 204, ""},
	} {
		s.answers(t, a)
	}
}

// TestCallsOfVaultAction makes the calls of GitHub's vault-action: it logs in, reads secrets and certificates, and revokes its token.
func TestCallsOfVaultAction(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	for _, a := range []asked{
		{"POST", "/v1/sys/auth/approle", `{"type":"approle"}`, "", 204, ""},
		{"POST", "/v1/sys/policies/acl/ci", `{"policy":"path \"secret/data/ci\" { capabilities = [\"read\"] }\npath \"pki/issue/web\" { capabilities = [\"update\"] }"}`, "", 204, ""},
		{"POST", "/v1/auth/approle/role/ci", `{"token_policies":["ci"]}`, "", 204, ""},
		{"POST", "/v1/auth/approle/role/ci/role-id", `{"role_id":"ci"}`, "", 204, ""},
		{"POST", "/v1/auth/approle/role/ci/custom-secret-id", `{"secret_id":"word"}`, "", 200, ""},
		{"POST", "/v1/secret/data/ci", `{"data":{"npm.token":"a\nb","json":"{\"x\":1}"}}`, "", 200, ""},
		{"POST", "/v1/sys/mounts/pki", `{"type":"pki"}`, "", 204, ""},
		{"POST", "/v1/pki/root/generate/internal", `{"common_name":"ca"}`, "", 200, ""},
		{"POST", "/v1/pki/roles/web", `{"allow_any_name":true}`, "", 200, ""},
	} {
		s.answers(t, a)
	}
	login := must[*api.Secret](t)(s.client(t, "").Logical().Write("auth/approle/login", map[string]any{"role_id": "ci", "secret_id": "word"}))
	token := "X-Vault-Token: " + login.Auth.ClientToken
	for _, a := range []asked{
		{"GET", "/v1/secret/data/ci", "", token, 200, `"npm.token":"a\nb"`},
		{"GET", "/v1//secret/data/ci", "", token, 200, `"json":"{\"x\":1}"`}, // where the address ends in a slash
		{"GET", "/v1/secret/data/other", "", token, 403, "permission denied"},
		{"POST", "/v1/pki/issue/web", `{"common_name":"x","ttl":"1h"}`, token, 200, `"ca_chain":[`},
		{"POST", "/v1/auth/token/revoke-self", "", token, 204, ""},
		{"GET", "/v1/secret/data/ci", "", token, 403, "permission denied"},
	} {
		s.answers(t, a)
	}
	if !strings.HasPrefix(login.Auth.ClientToken, "hvs.") {
		t.Errorf("the token %.4s… has another form", login.Auth.ClientToken)
	}
}
