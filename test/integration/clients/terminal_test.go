//go:build clients

package clients

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/terminal"
)

func openTerminal(t *testing.T, addr string) *terminal.Terminal {
	home := t.TempDir()
	if err := os.MkdirAll(filepath.Join(home, ".local/share/fish/generated_completions"), 0o700); err != nil { // or fish parses all man pages
		t.Fatal(err)
	}
	return terminal.Open(t, home, nil, "HOME="+home, "PATH="+binDir+":"+os.Getenv("PATH"), "VAULT_ADDR="+addr, "VAULT_TOKEN=root")
}

func TestTerminalCompletion(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	for shell, tc := range map[string]struct{ start, load string }{
		"bash": {"bash --norc", "source <(NAME completion bash)"},
		"zsh":  {"zsh -f", "source <(NAME completion zsh)"},
		"fish": {"fish -N", "NAME completion fish | source"},
	} {
		if err := apt.Install(shell, "", func() bool { _, err := exec.LookPath(shell); return err == nil }); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"vault", "strongroom"} {
			// script gives the shell a terminal of its own, so that its line editor reads the tabs.
			line := `echo 'path "x" { capabilities = ["read"] }' >p.hcl; printf '` + tc.load + `\nNAME policy write x p.h\t && NAME kv put secr\tx a=b && NAME secr\t li\t -form\t js\t >out; exit\n' | script -qc '` + tc.start + `' log >/dev/null; cat log out`
			if out, err := openTerminal(t, s.addr).Type(t.Context(), "export -n PS1 PS2; "+strings.ReplaceAll(line, "NAME", name)); err != nil || !strings.Contains(out, `"cubbyhole/": {`) {
				t.Errorf("%s in %s: %v\n%s", name, shell, err, out)
			}
		}
	}
}

// The suggested commands must work as printed.
func TestTerminalHints(t *testing.T) {
	t.Parallel()
	term := openTerminal(t, startDev(t).addr)
	if out, err := term.Type(t.Context(), `vault kv put secret/team/app a=b
echo 'path "secret/+/team*" { capabilities = ["read", "list"] }' | vault policy write team -
VAULT_TOKEN=$(vault token create -policy=team -no-default-policy -field=token)`); err != nil {
		t.Fatal(err, out)
	}
	for line, want := range map[string]string{
		`vault kv put "secret/it's mine" a=b`: "Denied: update secret/data/it's mine",
		"vault kv list secret/other":          "Denied: list secret/metadata/other",
		"vault kv get secret/team":            "----\napp",
	} {
		out, _ := term.Type(t.Context(), line)
		_, next, _ := strings.Cut(out, "run:\n")
		if got, _ := term.Type(t.Context(), next); !strings.Contains(got, want) {
			t.Errorf("%s:\n%s\n%s\nwant %q", line, out, got, want)
		}
	}
	if out, err := term.Type(t.Context(), `{ vault policy explain -api -capability=update secret/data/new || true; } | sed -n '/^path/,/^}/p' | VAULT_TOKEN=root vault policy write team -
vault kv put secret/new a=b && vault kv put secret/new a=c`); err != nil {
		t.Errorf("the proposed rule does not allow the writes: %v\n%s", err, out)
	}
}

func TestTerminalHelpOnStdout(t *testing.T) {
	t.Parallel()
	if out, err := openTerminal(t, startDev(t).addr).Type(t.Context(), "vault help server | grep Usage: && vault help operator diagnose | grep Usage:"); err != nil {
		t.Error(err, out)
	}
}

func TestTerminalProgress(t *testing.T) {
	t.Parallel()
	stalled := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write([]byte{0x1f, 0x8b})
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}))
	t.Cleanup(stalled.Close)
	shown := regexp.MustCompile(`s\] Saving the snapshot: 2 B`)
	if out, err := openTerminal(t, stalled.URL).RunUntil(t.Context(), "VAULT_FORMAT=json vault operator raft snapshot save x.snap", shown, func() {}); err != nil {
		t.Fatal(err, out)
	}
}
