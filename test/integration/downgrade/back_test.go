//go:build integration

// Package downgrade_test runs earlier releases beside and after the current server. It builds them from the history.
package downgrade_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/former"
)

// An owner can roll back: the newest and the first release open this version's data, and this version opens what they added.
func TestWayBack(t *testing.T) {
	program := ""
	c := cluster.NewWith(t, cluster.Options{Wrap: func(_ int, command []string) []string {
		if program != "" {
			command[0] = program
		}
		return command
	}})
	if err := c.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	n := c.Nodes[0]
	vault := func(args ...string) string {
		t.Helper()
		cmd := c.Vault(t.Context(), n, args...)
		cmd.Env = append(cmd.Env, "VAULT_TOKEN="+c.Keys.Root)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %v\n%s\n%s", args, err, out, n.Tail())
		}
		return strings.TrimSpace(string(out))
	}
	runs := func(release string) {
		t.Helper()
		program = release
		if err := errors.Join(n.Terminate(), n.Restart(t.Context()), c.Unseal(context.WithoutCancel(t.Context()), n)); err != nil {
			t.Fatalf("%v\n%s", err, n.Tail())
		}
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

	for _, release := range []string{former.Commit, former.First} {
		runs(former.Release(t, release))
		check()
		vault("kv", "put", "kv/old", "by="+release)

		runs("")
		check()
		if got := vault("kv", "get", "-field=by", "kv/old"); got != release {
			t.Errorf("the secret that %s wrote is %q", release, got)
		}
	}
}
