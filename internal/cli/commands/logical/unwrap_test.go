package logical

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestUnwrap(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"PUT sys/wrapping/unwrap": clitest.OK(`{"request_id":"r","data":{"password":"s3cret"}}`)})
	term := clitest.NewTerminal(t, server)
	term.Env["VAULT_WRAP_TTL"] = "60"
	const table = "Key         Value\n---         -----\npassword    s3cret\n"
	for _, c := range []struct {
		args          []string
		stdout, token string
	}{
		{[]string{"unwrap", "hvs.wrap"}, table, "hvs.wrap"},
		{[]string{"unwrap", "-field=password", "hvs.wrap"}, "s3cret", "hvs.wrap"},
		{[]string{"unwrap"}, table, term.Env["VAULT_TOKEN"]},
	} {
		got := term.Run(c.args...)
		if got.Code != 0 || got.Stdout != c.stdout {
			t.Errorf("%q: %+v, want %q", c.args, got, c.stdout)
		}
		sent := server.Last()
		if token := sent.Header.Get("X-Vault-Token"); token != c.token {
			t.Errorf("%q was sent with token %q, want %q", c.args, token, c.token)
		}
		if ttl := sent.Header.Get("X-Vault-Wrap-Ttl"); ttl != "" {
			t.Errorf("%q asked for wrapping (%s)", c.args, ttl)
		}
	}
}

func TestUnwrapOfNothing(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"PUT sys/wrapping/unwrap": {Status: 400, Body: `{"errors":["wrapping token is not valid or does not exist"]}`}})
	if got := clitest.NewTerminal(t, server).Run("unwrap", "hvs.gone"); got.Code != 2 || got.Stdout != "" {
		t.Errorf("unwrap of a token that is gone: %+v", got)
	}
}
