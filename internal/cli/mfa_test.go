package cli

import (
	"os"
	"strings"
	"testing"
)

const needsCode = `{"auth":{"client_token":"","mfa_requirement":{"mfa_request_id":"r-1","mfa_constraints":{"all":{"any":[{"type":"totp","id":"m-1","uses_passcode":true,"name":"app"}]}}}}}`

// `vault login` and `vault write` prompt for the code that a login needs. Without a terminal, they print the MFA requirement.
func TestSecondFactor(t *testing.T) {
	responses := map[string]answer{"PUT auth/jwt/login": ok(needsCode), "POST sys/mfa/validate": ok(methodLogin)}
	typed := " 123456\n"
	for _, args := range [][]string{{"login", "-method=jwt", "role=r"}, {"write", "auth/jwt/login", "role=r"}} {
		server := serve(t, responses)
		term := newTerminal(t, server)
		delete(term.env, "VAULT_TOKEN")
		term.password = &typed
		got := term.run(args...)
		if got.code != 0 || got.stderr != "Code for the totp method app (will be hidden): \n" || !strings.Contains(got.stdout, "hvs.new") {
			t.Errorf("%v: %+v", args, got)
		}
		if sent := server.lines(); len(sent) != 2 || sent[1] != `POST sys/mfa/validate {"mfa_payload":{"m-1":["123456"]},"mfa_request_id":"r-1"}` {
			t.Errorf("%v sends %q", args, sent)
		}
		if saved, _ := os.ReadFile(term.tokenPath()); args[0] == "login" && string(saved) != "hvs.new" {
			t.Errorf("login keeps %q", saved)
		}

		term.password = nil
		got = term.run(args...)
		const want = "Key                             Value\n---                             -----\nmfa_request_id                  r-1\n" +
			"mfa_constraint_all_totp_id      m-1\nmfa_constraint_all_totp_uses_passcode    true\nmfa_constraint_all_totp_name    app\n"
		if got.code != 0 || strings.Join(strings.Fields(got.stdout), " ") != strings.Join(strings.Fields(want), " ") {
			t.Errorf("%v without a terminal: %+v", args, got)
		}
	}
}

func TestSecondFactorIsRefused(t *testing.T) {
	server := serve(t, map[string]answer{"PUT auth/jwt/login": ok(needsCode), "POST sys/mfa/validate": {403, `{"errors":["login MFA: the code is invalid or has expired"]}`}})
	term := newTerminal(t, server)
	typed := "1"
	term.password = &typed
	if got := term.run("login", "-method=jwt", "role=r"); got.code != 2 || !strings.Contains(got.stderr, "the code is invalid or has expired") {
		t.Errorf("%+v", got)
	}
}
