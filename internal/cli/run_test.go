package cli

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/freeport"
)

func TestCommandLine(t *testing.T) {
	server := serve(t, map[string]answer{"GET secret/x": ok(`{"data":{"a":"1"}}`)})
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
		{[]string{"status", "-format=xml"}, 1, "", "Invalid output format: xml (valid: table, json, yaml, pretty, raw)\n"},
		{[]string{"status", "-format=raw", "-address=" + server.url}, 1, "", ""},
		{[]string{"token", "create", "-ttl=soon"}, 1, "", "invalid value \"soon\" for flag -ttl: \"soon\" is not a duration"},
		{[]string{"read", "-header=x-vault-token=t", "a"}, 1, "", "Header \"x-vault-token\" is reserved"},
		{[]string{"read", "secret/x", "-field=a"}, 0, "", "WARNING! Flags go before the first argument. These flags are read as arguments: -field\n"},
		{[]string{"read", "-format=table", "secret/x", "--format=JSON"}, 0, `"a": "1"`, "-format\n"},
		{[]string{"read", "secret/x", "-format=raw"}, 0, "Key ", "-format\n"},
		{[]string{"read", "--", "secret/x", "-format=json"}, 0, "Key ", "-format\n"},
		{[]string{"read", "secret/x", "-format=xml"}, 0, "Key ", "-format\n"},
		{[]string{"kv", "put", "secret/x", "-h"}, 0, "Usage: vault kv put ", ""},
		{[]string{"ssh", "-mode=OTP", "host", "df", "-h"}, 1, "", "-role is missing"},
		{[]string{"server"}, 1, "", "This build does not include the server command.\n"},
		{[]string{"tls", "ensure"}, 1, "", "This build does not include the tls command.\n"},
		{[]string{"transform"}, 1, "", "\"vault transform\" is a Vault command that this release does not have yet.\n"},
		{[]string{"transform", "x"}, 1, "", "does not have yet"},
	} {
		t.Run(strings.Join(tc.args, " "), func(t *testing.T) {
			term := newTerminal(t, server)
			got := term.run(tc.args...)
			if got.code != tc.code || !strings.Contains(got.stdout, tc.stdout) || !strings.Contains(got.stderr, tc.stderr) {
				t.Errorf("got %+v, want code %d, %q in stdout, %q in stderr", got, tc.code, tc.stdout, tc.stderr)
			}
		})
	}
}

func TestPrograms(t *testing.T) {
	for _, name := range []string{"server", "tls"} {
		term := newTerminal(t, nil)
		var got []string
		term.programs = map[string]Program{name: func(_ context.Context, args []string) int {
			got = args
			return 42
		}}
		if r := term.run(name, "-dev", "-config=x"); r.code != 42 || !slices.Equal(got, []string{"-dev", "-config=x"}) {
			t.Errorf("%s: code %d, args %q", name, r.code, got)
		}
	}
}

// Every command explains itself, under its own name, with each of its flags.
func TestEveryCommandHasHelp(t *testing.T) {
	term := newTerminal(t, nil)
	var visit func(c *command, path []string)
	visit = func(c *command, path []string) {
		if c.absent || c.program {
			return
		}
		got := term.run(append(slices.Clone(path), "-h")...)
		if got.code != 0 || got.stderr != "" || !strings.HasPrefix(got.stdout, strings.TrimSpace("Usage: vault "+strings.Join(path, " "))) {
			t.Errorf("%q -h: %+v", path, got)
		}
		if c.name != "" && c.synopsis == "" {
			t.Errorf("%q has no synopsis", path)
		}
		if strings.Contains(got.stdout, "{cmd}") || strings.Contains(got.stdout, "{program}") {
			t.Errorf("%q -h: placeholders left in\n%s", path, got.stdout)
		}
		for line := range strings.Lines(got.stdout) {
			if len(strings.TrimSuffix(line, "\n")) > 118 {
				t.Errorf("%q -h: long line %q", path, line)
			}
		}
		if c.setup != nil && c.output >= plain && !strings.Contains(got.stdout, "-address=") {
			t.Errorf("%q -h does not show the HTTP flags", path)
		}
		for _, sub := range c.sub {
			visit(sub, append(slices.Clone(path), sub.name))
		}
	}
	visit(Commands(Build{}), nil)
}

func TestColours(t *testing.T) {
	term := newTerminal(t, serve(t, nil))
	if got := term.run("read", "none"); got.stderr != "No value found at none\n" {
		t.Errorf("piped: %q", got.stderr)
	}
	term.errIsTTY = true
	if got := term.run("read", "none"); got.stderr != "\x1b[31mNo value found at none\x1b[0m\n" {
		t.Errorf("on a terminal: %q", got.stderr)
	}
	term.env["VAULT_CLI_NO_COLOR"] = "1"
	if got := term.run("read", "none"); got.stderr != "No value found at none\n" {
		t.Errorf("with VAULT_CLI_NO_COLOR: %q", got.stderr)
	}
}

