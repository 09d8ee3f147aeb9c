//go:build integration

package upgrade_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/former"
)

// An owner can roll back: the previous release opens this version's data, and this version opens what it added.
func TestWayBack(t *testing.T) {
	c := newMixedCluster(t, current)
	vault := func(args ...string) string {
		t.Helper()
		return c.vault("", args...)
	}
	for _, args := range []string{"secrets enable -version=2 kv", "secrets enable transit", "secrets enable pki", "auth enable userpass", "auth enable approle",
		"write -f transit/keys/k", "write pki/root/generate/internal common_name=example.com", "write auth/userpass/users/ann password=pass token_policies=app",
		"write auth/approle/role/app token_policies=app", "namespace create team"} {
		vault(strings.Fields(args)...)
	}
	rules := filepath.Join(t.TempDir(), "app.hcl")
	if err := os.WriteFile(rules, []byte(`path "kv/*" { capabilities = ["read"] }`), 0o600); err != nil {
		t.Fatal(err)
	}
	vault("policy", "write", "app", rules)
	ciphertext := vault("write", "-field=ciphertext", "transit/encrypt/k", "plaintext=YWJj")
	for i := range 300 { // more than one file of the state
		vault("kv", "put", fmt.Sprint("kv/new/", i), "v="+string(bytes.Repeat([]byte("x"), 20_000)))
	}
	check := func() {
		t.Helper()
		if got := vault("write", "-field=plaintext", "transit/decrypt/k", "ciphertext="+ciphertext); got != "YWJj" {
			t.Errorf("transit decrypts to %q", got)
		}
		vault("write", "auth/userpass/login/ann", "password=pass")
		vault("read", "auth/approle/role/app/role-id")
		vault("read", "pki/cert/ca")
		vault("namespace", "lookup", "team")
		if got := vault("kv", "get", "-field=v", "kv/new/299"); len(got) != 20_000 {
			t.Errorf("a secret has %d bytes", len(got))
		}
	}

	c.install(0, former.Release(t, former.Commit))
	check()
	vault("kv", "put", "kv/old", "by=release")

	c.install(0, current)
	check()
	if got := vault("kv", "get", "-field=by", "kv/old"); got != "release" {
		t.Errorf("the secret that the release wrote is %q", got)
	}
}
