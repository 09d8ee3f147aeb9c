//go:build clients

package guides_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"
)

const authAdaPassword = "correct-horse-battery"

// authCreateAda creates the userpass user ada, and logs her in. It returns her entity's ID, and sets ADA_TOKEN in the shell.
func authCreateAda(t *testing.T, s *session) (entityID string) {
	t.Helper()
	s.run(t, "vault auth enable userpass\nvault write auth/userpass/users/ada password="+authAdaPassword)
	s.run(t, "ADA_TOKEN=$(vault write -field=token auth/userpass/login/ada password="+authAdaPassword+")")
	return strings.TrimSpace(s.run(t, "vault token lookup -format=json $ADA_TOKEN | jq -r .data.entity_id"))
}

// authAppCode acts as an authenticator app. It returns the current code for the key in a saved JSON response.
func authAppCode(t *testing.T, s *session, responseFile string) func() string {
	return func() string {
		key, err := otp.NewKeyFromURL(s.run(t, "jq -r .data.url "+responseFile))
		check(t, err)
		code, err := totp.GenerateCode(key.Secret(), time.Now())
		check(t, err)
		return code
	}
}

func setUpTOTP(t *testing.T, s *session) {
	s.values["<CODE>"] = authAppCode(t, s, "key.json")
}

func setUpMFA(t *testing.T, s *session) {
	s.fill("<ENTITY_ID>", authCreateAda(t, s))
	s.terminal.ReplyTo(regexp.MustCompile(`Password.*: $`), func() string { return authAdaPassword })
	s.values["<CODE>"] = authAppCode(t, s, "ada.json")

	requireFactor := func(methodType string) {
		output := s.run(t, "vault write -non-interactive -format=json auth/userpass/login/ada password="+authAdaPassword+
			" | jq -r '.auth.mfa_requirement.mfa_constraints.people.any[].type'")
		if strings.TrimSpace(output) != methodType {
			t.Fatalf("the login requires %q, want %s", output, methodType)
		}
	}
	s.before["Require a code"] = func() { requireFactor("webauthn") }
	s.before["Log in with a code"] = func() { requireFactor("totp") }
}
