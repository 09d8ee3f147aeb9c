//go:build clients

package clients

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/socketdir"
)

// Each name has its own first letter, so that one Tab completes it.
var awkwardNames = []string{"a b", "b'c", `c"d`, "d:e", "e$(touch ran)", "f`touch ran`", "g;touch ran", `h\i`, "i!!*", "jü=[x]", `k\`}

// releasedFishScript is the file that earlier releases installed.
const releasedFishScript = `function __complete_vault
    set -lx COMP_LINE (commandline -cp)
    test -z (commandline -ct)
    and set COMP_LINE "$COMP_LINE "
    vault | string match '*'
    or __fish_complete_path (commandline -ct)
end
complete -f -c vault -a "(__complete_vault)"`

func TestCompletionInShells(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"tmux", "zsh", "fish"} {
		if err := apt.Install(name, "", func() bool { _, err := exec.LookPath(name); return err == nil }); err != nil {
			t.Fatal(err)
		}
	}
	s := startDev(t)
	token := storeAwkwardNames(t, s.client(t, "root"))
	packaged := must[string](t)(filepath.Abs("../../../build/package/completion"))

	const bash, zsh, fish = "bash --norc", "zsh -f", "fish --private"
	const compinit = "autoload -U compinit; compinit -u\n"
	for _, c := range []struct {
		name, shell, setup string
		describes          bool
	}{
		{"bash", bash, "source <(vault completion bash)", false},
		{"bash packaged", bash, "source " + packaged + "/strongroom.bash", false},
		{"bash installed", bash, "touch .bashrc; vault -autocomplete-install; source .bashrc", false},
		{"zsh installed", zsh, "touch .zshrc; vault -autocomplete-install; source .zshrc", true},
		{"zsh packaged", zsh, "fpath=(" + packaged + " $fpath)\n" + compinit, true},
		{"zsh released", zsh, compinit + "autoload -U +X bashcompinit && bashcompinit && complete -o nospace -C vault vault", false},
		{"fish", fish, "vault completion fish | source", true},
		{"fish packaged", fish, "source " + packaged + "/strongroom.fish", true},
		{"fish released", fish, releasedFishScript, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			sh := openShell(t, c.shell, c.setup, "VAULT_ADDR="+s.addr, "VAULT_TOKEN="+token)
			const get = "vault kv get -field=v -namespace=team "
			for _, name := range awkwardNames {
				sh.expectOutput(get+"-mount kv dir/"+name[:1]+"\t", name)
			}
			sh.expectOutput(get+"-mount=k\t dir/a\\ \t", "a b")
			sh.expectOutput(get+"kv/dir/d:\t", "d:e")
			sh.expectOutput(get+"kv/dir/jü\t", "jü=[x]")
			if c.name != "zsh released" { // its "-o nospace" leaves the quote open
				sh.expectOutput(get+"\"kv/dir/e\t", "e$(touch ran)")
			}
			sh.expectOutput(get+"kv/dir/d:e -format=j\t", "\"d:e\"\n")
			if _, err := os.Stat(filepath.Join(sh.home, "ran")); err == nil {
				t.Error("the shell ran a secret's name")
			}

			sh.expectOutput("vault run -namespace=team -env=NAME=kv/dir/d\t -- printenv NAME", "d:e\n")
			sh.expectOutput("vault run -namespace=team -env=kv/dir/a\t -- printenv v", "a b\n")

			if c.shell == bash {
				sh.expectOutput("mkdir data; touch 'data/my file'", "")
				const put = "vault kv put -namespace=team kv/a "
				sh.expectScreen(put+"@data/m\t", `kv/a @data/my\ file`)
				sh.expectScreen(put+"key=@data/m\t", `key=@data/my\ file`)
				sh.expectScreen(put+"other=@da\t", `other=@data/`)
				sh.expectScreen(get+"kv/a -field=set\tEND", "-field=setEND")
			}
			if c.name == "bash" || c.name == "bash packaged" {
				sh.expectScreen("vault status -ca-cert=set\t", "-ca-cert=setup")
				sh.expectScreen("vault policy write p ~/set\t", "~/setup")
				sh.expectScreen("vault kv get kv/a >set\t", ">setup")
				sh.expectScreen("vault audit enable file file_path=./set\t", "file_path=./setup")
				sh.expectScreen("vault kv put kv/a b=$(cat set\t", "$(cat setup")
				sh.expectScreen("vault policy write p <(cat set\t", "<(cat setup")
			}
			if c.describes {
				sh.expectScreen("vault kv p\t", "Store a secret")
				sh.expectScreen("vault kv put kv/a -c\t", "Write only if the secret's current version is this number")
				sh.expectScreen("vault status -ca-cert=set\t", "-ca-cert=setup")
				sh.expectScreen("vault kv put kv/a b=@set\t", "b=@setup")
			}
		})
	}
}

func TestCompletionFollowsTheTokensPolicies(t *testing.T) {
	t.Parallel()
	m := newDevTeam(t)
	m.put("team/app", map[string]any{"A": "1"})
	m.put("foreign/app", map[string]any{"A": "1"})
	m.write("sys/policies/acl/developer", map[string]any{"policy": `
path "secret/data/team/*" { capabilities = ["read"] }
path "secret/metadata/team/*" { capabilities = ["list"] }
path "secret/metadata/team" { capabilities = ["list"] }
path "secret/+/shared/db" { capabilities = ["read"] }
path "secret/data/prefix-*" { capabilities = ["read"] }
path "secret/data/+/common" { capabilities = ["read"] }
path "secret/data/denied/*" { capabilities = ["deny"] }
path "old/mine/*" { capabilities = ["read"] }`})

	developer := m.asDeveloper()
	for line, want := range map[string]string{
		"kv get secret/":         "secret/shared/\nsecret/team/\n",
		"kv get secret/te":       "secret/team/\n",
		"kv get secret/team/":    "secret/team/app\n",
		"kv get secret/shared/":  "secret/shared/common\nsecret/shared/db\n",
		"kv get -mount=secret t": "team/\n",
		"kv get old/":            "old/mine/\n",
		"read secret/data/t":     "secret/data/team/\n",
		"run -env=NAME=secret/t": "-env=NAME=secret/team/\n",
		"run -env secret/team/":  "secret/team/app\n",
	} {
		if got, _, _ := m.shell(t, developer+"COMP_LINE='vault "+line+"' vault"); got != want {
			t.Errorf("%q offers %q, want %q", line, got, want)
		}
	}
}

// storeAwkwardNames stores each name as its own value, in a namespace. It returns a token that may only read them.
func storeAwkwardNames(t *testing.T, root *api.Client) string {
	write := must[*api.Secret](t)
	write(root.Logical().Write("sys/namespaces/team", nil))
	team := root.WithNamespace("team")
	write(team.Logical().Write("sys/mounts/kv", map[string]any{"type": "kv"}))
	for _, name := range awkwardNames {
		write(team.Logical().Write("kv/dir/"+name, map[string]any{"v": name}))
	}

	write(team.Logical().Write("sys/policies/acl/reader", map[string]any{"policy": `path "kv/*" { capabilities = ["read", "list"] }`}))
	return write(team.Auth().Token().Create(&api.TokenCreateRequest{Policies: []string{"reader"}})).Auth.ClientToken
}

// A tmuxShell is an interactive shell with its line editor.
type tmuxShell struct {
	t            *testing.T
	home, socket string
	env          []string
	commands     int
}

func openShell(t *testing.T, shell, setup string, variables ...string) *tmuxShell {
	sh := &tmuxShell{t: t, home: t.TempDir(), socket: filepath.Join(socketdir.New(t), "tmux")}
	sh.env = append(variables, "HOME="+sh.home, "PATH="+binDir+":/usr/bin:/bin", "LANG=C.UTF-8", "HISTFILE="+os.DevNull)
	if err := os.WriteFile(filepath.Join(sh.home, "setup"), []byte(setup+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	// Without this directory, fish starts a background process that parses all manual pages.
	if err := os.MkdirAll(filepath.Join(sh.home, ".local/share/fish/generated_completions"), 0o700); err != nil {
		t.Fatal(err)
	}

	sh.tmux("new-session", "-d", "-x", "200", "-y", "50", "-c", sh.home, "exec "+shell)
	t.Cleanup(func() { sh.tmux("kill-server") })
	sh.expectOutput("source ./setup; printf ready", "ready")
	return sh
}

func (sh *tmuxShell) tmux(args ...string) string {
	sh.t.Helper()
	cmd := exec.Command("tmux", append([]string{"-f", os.DevNull, "-S", sh.socket}, args...)...)
	cmd.Env = sh.env
	out, err := cmd.CombinedOutput()
	if err != nil {
		sh.t.Fatalf("tmux %q: %v: %s", args, err, out)
	}
	return string(out)
}

// expectOutput types a line and runs it.
func (sh *tmuxShell) expectOutput(keys, want string) {
	sh.t.Helper()
	sh.commands++
	file := filepath.Join(sh.home, fmt.Sprint("out", sh.commands))
	sh.tmux("send-keys", "-l", keys+" >out; mv out "+filepath.Base(file)+"\n")

	var got []byte
	poll.Within(sh.t, poll.Timeout, func() (err error) {
		if got, err = os.ReadFile(file); err != nil {
			return fmt.Errorf("%q did not finish:\n%s", keys, sh.tmux("capture-pane", "-p"))
		}
		return nil
	})
	if string(got) != want {
		sh.t.Fatalf("%q printed %q, want %q:\n%s", keys, got, want, sh.tmux("capture-pane", "-p"))
	}
}

// expectScreen types keys, waits for the shell to show text, and erases the line.
func (sh *tmuxShell) expectScreen(keys, text string) {
	sh.t.Helper()
	sh.tmux("send-keys", "-l", keys)
	poll.Within(sh.t, poll.Timeout, func() error {
		if screen := sh.tmux("capture-pane", "-p"); !strings.Contains(screen, text) {
			return fmt.Errorf("%q does not show %q:\n%s", keys, text, screen)
		}
		return nil
	})
	sh.tmux("send-keys", "C-u")
}
