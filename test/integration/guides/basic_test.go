//go:build clients

package guides_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

func basicFixtures() map[string]fixture {
	return map[string]fixture{
		"guides/events":     {setup: basicEvents},
		"guides/kv":         {setup: basicKV},
		"guides/namespaces": {setup: basicNamespaces},
		"guides/policies":   {setup: basicPolicies},
		"guides/tokens":     {setup: basicTokens},
		"guides/transit":    {setup: basicTransit},
	}
}

// basicExpect types commands, even during cleanup, and checks that their output contains the lines of want.
// It ignores exit codes, so want can be an error message.
func basicExpect(t *testing.T, s *session, commands, want string) {
	t.Helper()
	output, err := s.terminal.Type(context.WithoutCancel(t.Context()), commands)
	if mismatch := matchOutput(output, want); mismatch != nil {
		t.Errorf("%s\n%s%v (result of the commands: %v)", commands, output, mismatch, err)
	}
}

// basicExpectAtEnd calls basicExpect after the page's last block.
func basicExpectAtEnd(t *testing.T, s *session, commands, want string) {
	t.Cleanup(func() {
		if !t.Failed() {
			basicExpect(t, s, commands, want)
		}
	})
}

func basicEvents(t *testing.T, s *session) {
	// A subscriber prints nothing when it is ready, so write the secret until it has printed an event.
	s.before["With a policy for events"] = func() {
		const command = "vault kv put secret/app password=example && grep kv-v2/data-write /run/job1.log"
		poll.Within(t, poll.Timeout, func() error {
			if output, err := s.terminal.Type(t.Context(), command); err != nil {
				return fmt.Errorf("the subscriber printed no event: %w\n%s", err, output)
			}
			return nil
		})
	}
}

func basicKV(t *testing.T, s *session) {
	basicExpectAtEnd(t, s, `vault secrets enable -path=legacy kv
vault kv put legacy/app password=old
vault kv enable-versioning legacy
vault kv get legacy/app`, "legacy/data/app\npassword old")
}

func basicNamespaces(t *testing.T, s *session) {
	s.capture(t, "<UNLOCK_KEY>", `^unlock_key\s+(\S+)`)
	// A reader may have set the variable to choose a namespace.
	s.before["Lock"] = func() { s.run(t, "export VAULT_NAMESPACE=team-a") }
	s.before["Delete"] = func() {
		basicExpect(t, s, "export VAULT_NAMESPACE=team-a\nvault namespace delete team-a\nvault secrets list", `…"team-a/team-a/" does not exist, so nothing was deleted.`+"\nsecret/ kv …")
	}
	basicExpectAtEnd(t, s, "vault secrets list -namespace=team-a", "Code: 404.…")
}

func basicPolicies(t *testing.T, s *session) {
	basicExpectAtEnd(t, s, `vault write auth/userpass/users/ada password=example token_policies=personal
ADA=$(vault write -field=token auth/userpass/login/ada password=example)
VAULT_TOKEN=$ADA vault kv put secret/users/ada/note text=example
VAULT_TOKEN=$ADA vault kv put secret/users/bob/note text=example`, "version 1\n…(HTTP 403)")
	basicExpectAtEnd(t, s, `vault policy write team-a team-a.hcl
vault kv put secret/team-a/db password=example
VAULT_TOKEN=$(vault token create -policy=team-a -field=token) vault kv list -format=json secret/ | jq -cM .`, `["team-a/"]`)
	basicExpectAtEnd(t, s, `echo 'path "sys/access/*" { capabilities = ["read", "update", "sudo"] }' | vault policy write auditor -
SHOP=$(vault token create -policy=shop -field=token_accessor)
VAULT_TOKEN=$(vault token create -policy=auditor -field=token) vault policy explain -accessor=$SHOP secret/blog/db`,
		"Denied: read secret/data/blog/db") // The dry run did not write the policy.
}

func basicTokens(t *testing.T, s *session) {
	basicExpectAtEnd(t, s, "vault token lookup -accessor $ACCESSOR", "…invalid accessor…")
}

func basicTransit(t *testing.T, s *session) {
	s.before["Delete a key"] = func() {
		basicExpect(t, s, `printf 'path "transit/%s/orders" { capabilities = ["update"] }\n' encrypt decrypt | vault policy write orders -
TOKEN=$(vault token create -policy=orders -field=token)
VAULT_TOKEN=$TOKEN vault write -field=plaintext transit/decrypt/orders ciphertext=$REWRAPPED | base64 -d
VAULT_TOKEN=$TOKEN vault write -f transit/keys/orders/rotate`, "12 Main Street\n…(HTTP 403)")
	}
}
