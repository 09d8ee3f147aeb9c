//go:build integration

package guides_test

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

func basicFixtures() map[string]fixture {
	return map[string]fixture{
		"guides/access":       {setup: basicAccess},
		"guides/approle":      {setup: basicAppRole},
		"guides/events":       {setup: basicEvents},
		"guides/list-filters": {setup: basicListFilters},
		"guides/logins":       {setup: basicLogins},
		"guides/namespaces":   {setup: basicNamespaces},
		"guides/policies":     {setup: basicPolicies},
		"guides/transit":      {setup: basicTransit},
		"guides/userpass":     {setup: basicUserpass},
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

func basicAccess(t *testing.T, s *session) {
	s.follow(t, "guides/approle", "Create a role")
	s.run(t, "vault kv put secret/shop/db password=example\nvault kv put secret/blog/db password=example")
	basicExpectAtEnd(t, s, `vault policy write auditor auditor.hcl
VAULT_TOKEN=$(vault token create -policy=auditor -field=token) vault policy explain -role=shop secret/blog/db`,
		"Denied: read secret/data/blog/db") // The dry run did not write the policy.
}

func basicAppRole(t *testing.T, s *session) {
	basicExpectAtEnd(t, s, `vault write -field=token auth/approle/login role_id=@role-id secret_id=@new-secret-id
echo; vault list -format=json auth/approle/role/shop/secret-id | jq -M length
export VAULT_TOKEN=$(vault token create -policy=deploy-shop -field=token)
vault write -f auth/approle/role/shop/secret-id
vault write -f -wrap-ttl=5m -field=wrapping_token auth/approle/role/shop/secret-id`, "hvs.…\n1\nCode: 403.…\nhvs.…")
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

func basicListFilters(t *testing.T, s *session) {
	basicExpectAtEnd(t, s, "VAULT_TOKEN=$TOKEN vault kv list -format=json secret/ | jq -cM .", `["team-a/"]`)
}

func basicLogins(t *testing.T, s *session) {
	s.run(t, "vault auth enable kubernetes")
	s.follow(t, "guides/approle", "Create a role")
	basicExpectAtEnd(t, s, `vault write auth/approle/login role_id=@role-id secret_id=@secret-id
vault list -format=json -detailed identity/entity-alias/id | jq -r '.data.key_info[].custom_metadata.team'`, "shop")
}

func basicNamespaces(t *testing.T, s *session) {
	s.capture(t, "<UNLOCK_KEY>", `^unlock_key\s+(\S+)`)
	// A reader may have set the variable after reading "Choose a namespace".
	s.before["Lock"] = func() { s.run(t, "export VAULT_NAMESPACE=team-a") }
	s.before["Delete"] = func() {
		basicExpect(t, s, "export VAULT_NAMESPACE=team-a\nvault namespace delete team-a\nvault secrets list", `…"team-a/team-a/" does not exist, so nothing was deleted.`+"\nsecret/ kv …")
	}
	basicExpectAtEnd(t, s, "vault secrets list -namespace=team-a", "Code: 404.…")
}

func basicPolicies(t *testing.T, s *session) {
	basicExpectAtEnd(t, s, `vault write auth/userpass/users/ada password=example token_policies=personal
export VAULT_TOKEN=$(vault write -field=token auth/userpass/login/ada password=example)
vault kv put secret/users/ada/note text=example
vault kv list secret/users/ada
vault kv put secret/users/bob/note text=example`, "version 1\nnote\nCode: 403.…")
}

func basicTransit(t *testing.T, s *session) {
	s.before["Delete a key"] = func() {
		basicExpect(t, s, `vault policy write orders orders.hcl
TOKEN=$(vault token create -policy=orders -field=token)
VAULT_TOKEN=$TOKEN vault write -field=plaintext transit/decrypt/orders ciphertext=$REWRAPPED | base64 -d
VAULT_TOKEN=$TOKEN vault write -f transit/keys/orders/rotate`, "12 Main Street\nCode: 403.…")
	}
}

func basicUserpass(t *testing.T, s *session) {
	s.terminal.ReplyTo(regexp.MustCompile(`Token \(will be hidden\): $`), func() string { return s.server.Keys.Root })
	s.terminal.ReplyTo(regexp.MustCompile(`Password \(will be hidden\): $`), func() string {
		return readFile(t, s.terminal.Dir+"/password.txt")
	})
	const login = "vault write -field=token auth/userpass/login/ada password="
	s.before["Reset a password or change policies"] = func() { basicExpect(t, s, login+"@new.txt", "hvs.…") }
	s.before["Unlock a user"] = func() {
		basicExpect(t, s, strings.Repeat(login+"wrong\n", 5)+login+"@password.txt", "Code: 403.…")
	}
	s.before["Remove a user"] = func() { s.run(t, "ADA=$("+login+"@password.txt)") }
	basicExpectAtEnd(t, s, "VAULT_TOKEN=$ADA vault token lookup", "Code: 403.…")
}
