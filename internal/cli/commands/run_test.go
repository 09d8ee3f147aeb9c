package commands

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
	"github.com/strongroom/strongroom/test/helpers/freeport"
)

func TestCommandLine(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"GET secret/x": clitest.OK(`{"data":{"a":"1"}}`)})
	for _, tc := range []struct {
		args   []string
		code   int
		stdout string // a part
		stderr string // a part
	}{
		{[]string{}, 127, "", "Usage: vault <command> [args]"},
		{[]string{"-h"}, 0, "Usage: vault <command> [args]", ""},
		{[]string{"--help"}, 0, "    policy ", ""},
		{[]string{"help"}, 0, "\nCommon commands:\n    login ", ""},
		{[]string{"help", "kv"}, 0, "Usage: vault kv <subcommand>", ""},
		{[]string{"help", "kv", "delete", "secret/x"}, 0, "Usage: vault kv delete ", ""},
		{[]string{"completion", "bash"}, 0, "-F __complete_vault vault\n", ""},
		{[]string{"completion", "csh"}, 1, "", "bash, zsh or fish"},
		{[]string{"bogus"}, 127, "", "Unknown command: vault bogus\n"},
		{[]string{"nonsense"}, 127, "", "Unknown command: vault nonsense\n"},
		{[]string{"kv"}, 1, "", "Usage: vault kv <subcommand> [options] [args]"},
		{[]string{"kv", "-h"}, 0, "enable-versioning", ""},
		{[]string{"kv", "bogus"}, 1, "", "Unknown command: vault kv bogus\n"},
		{[]string{"kv", "put", "-h"}, 0, "Usage: vault kv put [options] KEY [DATA]\n", ""},
		{[]string{"kv", "metadata", "patch", "-help"}, 0, "-remove-custom-metadata=<key>", ""},
		{[]string{"version"}, 0, "Vault v1.21.0 (Strongroom v1.2.3, abc123), built 2026-01-02T03:04:05Z\n", ""},
		{[]string{"-version"}, 0, "Vault v1.21.0 (Strongroom v1.2.3", ""},
		{[]string{"--version"}, 0, "Vault v1.21.0 (Strongroom v1.2.3", ""},
		{[]string{"-v"}, 0, "Vault v1.21.0 (Strongroom v1.2.3", ""},
		{[]string{"read"}, 1, "", "An argument is missing. Usage: vault read [options] PATH [key=value...]\n"},
		{[]string{"list", "a", "b"}, 1, "", "Too many arguments. Usage: vault list [options] PATH\n"},
		{[]string{"policy", "write", "x"}, 1, "", "An argument is missing. Usage: vault policy write [options] NAME PATH\n"},
		{[]string{"status", "-bogus"}, 1, "", "flag provided but not defined: -bogus\n"},
		{[]string{"status", "-format=xml"}, 1, "", "Invalid output format: xml (valid: table, json, yaml, pretty)\n"},
		{[]string{"status", "-format=raw", "-address=" + server.URL}, 1, "", ""},
		{[]string{"token", "create", "-ttl=soon"}, 1, "", "invalid value \"soon\" for flag -ttl: \"soon\" is not a duration"},
		{[]string{"read", "-header=x-vault-token=t", "a"}, 1, "", "Header \"x-vault-token\" is reserved"},
		{[]string{"kv", "put", "secret/x", "-h"}, 0, "Usage: vault kv put ", ""},
		{[]string{"ssh", "-mode=OTP", "host", "df", "-h"}, 1, "", "-role is missing"},
		{[]string{"server"}, 1, "", "This build does not include the server command.\n"},
		{[]string{"tls", "ensure"}, 1, "", "This build does not include the tls command.\n"},
		{[]string{"transform"}, 1, "", "\"vault transform\" is a Vault command that this release does not have yet.\n"},
		{[]string{"transform", "x"}, 1, "", "does not have yet"},
	} {
		t.Run(strings.Join(tc.args, " "), func(t *testing.T) {
			term := clitest.NewTerminal(t, server)
			got := term.Run(tc.args...)
			if got.Code != tc.code || !strings.Contains(got.Stdout, tc.stdout) || !strings.Contains(got.Stderr, tc.stderr) {
				t.Errorf("got %+v, want code %d, %q in stdout, %q in stderr", got, tc.code, tc.stdout, tc.stderr)
			}
		})
	}
}

func TestPrograms(t *testing.T) {
	for _, name := range []string{"server", "tls"} {
		term := clitest.NewTerminal(t, nil)
		var got []string
		term.Programs = map[string]cli.Program{name: func(_ context.Context, args []string) int {
			got = args
			return 42
		}}
		if r := term.Run(name, "-dev", "-config=x"); r.Code != 42 || !slices.Equal(got, []string{"-dev", "-config=x"}) {
			t.Errorf("%s: code %d, args %q", name, r.Code, got)
		}
	}
}

