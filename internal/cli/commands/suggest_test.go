package commands

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestSuggestions(t *testing.T) {
	const secret = "hvs.Zm9vYmFy0LongSecret"
	unknown := func(name string) clitest.Response {
		return clitest.Response{Status: 400, Body: `{"errors":["plugin not found in the catalog: ` + name + `; add it"]}`}
	}
	denied := clitest.Response{Status: 403, Body: `{"errors":["permission denied"]}`}
	term := clitest.NewTerminal(t, clitest.Serve(t, map[string]clitest.Response{
		"POST sys/mounts/kv2": unknown("kv2"), "POST sys/auth/k8s": unknown("k8s"), "POST sys/mounts/aws": unknown("aws"),
		"POST sys/mounts/kvv1": unknown("kvv1"),
		"POST sys/mounts/kvv2": {Status: 400, Body: `{"errors":["plugin not found in the catalog: kvv2"]}`}, // as Vault words it
		"POST sys/mounts/pkix": {Status: 400, Body: `{"errors":["path is in use"]}`},
		"PUT sys/audit/sislog": {Status: 400, Body: `{"errors":["cannot enable audit device via API"]}`},
		"PUT auth/k8s/login":   denied, "PUT auth/userpas/login": denied, "PUT auth/jwt/login": denied,
		"PUT sys/audit/fiel": {Status: 400, Body: `{"errors":["unknown audit device type"]}`},
	}))
	for _, tc := range []struct {
		line string
		code int
		ends string
	}{
		{"statsu", 127, ":\n    vault status"},
		{"unseal " + secret, 127, ":\n    vault operator unseal"},
		{"unsael", 127, ":\n    vault operator unseal"},
		{"snapshot save " + secret, 127, ":\n    vault operator raft snapshot save"},
		{"put", 127, ":\n    vault kv put\n    vault kv metadata put"},
		{"hlep", 127, ":\n    vault -h"},
		{"--verison", 127, ":\n    vault version"},
		{"help statsu", 0, ":\n    vault status"},
		{"help transform", 0, "does not have yet."},
		{"agent generate-confg", 1, ":\n    vault agent generate-config"},
		{"audit enable sislog", 2, "Did you mean syslog?"},
		{"login -method=k8s", 2, "-method=kubernetes?"},
		{"login -method=userpas", 2, "-method=userpass?"},
		{"login -method=jwt", 2, "permission denied"},
		{"kv2", 127, "vault kv2\n\nDid you mean:\n    vault kv"},
		{"STATUS", 127, "vault STATUS\n\nDid you mean:\n    vault status"},
		{"status -outputFormat", 1, "not defined: -outputFormat"},
		{"status ---format=" + secret, 1, "bad flag syntax: ---format"},
		{"kv set", 1, ":\n    vault kv put"},
		{secret, 127, `"vault -h" lists the commands.`},
		{"-token=" + secret + " status", 127, `name. "vault -h" lists the commands.`},
		{"kv get -feild=" + secret, 1, "(did you mean -field?)"},
		{"status -skip-verify", 1, "(did you mean -tls-skip-verify?)"},
		{"login -" + secret, 1, `starts with "-"`},
		{"login -----" + secret, 1, `starts with "-"`},
		{"secrets enable kv2", 2, "catalog: kv2\n\nDid you mean kv-v2?"},
		{"secrets enable kvv2", 2, "Did you mean kv-v2?"},
		{"secrets enable kvv1", 2, "Did you mean kv?"},
		{"secrets enable aws", 2, cli.EngineTypes},
		{"secrets enable pkix", 2, "path is in use"},
		{"auth enable k8s", 2, "Did you mean kubernetes?"},
		{"audit enable fiel", 2, "Did you mean file?"},
	} {
		got := term.Run(strings.Fields(tc.line)...)
		if got.Code != tc.code || got.Stdout != "" || !strings.HasSuffix(got.Stderr, tc.ends+"\n") || strings.Contains(got.Stderr, secret) || strings.Contains(got.Stderr, "Usage") {
			t.Errorf("%s: got %+v, want code %d and %q", tc.line, got, tc.code, tc.ends)
		}
	}
}
