package cli

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// laptop is a terminal that starts with no variable but HOME.
type laptop struct {
	*terminal
	t *testing.T
}

// with returns another terminal with more variables.
func (l laptop) with(variables ...string) laptop {
	env := maps.Clone(l.env)
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	return laptop{&terminal{env: env}, l.t}
}

// expect runs a command line, checks its exit code and output, and returns stdout.
func (l laptop) expect(code int, line string, parts ...string) string {
	l.t.Helper()
	got := l.run(strings.Fields(line)...)
	if got.code != code {
		l.t.Errorf("%s: want exit code %d, got %+v", line, code, got)
	}
	for _, part := range parts {
		if !strings.Contains(got.stdout+got.stderr, part) {
			l.t.Errorf("%s: want %q, got %+v", line, part, got)
		}
	}
	return strings.TrimSpace(got.stdout)
}

func (l laptop) expectToken(flags, want string) {
	l.t.Helper()
	if got := l.expect(0, "print token "+flags); got != want {
		l.t.Errorf("the token with %q and %v is %q, want %q", flags, l.env, got, want)
	}
}

func (l laptop) writeFile(name, content string) string {
	l.t.Helper()
	path := filepath.Join(l.env["HOME"], name)
	if err := os.WriteFile(path, []byte(content), 0o700); err != nil {
		l.t.Fatal(err)
	}
	return path
}

// export sets variables for the CLI and for the client library, which reads the process's environment.
func (l laptop) export(t *testing.T, variables map[string]string) laptop {
	shell := laptop{l.with().terminal, t}
	for name, value := range variables {
		t.Setenv(name, value)
		shell.env[name] = value
	}
	return shell
}

func newLaptop(t *testing.T) laptop {
	return laptop{&terminal{env: map[string]string{"HOME": t.TempDir()}}, t}
}

func serveLookups(t *testing.T) *fakeServer {
	return serve(t, map[string]answer{"GET auth/token/lookup-self": ok(`{"data":{"ttl":1}}`)})
}
