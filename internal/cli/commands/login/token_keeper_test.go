package login

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// TestTokenHelper has a program of the user's keep the token: it gets it through a pipe, and none of it lands in the token file.
func TestTokenHelper(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{
		"PUT auth/userpass/login/ada": clitest.OK(methodLogin),
		"GET secret/a":                clitest.OK(`{"data":{"x":"1"}}`),
	})
	term := clitest.NewTerminal(t, server)
	delete(term.Env, "VAULT_TOKEN")
	home := term.Env["HOME"]
	helper := filepath.Join(home, "helper")
	script := "#!/bin/sh\ncase $1 in\nget) cat " + home + "/kept 2>/dev/null; exit 0;;\nstore) cat > " + home + "/kept; echo \"$VAULT_ADDR\" > " + home + "/addr;;\n*) exit 3;;\nesac\n"
	if err := os.WriteFile(helper, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(home, ".vault"), []byte("token_helper = \""+helper+"\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := term.Run("login", "-no-print", "-method=userpass", "username=ada", "password=x"); got.Code != 0 {
		t.Fatalf("%+v", got)
	}
	kept, _ := os.ReadFile(filepath.Join(home, "kept"))
	if len(kept) == 0 || !strings.Contains(methodLogin, string(kept)) {
		t.Errorf("the helper keeps %q", kept)
	}
	if address, _ := os.ReadFile(filepath.Join(home, "addr")); strings.TrimSpace(string(address)) != server.URL {
		t.Errorf("the helper was told of %q", address)
	}
	if _, err := os.Stat(term.TokenPath()); err == nil {
		t.Error("the token is in a file too")
	}
	if got := term.Run("read", "secret/a"); got.Code != 0 || server.Last().Header.Get("X-Vault-Token") != string(kept) {
		t.Errorf("%+v, sent %q", got, server.Last().Header.Get("X-Vault-Token"))
	}
	if got := term.Run("print", "token"); got.Stdout != string(kept)+"\n" {
		t.Errorf("print token: %q", got.Stdout)
	}

	if err := os.WriteFile(helper, []byte("#!/bin/sh\necho 'the keychain is locked' >&2; exit 4\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	if got := term.Run("read", "secret/a"); got.Code != 1 || !strings.Contains(got.Stderr, "Error getting the token from the token helper") || !strings.Contains(got.Stderr, "keychain is locked") {
		t.Errorf("a helper that fails: %+v", got)
	}
}

func TestTokenHelperConfiguration(t *testing.T) {
	term := clitest.NewTerminal(t, nil)
	delete(term.Env, "VAULT_TOKEN")
	term.Env["VAULT_CONFIG_PATH"] = filepath.Join(term.Env["HOME"], "other")
	for text, want := range map[string]string{
		`token_helper = "helper"`: "must be an absolute path",
		`tokenhelper = "/x"`:      "token_helper is the only supported setting",
		`token_helper = {`:        "Error reading",
	} {
		if err := os.WriteFile(term.Env["VAULT_CONFIG_PATH"], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := term.Run("print", "token"); got.Code != 1 || !strings.Contains(got.Stderr, want) {
			t.Errorf("%s: %+v", text, got)
		}
	}
}
