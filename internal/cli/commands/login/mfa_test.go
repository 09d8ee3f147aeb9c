package login

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

const needsCode = `{"auth":{"client_token":"","mfa_requirement":{"mfa_request_id":"r-1","mfa_constraints":{"all":{"any":[{"type":"totp","id":"m-1","uses_passcode":true,"name":"app"}]}}}}}`

// `vault login` and `vault write` prompt for the code that a login needs. Without a terminal, they print the MFA requirement.
func TestSecondFactor(t *testing.T) {
	responses := map[string]clitest.Response{"PUT auth/jwt/login": clitest.OK(needsCode), "POST sys/mfa/validate": clitest.OK(methodLogin)}
	typed := " 123456\n"
	for _, args := range [][]string{{"login", "-method=jwt", "role=r"}, {"write", "auth/jwt/login", "role=r"}} {
		server := clitest.Serve(t, responses)
		term := clitest.NewTerminal(t, server)
		delete(term.Env, "VAULT_TOKEN")
		term.Password = &typed
		got := term.Run(args...)
		if got.Code != 0 || got.Stderr != "Code for the totp method app (will be hidden): \n" || !strings.Contains(got.Stdout, "hvs.new") {
			t.Errorf("%v: %+v", args, got)
		}
		if sent := server.Lines(); len(sent) != 2 || sent[1] != `POST sys/mfa/validate {"mfa_payload":{"m-1":["123456"]},"mfa_request_id":"r-1"}` {
			t.Errorf("%v sends %q", args, sent)
		}
		if saved, _ := os.ReadFile(term.TokenPath()); args[0] == "login" && string(saved) != "hvs.new" {
			t.Errorf("login keeps %q", saved)
		}

		term.Password = nil
		got = term.Run(args...)
		const want = "Key                             Value\n---                             -----\nmfa_request_id                  r-1\n" +
			"mfa_constraint_all_totp_id      m-1\nmfa_constraint_all_totp_uses_passcode    true\nmfa_constraint_all_totp_name    app\n"
		if got.Code != 0 || strings.Join(strings.Fields(got.Stdout), " ") != strings.Join(strings.Fields(want), " ") {
			t.Errorf("%v without a terminal: %+v", args, got)
		}
	}
}

func TestSecondFactorIsRefused(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"PUT auth/jwt/login": clitest.OK(needsCode), "POST sys/mfa/validate": {Status: 403, Body: `{"errors":["login MFA: the code is invalid or has expired"]}`}})
	term := clitest.NewTerminal(t, server)
	typed := "1"
	term.Password = &typed
	if got := term.Run("login", "-method=jwt", "role=r"); got.Code != 2 || !strings.Contains(got.Stderr, "the code is invalid or has expired") {
		t.Errorf("%+v", got)
	}
}

func TestSecondFactorWithoutAName(t *testing.T) {
	unnamed := strings.Replace(needsCode, `,"name":"app"`, "", 1)
	term := clitest.NewTerminal(t, clitest.Serve(t, map[string]clitest.Response{
		"PUT auth/jwt/login":    clitest.OK(unnamed),
		"POST sys/mfa/validate": clitest.OK(methodLogin),
	}))
	delete(term.Env, "VAULT_TOKEN")
	term.Password = new("123456")

	if got := term.Run("login", "-method=jwt", "role=r"); got.Code != 0 || got.Stderr != "Code for the totp method (will be hidden): \n" {
		t.Errorf("%+v", got)
	}
}

func TestSecondFactorIsInterrupted(t *testing.T) {
	term := clitest.NewTerminal(t, clitest.Serve(t, map[string]clitest.Response{"PUT auth/jwt/login": clitest.OK(needsCode)}))
	var out strings.Builder
	sys := cli.IO{
		Stdout:       &out,
		Stderr:       &out,
		LookupEnv:    func(name string) (string, bool) { return term.Env[name], term.Env[name] != "" },
		ReadPassword: func(context.Context) ([]byte, error) { return nil, context.Canceled },
	}

	code := cli.Run(t.Context(), strings.Fields("vault login -method=jwt role=r"), sys, clitest.NewTable(cli.Build{}), nil)
	if code != 1 || !strings.HasSuffix(out.String(), ": \nInterrupted\n") {
		t.Errorf("exit code %d: %q", code, &out)
	}
}
