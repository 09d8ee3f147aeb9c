package commands

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestHintsOnATerminal(t *testing.T) {
	denied := clitest.Response{Status: 403, Body: `{"errors":["permission denied"]}`}
	server := clitest.Serve(t, map[string]clitest.Response{
		"GET sys/internal/ui/mounts/secret": clitest.OK(`{"data":{"path":"secret/","options":{"version":"2"}}}`),
		"GET sys/internal/ui/mounts/hidden": {Status: 403, Body: `{"errors":["preflight capability check returned 403"]}`},
		"GET secret/metadata/team":          clitest.OK(`{"data":{"keys":["a"]}}`),
		"GET expired":                       {Status: 403, Body: `{"errors":["permission denied, invalid token"]}`},

		"GET secret/data/$x": denied, "GET secret/metadata/x": denied, "PUT x": denied, "DELETE x": denied,
		"PUT auth/userpass/login/a": denied, "GET sys/access/explain-self": denied,
	})
	for line, ends := range map[string]string{
		"kv get -ns=a -header=k=v -mount=secret $x":    "vault policy explain {address} -api -capability=read -ns=a 'secret/data/$x'",
		"kv list -mount=secret x":                      "-capability=list secret/metadata/x",
		"kv list -mount=secret -snapshot-id=a x":       "both list and recover on secret/metadata/x/.",
		"read -snapshot-id=a secret/metadata/x":        "both read and recover on secret/metadata/x.",
		"write x a=b":                                  "-capability=update x",
		"delete x":                                     "-capability=delete x",
		"kv get -mount=hidden x":                       "vault policy explain {address} hidden/x",
		"read expired":                                 "overrides the saved token.",
		"policy explain x":                             "permission denied (HTTP 403)",
		"login -method=userpass username=a password=b": "permission denied (HTTP 403)",
		"kv get -mount=secret team":                    "vault kv list {address} secret/team/",
		"kv get secret":                                "vault kv list {address} secret/",
		"kv get -mount=secret none":                    "No value found at secret/data/none",
	} {
		term := clitest.NewTerminal(t, server)
		script := term.Run(strings.Fields(line)...)
		term.ErrIsTTY, term.OutIsTTY, term.Env["NO_COLOR"] = true, true, "1"
		got := term.Run(strings.Fields(line)...)
		ends = strings.ReplaceAll(ends, "{address}", "-address="+term.Env["VAULT_ADDR"])
		if !strings.HasSuffix(got.Stderr, ends+"\n") || got.Code != script.Code || got.Stdout != "" || strings.Contains(script.Stderr, " run") {
			t.Errorf("%s: a terminal gets %+v, and a script %+v; want %q", line, got, script, ends)
		}
	}
}
