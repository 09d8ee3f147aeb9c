package clitest

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Laptop is a terminal that starts with no variable but HOME.
type Laptop struct {
	*Terminal
	T *testing.T
}

// With returns another terminal with more variables.
func (l Laptop) With(variables ...string) Laptop {
	env := maps.Clone(l.Env)
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	return Laptop{&Terminal{Env: env}, l.T}
}

// Expect runs a command line, checks its exit code and output, and returns stdout.
func (l Laptop) Expect(code int, line string, parts ...string) string {
	l.T.Helper()
	got := l.Run(strings.Fields(line)...)
	if got.Code != code {
		l.T.Errorf("%s: want exit code %d, got %+v", line, code, got)
	}
	for _, part := range parts {
		if !strings.Contains(got.Stdout+got.Stderr, part) {
			l.T.Errorf("%s: want %q, got %+v", line, part, got)
		}
	}
	return strings.TrimSpace(got.Stdout)
}

func (l Laptop) ExpectToken(flags, want string) {
	l.T.Helper()
	if got := l.Expect(0, "print token "+flags); got != want {
		l.T.Errorf("the token with %q and %v is %q, want %q", flags, l.Env, got, want)
	}
}

func (l Laptop) WriteFile(name, content string) string {
	l.T.Helper()
	path := filepath.Join(l.Env["HOME"], name)
	if err := os.WriteFile(path, []byte(content), 0o700); err != nil {
		l.T.Fatal(err)
	}
	return path
}

// Export sets variables for the CLI and for the client library, which reads the process's environment.
func (l Laptop) Export(t *testing.T, variables map[string]string) Laptop {
	shell := Laptop{l.With().Terminal, t}
	for name, value := range variables {
		t.Setenv(name, value)
		shell.Env[name] = value
	}
	return shell
}

func NewLaptop(t *testing.T) Laptop {
	return Laptop{&Terminal{Env: map[string]string{"HOME": t.TempDir()}}, t}
}

func ServeLookups(t *testing.T) *FakeServer {
	return Serve(t, map[string]Response{"GET auth/token/lookup-self": OK(`{"data":{"ttl":1}}`)})
}