// Every command explains itself, under its own name, with each of its flags.
func TestEveryCommandHasHelp(t *testing.T) {
	term := clitest.NewTerminal(t, nil)
	var visit func(c *cli.Command, path []string)
	visit = func(c *cli.Command, path []string) {
		if c.Absent || c.Program {
			return
		}
		got := term.Run(append(slices.Clone(path), "-h")...)
		if got.Code != 0 || got.Stderr != "" || !strings.HasPrefix(got.Stdout, strings.TrimSpace("Usage: vault "+strings.Join(path, " "))) {
			t.Errorf("%q -h: %+v", path, got)
		}
		if c.Name != "" && c.Synopsis == "" {
			t.Errorf("%q has no synopsis", path)
		}
		if strings.Contains(got.Stdout, "{cmd}") || strings.Contains(got.Stdout, "{program}") {
			t.Errorf("%q -h: placeholders left in\n%s", path, got.Stdout)
		}
		for line := range strings.Lines(got.Stdout) {
			if len(strings.TrimSuffix(line, "\n")) > 118 {
				t.Errorf("%q -h: long line %q", path, line)
			}
		}
		if c.Setup != nil && c.Output >= cli.Plain && !strings.Contains(got.Stdout, "vault help options") {
			t.Errorf("%q -h does not point to the common options", path)
		}
		for _, sub := range c.Sub {
			visit(sub, append(slices.Clone(path), sub.Name))
		}
	}
	visit(Table(cli.Build{}), nil)
}

func TestCommonOptionsAreListedOnce(t *testing.T) {
	term := clitest.NewTerminal(t, nil)
	own, common := term.Run("kv", "put", "-h").Stdout, term.Run("help", "options").Stdout
	for name, isCommon := range map[string]bool{"cas": false, "format": false, "field": false, "address": true, "wrap-ttl": true} {
		entry := "\n  -" + name + "="
		if strings.Contains(common, entry) != isCommon || strings.Contains(own, entry) == isCommon {
			t.Errorf("-%s is in the wrong help:\n%s\n%s", name, own, common)
		}
	}
}

func TestColours(t *testing.T) {
	term := clitest.NewTerminal(t, clitest.Serve(t, nil))
	if got := term.Run("read", "none"); got.Stderr != "No value found at none\n" {
		t.Errorf("piped: %q", got.Stderr)
	}
	term.ErrIsTTY = true
	if got := term.Run("read", "none"); got.Stderr != "\x1b[31mNo value found at none\x1b[0m\n" {
		t.Errorf("on a terminal: %q", got.Stderr)
	}
	term.Env["VAULT_CLI_NO_COLOR"] = "1"
	if got := term.Run("read", "none"); got.Stderr != "No value found at none\n" {
		t.Errorf("with VAULT_CLI_NO_COLOR: %q", got.Stderr)
	}
}

func TestClientEnvironment(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"GET x": clitest.OK(`{"data":{"ttl":3600}}`)})
	term := clitest.NewTerminal(t, server)
	term.Env["VAULT_NAMESPACE"] = "team/"
	term.Env["VAULT_FORMAT"] = "json"
	term.Env["VAULT_WRAP_TTL"] = "5m"
	got := term.Run("read", "-header=X-Trace=1", "-field=ttl", "x")
	if got.Stdout != "3600\n" {
		t.Errorf("output %q", got.Stdout)
	}
	for name, want := range map[string]string{
		"X-Vault-Token": "root-token", "X-Vault-Namespace": "team", "X-Vault-Wrap-Ttl": "5m0s", "X-Trace": "1", "X-Vault-Request": "true",
	} {
		if value := server.Last().Header.Get(name); value != want {
			t.Errorf("header %s: %q, want %q", name, value, want)
		}
	}
	term.Run("read", "-ns=other", "x")
	if value := server.Last().Header.Get("X-Vault-Namespace"); value != "other" {
		t.Errorf("-ns: namespace %q", value)
	}

	delete(term.Env, "VAULT_ADDR")
	got = term.Run("read", "-output-curl-string", "x")
	if !strings.Contains(got.Stderr, "WARNING! Trying https://127.0.0.1:8200. To use another server, set VAULT_ADDR or pass -address.\n") ||
		!strings.HasSuffix(got.Stdout, " https://127.0.0.1:8200/v1/x\n") {
		t.Errorf("no address: %+v", got)
	}
	got = term.Run("read", "-address=http://127.0.0.1:1", "-ca-cert=/does/not/exist", "x")
	if got.Code != 1 || !strings.Contains(got.Stderr, "Error setting up TLS: ") {
		t.Errorf("no certificate: %+v", got)
	}
}

