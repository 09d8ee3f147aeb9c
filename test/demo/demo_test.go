package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// TestDemo runs the demo in a cluster that is given, to its end, and sees that
// nothing of it stays there.
func TestDemo(t *testing.T) {
	cp := kubetest.New(t)
	things := func() string {
		out, err := cp.Kubectl(t.Context(), "get", "namespaces,crds,clusterroles,clusterrolebindings", "-o", "name").CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return string(out)
	}
	before := things()
	t.Setenv("KUBECONFIG", cp.Kubeconfig)
	t.Setenv("DEMO_EXIT", "1")
	t.Setenv("TMPDIR", t.TempDir())

	shown := play(t)
	for _, pattern := range []string{
		`vault-0 \$ vault operator init\n    Unseal Key 1: `,
		`vault-2 \$ vault operator unseal \S+\n    Sealed: false, HA Mode: standby\n`,
		`longhorn-r2-secret-from-vault +Valid `,
		`The Secret, decoded:\n\n +AWS_ACCESS_KEY_ID +YOUR_R2_ACCESS_KEY_ID\n`,
		`The Secret followed [\d,]+ ms after the server had the new value:\n\n +AWS_ACCESS_KEY_ID +NEW_KEY\n`,
		`All 13 steps worked\.`,
	} {
		if !regexp.MustCompile(pattern).MatchString(shown) {
			t.Errorf("the demo does not show %q", pattern)
		}
	}
	if strings.Contains(shown, "\x1b") {
		t.Error("there are colours although this is no terminal")
	}
	if after := things(); after != before {
		t.Errorf("the demo leaves the cluster with\n%swhich had\n%s", after, before)
	}
	if left, err := filepath.Glob(filepath.Join(os.TempDir(), "*")); err != nil || len(left) > 0 {
		t.Errorf("the demo leaves %v (%v)", left, err)
	}
	if t.Failed() {
		t.Log(shown)
	}
}

// Without KUBECONFIG, the demo starts a control plane of its own.
func TestDemoOnItsOwnKubernetes(t *testing.T) {
	kubetest.SkipIfShort(t)
	t.Setenv("KUBECONFIG", "")
	t.Setenv("DEMO_EXIT", "1")
	t.Setenv("TMPDIR", t.TempDir())
	if shown := play(t); !strings.Contains(shown, "All 13 steps worked.") {
		t.Errorf("the demo shows\n%s", shown)
	}
}

func TestWarningsOutliveLaterReports(t *testing.T) {
	var screen strings.Builder
	p := &preparation{screen: &screen, done: make(chan struct{})}
	fmt.Fprintln(p, "warning: no network")
	fmt.Fprintln(p, "a later report")
	close(p.done)
	if err := p.show(); err != nil || screen.String() != "warning: no network\n" {
		t.Errorf("the demo shows %q (%v)", &screen, err)
	}
}

// play runs the demo and returns what it shows.
func play(t *testing.T) string {
	t.Helper()
	file := newScreenFile(t)
	if err := newDemo(file).play(t.Context()); err != nil {
		t.Fatalf("the demo fails: %v\n%s", err, shown(t, file))
	}
	return shown(t, file)
}

// newScreenFile stands for the terminal.
func newScreenFile(t *testing.T) *os.File {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "screen"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return file
}

func shown(t *testing.T, file *os.File) string {
	t.Helper()
	text, err := os.ReadFile(file.Name())
	if err != nil {
		t.Error(err)
	}
	return string(text)
}

// A Kubernetes that is ready only once the web UI has been shown stands for its long compilation.
func TestServersComeFirst(t *testing.T) {
	t.Setenv("KUBECONFIG", "")
	t.Setenv("VAULT_TOKEN", "of another server")
	t.Setenv("VAULT_NAMESPACE", "team")
	t.Setenv("TMPDIR", t.TempDir())
	file := newScreenFile(t)
	d := newDemo(file)
	broken := errors.New("does not compile")
	d.choose = func(ctx context.Context, progress io.Writer, _ string) (kubernetes, error) {
		fmt.Fprintln(progress, "compiling: 1 package")
		return nil, cmp.Or(poll.Wait(ctx, func(context.Context) error {
			if !strings.Contains(shown(t, file), "/ui/\n") {
				return errors.New("the demo has not shown the web UI")
			}
			return nil
		}), broken)
	}
	if err := d.play(t.Context()); !errors.Is(err, broken) {
		t.Errorf("the demo ends with %v, want %v", err, broken)
	}
	text := shown(t, file)
	parts := regexp.MustCompile(`(?s)Start three servers.*operator init.*Sealed: false.*vault kv put.*AWS_ACCESS_KEY_ID +YOUR_R2.*web UI +http://\S+/ui/\n +root token +hvs\..*Start Kubernetes`)
	if !parts.MatchString(text) || strings.Contains(text, "All 13 steps worked") {
		t.Errorf("the demo shows\n%s", text)
	}
}

func TestPick(t *testing.T) {
	text := "Key                Value\n---                -----\nSealed             true\nUnseal Progress    1/3\nUnseal Nonce       x\n"
	if got, want := pick(text, regexp.MustCompile(`^(Sealed|Unseal Progress) `)), "Sealed: true, Unseal Progress: 1/3"; got != want {
		t.Errorf("pick gives %q, want %q", got, want)
	}
	for n, want := range map[int64]string{7: "7", 999: "999", 1000: "1,000", 14203: "14,203", 1002003: "1,002,003"} {
		if got := thousands(n); got != want {
			t.Errorf("thousands(%d) is %q, want %q", n, got, want)
		}
	}
}
