package admin

import (
	"net/http"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

const catalog = `{"data":{"auth":["userpass"],"database":[],"secret":["kv"],"detailed":[
	{"type":"secret","name":"kv","builtin":true,"deprecation_status":"supported"},
	{"type":"auth","name":"userpass","builtin":true,"version":"v1.0.0+builtin","deprecation_status":"supported"}]}}`

func TestCatalogue(t *testing.T) {
	answers := map[string]clitest.Response{
		"GET sys/plugins/catalog":           clitest.OK(catalog),
		"GET sys/plugins/catalog/secret/kv": clitest.OK(`{"data":{"args":[],"builtin":true,"command":"","deprecation_status":"supported","name":"kv","sha256":"","version":""}}`),
		"GET sys/version-history?list=true": clitest.OK(`{"data":{"keys":["1.0.0","1.1.0"],"key_info":{
			"1.0.0":{"build_date":null,"previous_version":null,"timestamp_installed":"2026-01-02T03:04:05Z"},
			"1.1.0":{"build_date":"2026-02-01T00:00:00Z","previous_version":"1.0.0","timestamp_installed":"2026-02-02T03:04:05Z"}}}}`),
	}
	clitest.RunGolden(t, []clitest.GoldenCase{
		{Args: []string{"plugin", "list"}, Responses: answers, Stdout: `Name        Type      Version
----        ----      -------
userpass    auth      v1.0.0+builtin
kv          secret    n/a
`},
		{Args: []string{"plugin", "list", "-detailed", "secret"}, Responses: answers, Stdout: `Name    Type      Version    Container    Deprecation Status
----    ----      -------    ---------    ------------------
kv      secret    n/a        false        supported
`},
		{Args: []string{"plugin", "list", "-format=json"}, Responses: answers, Stdout: `{
  "auth": [
    "userpass"
  ],
  "details": [
    {
      "type": "auth",
      "name": "userpass",
      "version": "v1.0.0+builtin",
      "builtin": true,
      "deprecation_status": "supported"
    },
    {
      "type": "secret",
      "name": "kv",
      "builtin": true,
      "deprecation_status": "supported"
    }
  ],
  "secret": [
    "kv"
  ]
}
`},
		{Args: []string{"plugin", "list", "nonsense"}, Responses: answers, Code: 1, Stderr: "Error parsing type \"nonsense\": it must be auth, secret or database\n"},
		{Args: []string{"plugin", "info", "secret", "kv"}, Responses: answers, Stdout: `Key                   Value
---                   -----
args                  []
builtin               true
command               n/a
deprecation_status    supported
name                  kv
oci_image             n/a
runtime               n/a
sha256                n/a
version               n/a
`},
		{Args: []string{"plugin", "info", "-field=builtin", "secret", "kv"}, Responses: answers, Stdout: "true"},
		{Args: []string{"version-history"}, Responses: answers, Stdout: `Version    Installation Time       Build Date
-------    -----------------       ----------
1.0.0      2026-01-02T03:04:05Z    n/a
1.1.0      2026-02-02T03:04:05Z    2026-02-01T00:00:00Z
`},
	})
}

func TestEnableNamesPluginAndVersion(t *testing.T) {
	answers := map[string]clitest.Response{"POST sys/auth/p": clitest.OK(`{}`), "POST sys/mounts/p": clitest.OK(`{}`)}
	clitest.RunGolden(t, []clitest.GoldenCase{
		{Args: []string{"auth", "enable", "-plugin-version=v1.0.0", "p"}, Responses: answers, Stdout: "Success! Enabled p auth method version v1.0.0 at: p/\n"},
		{Args: []string{"secrets", "enable", "-plugin-name=p", "plugin"}, Responses: answers, Stdout: "Success! Enabled the p secrets engine at: p/\n"},
	})
}

func TestAuthHelpAndMove(t *testing.T) {
	answers := map[string]clitest.Response{
		"GET sys/auth":              clitest.OK(`{"data":{"people/":{"type":"userpass"},"odd/":{"type":"odd"}}}`),
		"POST sys/remount":          clitest.OK(`{"migration_id":"m1"}`),
		"PUT sys/remount":           clitest.OK(`{"migration_id":"m1"}`),
		"GET sys/remount/status/m1": clitest.OK(`{"data":{"migration_id":"m1","migration_info":{"source_mount":"auth/a/","target_mount":"auth/b/","status":"success"}}}`),
	}
	help := "Usage: vault login -method=userpass username=NAME [password=PASSWORD]\n\n  Logs in with a user name and password. The command prompts for a missing password.\n"
	clitest.RunGolden(t, []clitest.GoldenCase{
		{Args: []string{"auth", "help", "userpass"}, Stdout: help, Sent: []string{}},
		{Args: []string{"auth", "help", "people/"}, Responses: answers, Stdout: help},
		{Args: []string{"auth", "help", "odd/"}, Responses: answers, Code: 1, Stderr: "No help is available for the auth method \"odd\": \"vault path-help auth/odd/\" lists its paths\n"},
		{Args: []string{"auth", "help", "none"}, Responses: answers, Code: 1,
			Stderr: "Error retrieving help: unknown auth method \"none\": it is neither an auth method type nor the path of an enabled method\n"},
		{Args: []string{"auth", "move", "a", "auth/b/"}, Responses: answers, Stdout: `Moving auth method auth/a/ to auth/b/ (migration ID m1)
Success! Moved auth method auth/a/ to auth/b/. Update the policies that name the old path.
`},
	})
}

func TestAbsentCommands(t *testing.T) {
	for _, command := range []string{"transform", "operator usage", "operator migrate"} {
		got := clitest.NewTerminal(t, nil).Run(strings.Fields(command)...)
		if got.Code != 1 || got.Stdout != "" || !strings.Contains(got.Stderr, "is a Vault command that this release does not have yet") {
			t.Errorf("%s: %+v", command, got)
		}
	}
}

// TestSharedFlags: flags of every command arrive at the server as what they are.
func TestSharedFlags(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"GET secret/a": clitest.OK(`{"data":{"x":"1"}}`), "GET away": {Status: http.StatusTemporaryRedirect, Body: ""}})
	term := clitest.NewTerminal(t, server)
	if got := term.Run("read", "-mfa=totp:123456", "-mfa=duo", "-policy-override", "-header=X-Team=a", "-format=pretty", "secret/a"); got.Code != 0 || got.Stdout != "Key    Value\n---    -----\nx      1\n" {
		t.Errorf("%+v", got)
	}
	h := server.Last().Header
	if mfa := h.Values("X-Vault-MFA"); len(mfa) != 2 || mfa[0] != "totp:123456" || h.Get("X-Vault-Policy-Override") != "true" || h.Get("X-Team") != "a" {
		t.Errorf("sent %v", h)
	}
	term.Env["VAULT_MFA"] = "totp:7"
	term.Run("read", "secret/a")
	if mfa := server.Last().Header.Get("X-Vault-MFA"); mfa != "totp:7" {
		t.Errorf("VAULT_MFA sends %q", mfa)
	}
}