func TestUnreachableServer(t *testing.T) {
	term := clitest.NewTerminal(t, nil)
	term.Env["VAULT_ADDR"] = "gopher://127.0.0.1" // refused by the transport, with nothing to wait for
	for _, tc := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"read", "secret/x"}, 2, "Error reading secret/x: "},
		{[]string{"status"}, 1, "Error checking seal status: "},
	} {
		got := term.Run(tc.args...)
		if got.Code != tc.code || !strings.HasPrefix(got.Stderr, tc.want) {
			t.Errorf("%q: %+v, want code %d, %q", tc.args, got, tc.code, tc.want)
		}
	}
}

func TestHints(t *testing.T) {
	t.Setenv("VAULT_MAX_RETRIES", "0")
	server := clitest.Serve(t, nil)
	term := clitest.NewTerminal(t, server)
	got := term.Run("read", "-address="+strings.Replace(server.URL, "http:", "https:", 1), "x")
	if got.Code != 2 || !strings.HasSuffix(got.Stderr, "\n\nThe server uses plain HTTP: use an http:// address in -address or VAULT_ADDR.\n") {
		t.Errorf("HTTPS to an HTTP server: %+v", got)
	}
	gone := "http://" + freeport.Addr(t)
	got = term.Run("status", "-address="+gone)
	if got.Code != 1 || !strings.Contains(got.Stderr, "Nothing is listening") || !strings.Contains(got.Stderr, "VAULT_ADDR") {
		t.Errorf("no server: %+v", got)
	}
	for _, address := range []string{"127.0.0.1:8200", "localhost:8200", "localhost"} {
		got = term.Run("status", "-address="+address)
		if got.Code != 1 || !hintNames(got.Stderr, "https://", "-address", "VAULT_ADDR") {
			t.Errorf("%s: %+v", address, got)
		}
	}
	got = term.Run("read", "-address=http://vault..svc:8200", "x")
	if got.Code != 2 || !hintNames(got.Stderr, "host name", "-address", "VAULT_ADDR") {
		t.Errorf("no such host: %+v", got)
	}

	term = clitest.NewTerminal(t, clitest.Serve(t, map[string]clitest.Response{"GET secret/x": {Status: 403, Body: `{"errors":["permission denied"]}`}}))
	if got = term.Run("read", "secret/x"); strings.Contains(got.Stderr, "No token") {
		t.Errorf("refused with a token: %+v", got)
	}
	delete(term.Env, "VAULT_TOKEN")
	got = term.Run("read", "secret/x")
	if got.Code != 2 || !strings.Contains(got.Stderr, "* permission denied\n") || !hintNames(got.Stderr, "No token", "login", "VAULT_TOKEN") {
		t.Errorf("refused without a token: %+v", got)
	}
}

// hintNames reports whether the paragraph after an error contains all names.
func hintNames(stderr string, names ...string) bool {
	at := strings.LastIndex(stderr, "\n\n")
	return at >= 0 && !slices.ContainsFunc(names, func(name string) bool { return !strings.Contains(stderr[at:], name) })
}

// TestStatusModes shows what each mode does.
func TestStatusModes(t *testing.T) {
	for line, want := range map[string]cli.StatusMode{
		"scan":                           cli.StatusLate,
		"operator raft snapshot inspect": cli.StatusLate,
		"operator raft snapshot save":    cli.StatusAlways,
	} {
		if found, _, _ := Table(cli.Build{}).Find(strings.Fields(line)); found.Activity == "" || found.Status != want {
			t.Errorf("%s has the activity %q and the mode %d, want %d", line, found.Activity, found.Status, want)
		}
	}
}

func FuzzFlags(f *testing.F) {
	f.Add("a=b", "-version=2")
	f.Add("-mount", "x")
	f.Add("--", "-")
	f.Fuzz(func(t *testing.T, first, second string) {
		// Whatever stands on the command line, reading it must not panic. This command takes no arguments.
		term := clitest.NewTerminal(t, nil)
		term.Env["VAULT_ADDR"] = "http://127.0.0.1:0"
		got := term.Run("version", "x", first, second)
		if got.Code != cli.ExitUsage && !strings.HasPrefix(got.Stdout, "Usage:") {
			t.Errorf("code %d for version x %q %q", got.Code, first, second)
		}
		var p cli.Pairs
		if key, _, _ := strings.Cut(first, "="); p.Set(first) == nil && key == "" {
			t.Errorf("pairs took %q", first)
		}
		_ = cli.Wrap(first+" "+second, 20)
	})
}
