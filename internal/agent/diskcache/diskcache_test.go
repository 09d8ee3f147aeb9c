package diskcache

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// newPersistConfig creates a temporary directory and a token file, and returns a configuration that uses them.
func newPersistConfig(t *testing.T) *config.Persist {
	t.Helper()
	dir := t.TempDir()
	p := &config.Persist{Path: filepath.Join(dir, "cache"), TokenFile: filepath.Join(dir, "token"), KeepAfterImport: true, ExitOnErr: true}
	write(t, p.TokenFile, "secret")
	return p
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// reopen opens the cache as the next agent would, and returns the cache and the value of record "a".
func reopen(t *testing.T, p *config.Persist, login string) (*File, string) {
	t.Helper()
	f, err := Open(p, login, nil, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	var value string
	f.GetInherited("a", &value)
	return f, value
}

func TestNext(t *testing.T) {
	for name, test := range map[string]struct {
		change     func(*config.Persist)
		login      string
		want       string
		persistent bool
	}{
		"the same":                        {func(*config.Persist) {}, "x", "kept", true},
		"another login":                   {func(*config.Persist) {}, "y", "", true},
		"another token":                   {func(p *config.Persist) { write(t, p.TokenFile, "other") }, "x", "", true},
		"a cache that is handed over":     {func(p *config.Persist) { p.KeepAfterImport = false }, "x", "kept", false},
		"a damaged one, which may be one": {func(p *config.Persist) { p.ExitOnErr = false; write(t, filepath.Join(p.Path, fileName), "?") }, "x", "", true},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPersistConfig(t)
			f, _ := reopen(t, p, "x")
			f.Put("a", "kept")
			f.Save()
			test.change(p)
			f, got := reopen(t, p, test.login)
			_, err := os.Stat(f.path())
			if got != test.want || f.Persistent() != test.persistent || (err == nil) != test.persistent {
				t.Errorf("the next agent finds %q, want %q; it keeps on: %t; the file: %v", got, test.want, f.Persistent(), err)
			}
		})
	}
}

// Reading a record does not remove it from the file, because the agent may exit before it stores a replacement.
func TestEndsAtOnce(t *testing.T) {
	p := newPersistConfig(t)
	f, _ := reopen(t, p, "x")
	f.Put("a", "first")
	f.Save()
	f, _ = reopen(t, p, "x") // simulate an agent that reads the record and exits at once
	f.Save()
	f, got := reopen(t, p, "x")
	if got != "first" {
		t.Errorf("an agent that ended at once left %q", got)
	}
	f.Put("a", "second")
	var inherited string
	if f.GetInherited("a", &inherited) {
		t.Errorf("%q is still there after another record took its place", inherited)
	}
}

func TestRefuses(t *testing.T) {
	for want, change := range map[string]func(*config.Persist){
		"is not an agent cache; delete the file, or set exit_on_err = false": func(p *config.Persist) { _ = os.Mkdir(p.Path, 0o700); write(t, filepath.Join(p.Path, fileName), "?") },
		"path must be a directory": func(p *config.Persist) { write(t, p.Path, "") },
		"Outside Kubernetes, specify a file that contains a long random secret": func(p *config.Persist) { write(t, p.TokenFile, " \n") },
	} {
		p := newPersistConfig(t)
		change(p)
		if _, err := Open(p, "x", nil, hclog.NewNullLogger()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// TestVector opens the example file from docs/format/agent-cache.md.
func TestVector(t *testing.T) {
	page, err := os.ReadFile("../../../docs/format/agent-cache.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "```base64\n")
	text, _, _ := strings.Cut(rest, "\n```")
	sealed, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	got, err := open(sealed, []byte("secret"))
	if want := `{"login":"x","records":{"a":"kept"}}`; err != nil || string(got) != want {
		t.Errorf("%s, %v, want %s", got, err, want)
	}
}