// TestPages: -after and -limit go to the server, and a list without them is an ordinary list.
func TestPages(t *testing.T) {
	keys := clitest.OK(`{"data":{"keys":["b","c"]}}`)
	answers := map[string]clitest.Response{
		"GET x?after=a&limit=2&list=true": keys, "GET x?list=true": keys, "GET x?after=a&scan=true": keys,
		"GET sys/internal/ui/mounts/secret":             clitest.OK(`{"data":{"path":"secret/","type":"kv","options":{"version":"2"}}}`),
		"GET secret/metadata?after=a&limit=2&list=true": keys,
	}
	const table = "Keys\n----\nb\nc\n"
	clitest.RunGolden(t, []clitest.GoldenCase{
		{Args: []string{"list", "-after=a", "-limit=2", "x"}, Responses: answers, Stdout: table},
		{Args: []string{"list", "x"}, Responses: answers, Stdout: table},
		{Args: []string{"scan", "-after=a", "x"}, Responses: answers, Stdout: table},
		{Args: []string{"kv", "list", "-after=a", "-limit=2", "secret"}, Responses: answers, Stdout: table},
		{Args: []string{"list", "-limit=1", "none"}, Responses: answers, Code: 2, Stderr: "No value found at none\n"},
		{Args: []string{"delete", "-output-policy", "sys/namespaces/a", "force=true"}, Stdout: "path \"sys/namespaces/a\" {\n  capabilities = [\"delete\", \"sudo\"]\n}\n", Sent: []string{}},
		{Args: []string{"scan", "-output-policy", "x"}, Stdout: "path \"x\" {\n  capabilities = [\"scan\"]\n}\n", Sent: []string{}},
	})
}

func TestPluginReloadPrintsWarnings(t *testing.T) {
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"plugin", "reload", "-mounts=kv"},
		Responses: map[string]clitest.Response{"PUT sys/plugins/reload/backend": {Status: 200, Body: `{"data":{"reload_id":"1"},"warnings":["Nothing was restarted."]}`}},
		Stdout:    "Success! Reloaded mounts: [kv]\n",
		Stderr:    "WARNING! Nothing was restarted.\n",
	}})
}

// TestWarningsAlone: an answer without data is no empty table.
func TestWarningsAlone(t *testing.T) {
	clitest.RunGolden(t, []clitest.GoldenCase{{Args: []string{"read", "secret/a"}, Responses: map[string]clitest.Response{"GET secret/a": {Status: 404, Body: `{"warnings":["Invalid path."]}`}},
		Stderr: "WARNING! The server says:\n\n  * Invalid path.\n\n"}})
}
