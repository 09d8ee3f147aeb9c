//go:build clients

package clients

import (
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"
)

const asRoot = "export VAULT_TOKEN=root; "

// Vault's rarer flags work, or are refused with the reason.
func TestRareFlags(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	s.runSteps(t, []step{
		{run: asRoot + "vault write identity/entity name=e >/dev/null && vault list -detailed identity/entity/id", stdout: "Keys {any}name\n---- {any}----\n{uuid}{any}    e\n"},
		{run: asRoot + "VAULT_DETAILED=true vault list -format=json identity/entity/id | grep -c key_info", stdout: "1\n"},
		{run: asRoot + "vault list -detailed sys/policies/acl", stdout: "Keys\n----\ndefault\nroot\n"},
		{run: asRoot + "vault list -detailed secret/metadata", code: 2, stderr: "No value found at secret/metadata\n"},
		{run: asRoot + "vault token create -policy=default -ttl=1h -explicit-max-ttl=10h -field=token >t && vault token renew -increment=2h -fail-if-not-fulfilled - <t | grep duration", stdout: "token_duration {any} 2h\n"},
		{run: asRoot + "vault token renew -increment=20h -fail-if-not-fulfilled - <t", code: 1, stderr: "The token was renewed for only {any} instead of 20h: {any}\n"},
		{run: asRoot + "vault secrets tune -default-lease-ttl=1h secret >/dev/null && vault secrets tune -default-lease-ttl=system secret >/dev/null && vault read -field=default_lease_ttl sys/mounts/secret/tune", stdout: "2764800"},
		{run: asRoot + `echo '{"z":null}' | vault kv put secret/a - >/dev/null && vault kv get -field=z secret/a`, code: 1, stderr: "Field \"z\" not present in secret: its value is null\n"},
		{run: asRoot + "vault kv get -field=z -format=json secret/a", stdout: "null\n"},
		{run: asRoot + "vault kv metadata get secret/a | grep ^created_by", stdout: "created_by {any} {\"actor\":{any}}\n"},
		{run: asRoot + "vault kv delete -format=json secret/a"},
		{run: asRoot + "vault write secret/a b=c", code: 2, stderr: "WARNING! The server says:\n\n  * Invalid path for a versioned K/V secrets engine: {rest}"},
		{run: asRoot + "vault delete secret/a", code: 2, stderr: "WARNING! The server says:\n\n  * Invalid path for a versioned K/V secrets engine: {rest}"},
		{run: asRoot + "vault read -snapshot-id=1 secret/data/a", code: 2, stderr: "Error reading secret/data/a: {any}\n\nURL: {any}\nCode: 400. Errors:\n\n* no snapshot with this ID is loaded; {any}\n"},
		{run: asRoot + "vault list -snapshot-id= secret/metadata", stdout: "Keys\n----\na\n"},
		{run: asRoot + "vault operator generate-root -init -recovery-token", code: 1, stderr: "Cannot use -recovery-token: {any}\n"},
		{run: asRoot + "vault operator generate-root -init -dr-token", code: 1, stderr: "Cannot use -dr-token: {any}\n"},
		{run: asRoot + "vault operator generate-root -status -dr-token=false | grep Started", stdout: "Started {any} false\n"},
		{run: "vault operator init -consul-auto", code: 1, stderr: "Cannot use -consul-auto: Consul discovery is not supported. Set the server's address with -address\n"},
		{run: "vault operator init -status -stored-shares=1", stdout: "Vault is initialized\n"},
		{run: asRoot + "vault kv get -unlock-key=k secret/a", code: 1, stderr: "Cannot use -unlock-key: only \"vault namespace unlock\" takes this key. {any}\n"},
		{run: asRoot + "vault namespace create n >/dev/null && vault namespace unlock -format=json -unlock-key=$(vault namespace lock -field=unlock_key n) n", stdout: "Success! {any}\n"},
		{run: `echo 'path "a" {capabilities=["read"]}' >p.hcl && vault policy fmt -address=$VAULT_ADDR -namespace=n p.hcl`, stdout: "Success! Formatted policy: p.hcl\n"},
		{run: "echo '{}' >p.json && vault policy fmt p.json", code: 1, stderr: "p.json is JSON, and this command formats only HCL. {any}\n"},
		{run: "vault policy fmt -output-policy p.hcl", code: 1, stderr: "This command sends no request: {any}\n"},
		{run: `printf '\357\273\277token_helper = "/bin/echo"\r\n' >.vault && vault print token`, stdout: "get\n"},
	})
}