func TestClientEnvironment(t *testing.T) {
	server := serve(t, map[string]answer{"GET x": ok(`{"data":{"ttl":3600}}`)})
	term := newTerminal(t, server)
	term.env["VAULT_NAMESPACE"] = "team/"
	term.env["VAULT_FORMAT"] = "json"
	term.env["VAULT_WRAP_TTL"] = "5m"
	got := term.run("read", "-header=X-Trace=1", "-field=ttl", "x")
	if got.stdout != "3600\n" {
		t.Errorf("output %q", got.stdout)
	}
	for name, want := range map[string]string{
		"X-Vault-Token": "root-token", "X-Vault-Namespace": "team", "X-Vault-Wrap-Ttl": "5m0s", "X-Trace": "1", "X-Vault-Request": "true",
	} {
		if value := server.last().header.Get(name); value != want {
			t.Errorf("header %s: %q, want %q", name, value, want)
		}
	}
	term.run("read", "-ns=other", "x")
	if value := server.last().header.Get("X-Vault-Namespace"); value != "other" {
		t.Errorf("-ns: namespace %q", value)
	}

	delete(term.env, "VAULT_ADDR")
	got = term.run("read", "-output-curl-string", "x")
	if !strings.Contains(got.stderr, "WARNING! Trying https://127.0.0.1:8200. To use another server, set VAULT_ADDR or pass -address.\n") ||
		!strings.HasSuffix(got.stdout, " https://127.0.0.1:8200/v1/x\n") {
		t.Errorf("no address: %+v", got)
	}
	got = term.run("read", "-address=http://127.0.0.1:1", "-ca-cert=/does/not/exist", "x")
	if got.code != 1 || !strings.Contains(got.stderr, "Error setting up TLS: ") {
		t.Errorf("no certificate: %+v", got)
	}
}

func TestUnreachableServer(t *testing.T) {
	term := newTerminal(t, nil)
	term.env["VAULT_ADDR"] = "gopher://127.0.0.1" // refused by the transport, with nothing to wait for
	for _, tc := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"read", "secret/x"}, 2, "Error reading secret/x: "},
		{[]string{"status"}, 1, "Error checking seal status: "},
	} {
		got := term.run(tc.args...)
		if got.code != tc.code || !strings.HasPrefix(got.stderr, tc.want) {
			t.Errorf("%q: %+v, want code %d, %q", tc.args, got, tc.code, tc.want)
		}
	}
}

func TestHints(t *testing.T) {
	t.Setenv("VAULT_MAX_RETRIES", "0")
	server := serve(t, nil)
	term := newTerminal(t, server)
	got := term.run("read", "-address="+strings.Replace(server.url, "http:", "https:", 1), "x")
	if got.code != 2 || !strings.HasSuffix(got.stderr, "\n\nThe server uses plain HTTP: use an http:// address in -address or VAULT_ADDR.\n") {
		t.Errorf("HTTPS to an HTTP server: %+v", got)
	}
	gone := "http://" + freeport.Addr(t)
	got = term.run("status", "-address="+gone)
	if got.code != 1 || !strings.Contains(got.stderr, "Nothing is listening") || !strings.Contains(got.stderr, "VAULT_ADDR") {
		t.Errorf("no server: %+v", got)
	}
	for _, address := range []string{"127.0.0.1:8200", "localhost:8200", "localhost"} {
		got = term.run("status", "-address="+address)
		if got.code != 1 || !hintNames(got.stderr, "https://", "-address", "VAULT_ADDR") {
			t.Errorf("%s: %+v", address, got)
		}
	}
	got = term.run("read", "-address=http://vault..svc:8200", "x")
	if got.code != 2 || !hintNames(got.stderr, "host name", "-address", "VAULT_ADDR") {
		t.Errorf("no such host: %+v", got)
	}

	term = newTerminal(t, serve(t, map[string]answer{"GET secret/x": {403, `{"errors":["permission denied"]}`}}))
	if got = term.run("read", "secret/x"); strings.Contains(got.stderr, "No token") {
		t.Errorf("refused with a token: %+v", got)
	}
	delete(term.env, "VAULT_TOKEN")
	got = term.run("read", "secret/x")
	if got.code != 2 || !strings.Contains(got.stderr, "* permission denied\n") || !hintNames(got.stderr, "No token", "login", "VAULT_TOKEN") {
		t.Errorf("refused without a token: %+v", got)
	}
}

// hintNames reports whether the paragraph after an error contains all names.
func hintNames(stderr string, names ...string) bool {
	at := strings.LastIndex(stderr, "\n\n")
	return at >= 0 && !slices.ContainsFunc(names, func(name string) bool { return !strings.Contains(stderr[at:], name) })
}

// TestStatusLine shows what each mode does.
func TestStatusModes(t *testing.T) {
	for line, want := range map[string]statusMode{
		"scan":                           statusLate,
		"operator raft snapshot inspect": statusLate,
		"operator raft snapshot save":    statusAlways,
	} {
		if found, _, _ := Commands(Build{}).find(strings.Fields(line)); found.activity == "" || found.status != want {
			t.Errorf("%s has the activity %q and the mode %d, want %d", line, found.activity, found.status, want)
		}
	}
}

func FuzzFlags(f *testing.F) {
	f.Add("a=b", "-version=2")
	f.Add("-mount", "x")
	f.Add("--", "-")
	f.Fuzz(func(t *testing.T, first, second string) {
		// Whatever stands on the command line, reading it must not panic. This command takes no arguments.
		term := newTerminal(t, nil)
		term.env["VAULT_ADDR"] = "http://127.0.0.1:0"
		if got := term.run("version", "x", first, second); got.code != exitUsage {
			t.Errorf("code %d for version x %q %q", got.code, first, second)
		}
		var p pairs
		if key, _, _ := strings.Cut(first, "="); p.Set(first) == nil && key == "" {
			t.Errorf("pairs took %q", first)
		}
		_ = lateFlags(testFlags(), []string{first, second})
		_ = wrap(first+" "+second, 20)
	})
}
