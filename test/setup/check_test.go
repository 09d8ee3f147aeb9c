package setup_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// rekey replaces the key shares, and returns the new ones.
func (p *pod) rekey(t *testing.T, old []string) []string {
	t.Helper()
	p.vault(t, "Nonce", "operator", "rekey", "-target=recovery", "-init", "-n=5", "-t=3")

	var out string
	for _, share := range old[:3] {
		out = p.vault(t, "nonce", "operator", "rekey", "-target=recovery", "-format=json", share)
	}

	var result struct{ Keys []string }
	if err := json.Unmarshal([]byte(out), &result); err != nil || len(result.Keys) != 5 {
		t.Fatalf("the rekey returned %d shares: %v", len(result.Keys), err)
	}
	return result.Keys
}

func commented(shares []string) string { return "# " + strings.Join(shares, "\n# ") + "\n" }

func mistype(share string) string {
	if share[0] == '0' {
		return "1" + share[1:]
	}
	return "0" + share[1:]
}

func TestCheckKitTestsTheKeys(t *testing.T) {
	t.Parallel()
	p := newPod(t, s3test.New(t).Access, "1")
	p.shell(t, fifth)
	kit, keys := p.shell(t, "cat "+kitFile), p.oneKit(t)
	old := keys[1:]

	check := func(kit string, fails bool, want ...string) {
		t.Helper()
		p.write(t, kitFile, kit)
		out := p.shell(t, fifth+" -timeout=0s", want...)
		if failed := strings.Contains(out, "do not work"); failed != fails {
			t.Fatalf("want a failure: %v, got:\n%s", fails, out)
		}
	}
	check(kit, false, "password works", "shares work")

	for i, share := range old {
		check(strings.Replace(kit, share, mistype(share), 1), true, fmt.Sprintf("mistyped: %d.", i+1), "exit code 1")
		p.shell(t, "vault operator generate-root -all-keys < "+kitFile, "hvs.")
	}

	current := p.rekey(t, old)
	p.vault(t, "Success", "write", "auth/userpass/users/admin/password", "password=another-password")
	p.vault(t, "Success", "auth", "tune", "-user-lockout-threshold=1", "userpass")
	tokens := p.vault(t, "Keys", "list", "auth/token/accessors")

	// Neither kind of attempt may lose its first share.
	shared := strings.Fields(p.vault(t, "Nonce", "operator", "generate-root", "-init"))[1]
	anonymous := strings.TrimSpace(p.shell(t, "VAULT_TOKEN=none vault write -f -field=nonce sys/generate-root/attempt"))
	submit := func(share string, progress int) {
		t.Helper()
		for _, nonce := range []string{shared, anonymous} {
			p.vault(t, fmt.Sprintf("%d/3", progress), "operator", "generate-root", "-nonce="+nonce, share)
		}
	}
	submit(current[0], 1)

	check(kit, true, "password is not admin's", "shares are outdated", "exit code 1")

	kit += "# Password of the user admin: another-password\n"
	const heading = "# Key shares:\n"
	check(kit+heading+commented(current), false, "password works", "shares work")
	check(kit+commented(current), false, "mistyped: 1, 2, 3, 4, 5. The others work")
	check(kit+commented(current[1:])+commented(current[1:]), true, "mistyped: 1, 2, 3, 4, 5.", "exit code 1")
	check(kit+heading+commented(current[:2]), true, "too few", "exit code 1")
	check(kit+heading+commented(current[:4])+"# "+current[4][1:]+"\n", true, "mistyped: 5.", "exit code 1")

	submit(current[1], 2)
	if after := p.vault(t, "Keys", "list", "auth/token/accessors"); after != tokens {
		t.Errorf("the checks changed the tokens from\n%s\nto\n%s", tokens, after)
	}
	p.vault(t, "Success", "login", "-method=userpass", "username=admin", "password=another-password")

	for _, shares := range []string{commented(current), commented(current) + commented(old), commented(current) + heading + commented(old)} {
		p.write(t, kitFile, kit+shares)
		p.shell(t, "vault operator generate-root -all-keys < "+kitFile, "hvs.")
	}
	p.write(t, kitFile, kit)
	p.shell(t, "vault operator generate-root -all-keys < "+kitFile, "do not open")

	// Without sudo, the test would be a way to guess passwords without a lockout.
	p.shell(t, `echo 'path "auth/userpass/*" { capabilities = ["update"] }' | vault policy write helpdesk -
VAULT_TOKEN=$(vault token create -policy=helpdesk -field=token) vault write auth/userpass/users/admin/check-password password=guess`,
		"permission denied")
}