// Each command works with no more than the policy that -output-policy prints for it.
func TestPrintedPolicySuffices(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	steps := []step{{run: asRoot + "(vault secrets enable -path=teams/a/ca pki && vault secrets enable -path=old kv && vault secrets enable transit && vault kv put secret/root a=1) >/dev/null"}}
	for _, c := range [][2]string{
		{"delete", "teams/a/ca/root"}, {"kv patch", "-method=rw secret/root b=2"}, {"kv rollback", "-version=1 secret/root"},
		{"secrets move", "old new"}, {"operator rotate", ""}, {"operator rekey", "-status"}, {"version-history", ""},
		{"transit import", "transit/keys/k dGhpcnR5LXR3byBieXRlcyBvZiBrZXkgbWF0ZXJpYWw="},
	} {
		steps = append(steps, step{stdout: "{rest}", stderr: "{rest}", run: asRoot + "vault " + c[0] + " -output-policy " + c[1] + " | vault policy write p - && " +
			"VAULT_TOKEN=$(vault token create -policy=p -no-default-policy -field=token) vault " + c[0] + " " + c[1]})
	}
	s.runSteps(t, append(steps,
		step{run: asRoot + "vault operator rekey -output-policy KEY | grep ^path", stdout: "path \"sys/rekey/init\" {\npath \"sys/rekey/update\" {\n"},
		step{run: asRoot + "vault operator rekey -verify -output-policy KEY", stdout: "path \"sys/rekey/verify\" {\n  capabilities = [\"read\", \"sudo\", \"create\", \"update\"]\n}\n"},
		step{run: asRoot + "vault operator generate-root -output-policy KEY | grep ^path", stdout: "path \"sys/generate-root/update\" {\npath \"sys/generate-root/attempt\" {\n"},
		step{run: asRoot + "vault kv delete -output-policy secret/root", stdout: "path \"secret/data/root\" {\n  capabilities = [\"delete\"]\n}\n"},
		step{run: asRoot + "vault operator raft snapshot restore -force -output-policy f", stdout: "path \"sys/storage/raft/snapshot-force\" {\n  capabilities = [\"create\", \"update\"]\n}\n"},
	))
}

// The command line has its own list of the paths that need sudo. This keeps it in step with the server's routes.
func TestPrintedPolicyKnowsEverySudoPath(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	root := s.client(t, "root")
	must[*api.Secret](t)(root.Logical().Write("sys/mounts/ca", map[string]any{"type": "pki"}))
	response := must[*api.Response](t)(root.Logical().ReadRaw("sys/internal/specs/openapi"))
	defer response.Body.Close()
	var document struct {
		Paths map[string]struct {
			Sudo bool `json:"x-vault-sudo"`
		}
	}
	if err := response.DecodeJSON(&document); err != nil {
		t.Fatal(err)
	}
	checked, parameter := 0, regexp.MustCompile(`\{[^}]*\}`)
	for path, route := range document.Paths {
		if !route.Sudo {
			continue
		}
		checked++
		if policy, stderr, _ := s.shell(t, asRoot+"vault read -output-policy "+parameter.ReplaceAllString(path, "x")); !strings.Contains(policy, `"sudo"`) {
			t.Errorf("%s needs sudo: add it to sudoPaths in internal/cli/describe.go %s", path, stderr)
		}
	}
	if checked < 20 {
		t.Errorf("only %d paths need sudo: this test no longer reads the document", checked)
	}
}

// The shell passes what -output-curl-string prints to curl unchanged.
func TestPrintedCurlSurvivesTheShell(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	const printArguments = asRoot + `curl() { printf '%s\n' "$@"; }; eval "$(vault `
	const headers = "-H\nX-Vault-Request: true\n-H\nX-Vault-Token: root\n"
	s.runSteps(t, []step{
		{run: printArguments + `read -output-curl-string -header='A=$HOME "x"' secret/data/a b=1 version=2)"`,
			stdout: "-H\nA: $HOME \"x\"\n" + headers + s.addr + "/v1/secret/data/a?b=1&version=2\n"},
		{run: printArguments + `write -output-curl-string 'cubbyhole/a$b' "v=it's")"`, stdout: "-X\nPUT\n" + headers + "-d\n{\"v\":\"it's\"}\n" + s.addr + "/v1/cubbyhole/a$b\n"},
		{run: printArguments + `operator raft snapshot restore -output-curl-string 'my backup')"`,
			stdout: "-X\nPUT\n" + headers + "--data-binary\n@my backup\n" + s.addr + "/v1/sys/storage/raft/snapshot\n"},
	})
}
