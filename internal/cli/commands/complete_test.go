package commands

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/shell"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestComplete(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{
		"GET sys/internal/ui/mounts":        clitest.OK(`{"data":{"secret":{"secret/":{"type":"kv"},"team/kv/":{"type":"kv"},"cubbyhole/":{}},"auth":{"token/":{},"userpass/":{}}}}`),
		"GET sys/internal/ui/mounts/secret": clitest.OK(`{"data":{"path":"secret/","type":"kv","options":{"version":"2"}}}`),
		"GET secret/metadata?list=true":     clitest.OK(`{"data":{"keys":["app","apps/","other","-address=x","tab\tbed","z $(id)"]}}`),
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
		{"vault kv get -format ", nil, "table\njson\nyaml\npretty\nenv\n"},
		{"vault read -format ", nil, "table\njson\nyaml\npretty\nraw\n"},
		{"vault status -format ", nil, "table\njson\nyaml\npretty\n"},
		{"vault context list -format ", nil, "table\njson\nyaml\n"},
		{"vault kv patch secret/app -method ", nil, "patch\nrw\n"},
		{"vault login -method ", nil, "approle\ncert\ngithub\njwt\nkubernetes\nldap\noidc\nuserpass\ntoken\n"},
		{"vault operator rekey -target ", nil, "barrier\nrecovery\n"},
		{"vault audit search --type=re", nil, "--type=request\n--type=response\n"},
		{"vault kv get -n", nil, "-namespace\n-non-interactive\n"},
		{"vault kv get -unl", nil, ""},
		{"vault version -", nil, "-help\n"},
		{"vault help opt", nil, "options\n"},
		{"vault help kv get ", nil, ""},
		{"vault run env -", nil, ""},
		{"vault kv get -ca-cert ", nil, ""},
		{"vault kv get -mount ", nil, "secret/\nteam/kv/\n"},
		{"vault kv get team/", nil, "team/kv/\n"},
		{"vault kv get -mount='secret' ", nil, "app\napps/\nother\nz $(id)\n"},
		{"vault kv get -mount secret -- -", nil, "-address=x\n"},
		{"vault kv get secret/z", []string{"vault", "secret/z", "get"}, `secret/z\ \$\(id\)` + "\n"},
		{"vault kv get -output-curl-string -wrap-ttl=1m secret/o", nil, "secret/other\n"},
		{"vault kv put secret/app ", nil, ""},
		{"vault kv cp secret/app secret/o", nil, "secret/other\n"},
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

	term.Env["COMP_LINE"] = "vault kv get -address " + server.URL + " -ns=team secret/o"
	if got := term.Run(); got.Stdout != "secret/other\n" || server.Last().Header.Get("X-Vault-Namespace") != "team" {
		t.Errorf("with a typed address and namespace: %+v, %v", got, server.Last())
	}
}

func TestCompleteWithDescriptions(t *testing.T) {
	term := clitest.NewTerminal(t, nil)
	term.Env["STRONGROOM_COMP_DESCRIBE"] = "1"
	for line, want := range map[string]string{
		"vault kv pu":               "put\tStore a secret\n",
		"vault kv put a -mo":        "-mount\tPath where the engine is mounted\n",
		"vault kv put -ca-cert=":    "\tfiles\n",
		"vault kv put a b=@":        "\tfiles\n",
		"vault policy write name ":  "\tfiles\n",
		"vault server -config ":     "\tfiles\n",
		"vault kv put -cas ":        "",
		"vault kv put secret/app b": "",
	} {
		term.Env["COMP_LINE"] = line
		if got := term.Run(); got.Stdout != want {
			t.Errorf("%q: %q, want %q", line, got.Stdout, want)
		}
	}
}

func TestUninstallFindsReleasedLine(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	term := clitest.NewTerminal(t, nil)
	path := filepath.Join(term.Env["HOME"], ".zshrc")
	released := "autoload -U +X bashcompinit && bashcompinit && complete -o nospace -C " + shell.Quote(self) + " vault\n"
	if err := os.WriteFile(path, []byte(released), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, step := range [][2]string{{"-autocomplete-install", released}, {"-autocomplete-uninstall", ""}} {
		term.Run(step[0])
		if text, err := os.ReadFile(path); err != nil || string(text) != step[1] {
			t.Errorf("after %s: %q, %v", step[0], text, err)
		}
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
		if text := read(".zshrc"); strings.Count(text, " completion zsh)") != 1 {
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
