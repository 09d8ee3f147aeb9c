package operator

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// interruptingUser reads stderr, and presses Ctrl-C when it offers that.
type interruptingUser struct {
	seen      strings.Builder
	interrupt context.CancelFunc
}

func (u *interruptingUser) Write(p []byte) (int, error) {
	if strings.Contains(string(p), "Ctrl-C") {
		u.interrupt()
	}
	return u.seen.Write(p)
}

func TestKeyForAnAnonymousAttemptCanBeStopped(t *testing.T) {
	const public = "theirs" + publicNonceSuffix
	running := clitest.OK(`{"started":true,"required":3,"nonce":"` + public + `"}`)

	for _, c := range []struct {
		args                   string
		terminal, warns, sends bool
	}{
		{args: "generate-root k", terminal: true, warns: true},
		{args: "generate-root -nonce=" + public + " k", terminal: true, warns: true},
		{args: "generate-root -nonce=mine k", terminal: true, sends: true},
		{args: "generate-root -non-interactive k", terminal: true, warns: true, sends: true},
		{args: "generate-root k", warns: true, sends: true},
		{args: "rekey k", terminal: true, warns: true},
		{args: "rekey -nonce=mine k", terminal: true, sends: true},
		{args: "rekey k", warns: true, sends: true},
	} {
		server := clitest.Serve(t, map[string]clitest.Response{
			"GET sys/generate-root/attempt": running, "PUT sys/generate-root/update": running,
			"GET sys/rekey/init": running, "PUT sys/rekey/update": running,
		})
		env := map[string]string{"HOME": t.TempDir(), "VAULT_ADDR": server.URL, "VAULT_TOKEN": "expired"}
		lookup := func(name string) (string, bool) { return env[name], env[name] != "" }

		ctx, cancel := context.WithCancel(t.Context())
		user := &interruptingUser{interrupt: cancel}
		sys := cli.IO{Stdout: io.Discard, Stderr: user, ErrIsTerminal: c.terminal, LookupEnv: lookup}
		code := cli.Run(ctx, strings.Fields("vault operator "+c.args), sys, clitest.NewTable(cli.Build{}), nil)
		cancel()

		warned := strings.Contains(user.seen.String(), "-nonce")
		sent := strings.Contains(strings.Join(server.Lines(), "\n"), `"key":"k"`)
		succeeded := code == 0
		if warned != c.warns || sent != c.sends || succeeded != c.sends {
			t.Errorf("%+v: exit code %d, requests %q, stderr %q", c, code, server.Lines(), user.seen.String())
		}
	}
}

func TestRekeyWarnsUnlessATokenIsRequired(t *testing.T) {
	t.Setenv("VAULT_MAX_RETRIES", "0")

	for status, warns := range map[int]bool{403: false, 429: true, 502: true} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("X-Vault-Token") == "" {
				w.WriteHeader(status)
				return
			}
			_, _ = io.WriteString(w, `{"started":true,"required":3,"nonce":"n"}`)
		}))
		t.Cleanup(server.Close)

		got := clitest.NewTerminal(t, &clitest.FakeServer{URL: server.URL}).Run("operator", "rekey", "k")
		warned := got.Stderr != ""
		if got.Code != 0 || warned != warns {
			t.Errorf("status %d without a token: got %+v", status, got)
		}
	}
}

func TestKeyWarningNeedsNoInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cli.Call{Args: []string{"k"}}
		c.IO = cli.IO{Stderr: io.Discard, ErrIsTerminal: true, LookupEnv: func(string) (string, bool) { return "", false }}
		c.Options = &cli.Options{}

		if err := warnBeforeKey(t.Context(), c, "Careful."); err != nil {
			t.Errorf("a script on a terminal fails: %v", err)
		}
	})
}
