package commands

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestComplete(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{
		"GET sys/internal/ui/mounts":        clitest.OK(`{"data":{"secret":{"secret/":{"type":"kv"},"cubbyhole/":{}},"auth":{"token/":{},"userpass/":{}}}}`),
		"GET sys/internal/ui/mounts/secret": clitest.OK(`{"data":{"path":"secret/","type":"kv","options":{"version":"2"}}}`),
		"GET secret/metadata?list=true":     clitest.OK(`{"data":{"keys":["app","apps/","other"]}}`),
		"GET sys/policies/acl?list=true":    clitest.OK(`{"data":{"keys":["default","dev","root"]}}`),
	})
	for _, c := range []struct {
		line  string
		asked []string
		want  string
	}{
		{"vault kv en", nil, "enable-versioning\n"},
		{"vault kv  metadata p", nil, "patch\nput\n"},
		{"vault help kv en", nil, "enable-versioning\n"},
		{"vault hc", nil, ""}, // what is absent is not offered
		{"vault kv get -fie", nil, "-field\n"},
		{"vault kv get -format ", nil, "json\npretty\ntable\nyaml\n"},
		{"vault kv get -format=j", nil, "-format=json\n"},
		{"vault kv get -format=j", []string{"vault", "j", "="}, "json\n"}, // as bash asks
		{"vault kv get s", nil, "secret/\n"},
		{"vault kv get secret/a", nil, "secret/app\nsecret/apps/\n"},
		{"vault read auth/u", nil, "auth/userpass/\n"},
		{"vault policy read d", nil, "default\ndev\n"},
		{"vault policy write x d", nil, ""},
		{"vault kv leaks s", nil, ""},
		{"vault kv leaks -path s", nil, "secret/\n"},
		{"vault completion ", nil, "bash\nfish\nzsh\n"},
		{"vault auth tune ", nil, "token/\nuserpass/\n"},
		{"vault operator init ", nil, ""},
		{"", nil, ""},
	} {
		term := clitest.NewTerminal(t, server)
		term.Env["COMP_LINE"] = c.line
		if got := term.Run(c.asked...); got.Code != 0 || got.Stdout != c.want || got.Stderr != "" {
			t.Errorf("%q %q: %d %q %q, want %q", c.line, c.asked, got.Code, got.Stdout, got.Stderr, c.want)
		}
	}
	term := clitest.NewTerminal(t, server)
	term.Env["COMP_LINE"], term.Env["COMP_POINT"] = "vault kv ge secret/app", "11"
	if got := term.Run(); got.Stdout != "get\n" {
		t.Errorf("in the middle of a line: %q", got.Stdout)
	}
	term.Env["COMP_LINE"], term.Env["COMP_POINT"], term.Env["VAULT_ADDR"] = "vault read s", "", "http://127.0.0.1:1"
	if got := term.Run(); got != (clitest.Result{}) {
		t.Errorf("with no server: %+v", got)
	}
}

func TestInstallCompletion(t *testing.T) {
	term := clitest.NewTerminal(t, nil)
	home := term.Env["HOME"]
	if got := term.Run("-autocomplete-install"); got.Code != 1 || !strings.Contains(got.Stderr, "Nothing was installed") {
		t.Errorf("with no shell: %+v", got)
	}
	before := map[string]string{".bashrc": "export A=1", ".zshrc": "", ".config/fish/config.fish": ""}
	for name, text := range before {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(home, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(home, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	read := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(home, name))
		return string(text)
	}
	for range 2 { // the second changes nothing
		term.Run("-autocomplete-install")
		if text := read(".bashrc"); !strings.HasPrefix(text, "export A=1\ncomplete -C ") || !strings.HasSuffix(text, " vault\n") || strings.Count(text, "complete") != 1 {
			t.Errorf(".bashrc: %q", text)
		}
		if text := read(".zshrc"); strings.Count(text, "bashcompinit && complete -o nospace -C ") != 1 {
			t.Errorf(".zshrc: %q", text)
		}
		if text := read(".config/fish/completions/vault.fish"); !strings.Contains(text, `complete -f -c vault -a "(__complete_vault)"`) {
			t.Errorf("fish: %q", text)
		}
	}
	if got := term.Run("-autocomplete-uninstall"); got.Code != 0 {
		t.Errorf("%+v", got)
	}
	if read(".bashrc") != "export A=1\n" || read(".zshrc") != "" || read(".config/fish/completions/vault.fish") != "" {
		t.Errorf("left behind: %q, %q", read(".bashrc"), read(".zshrc"))
	}
}

func TestQuote(t *testing.T) {
	for text, want := range map[string]string{"/usr/bin/vault": "/usr/bin/vault", "/My Files/it's": `'/My Files/it'\''s'`} {
		if got := cli.ShellQuote(text); got != want {
			t.Errorf("%s", got)
		}
	}
}
