package login

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
	"github.com/strongroom/strongroom/test/helpers/freeport"
)

func TestWhoamiAndLogout(t *testing.T) {
	s := startTLSDevServer(t, freeport.Addr(t))
	admin := s.admin(t)
	loggedIn := func(t *testing.T, flags string) (clitest.Laptop, string) {
		token := s.admin(t).Expect(0, "token create -field=token "+flags)
		l := clitest.NewLaptop(t)
		l.Expect(0, "context add -address="+s.url+" -ca-cert="+s.ca+" a")
		l.Expect(0, "login "+token)
		return l, token
	}

	t.Run("user", func(t *testing.T) {
		l, _ := loggedIn(t, "")
		l.Expect(0, "auth enable userpass")
		l.Expect(0, "write auth/userpass/users/ada password=a-long-password policies=own")
		token := l.Expect(0, "login -field=token -method=userpass username=ada password=a-long-password")
		entity := l.Expect(0, "read -field=entity_id auth/token/lookup-self")
		admin.Expect(0, "write identity/entity/id/"+entity+" policies=inherited")

		for _, format := range []string{"table", "json", "yaml"} {
			if out := l.Expect(0, "whoami -format="+format, "ada (userpass)", "own", "inherited", s.url); strings.Contains(out, token) {
				t.Errorf("%s has the token", format)
			}
		}

		l.Expect(0, "logout -output-curl-string", "revoke-self")
		l.Expect(0, "logout", "leases")
		l.ExpectToken("", "")
		admin.Expect(2, "token lookup "+token)
		l.Expect(0, "logout", "not logged in")
		l.Expect(2, "whoami", "not logged in")
	})

	t.Run("root", func(t *testing.T) {
		l, token := loggedIn(t, "")
		l.With("VAULT_WRAP_TTL=1m").Expect(1, "logout", "-force")

		l.Password, l.ErrIsTTY = new(string), true
		l.Expect(1, "logout", "[y/N]")
		l.Stdin = "y\n"
		l.Expect(1, "logout -non-interactive", "-force")
		l.Expect(0, "whoami", "never")
		l.Expect(0, "logout")
		admin.Expect(2, "token lookup "+token)
	})

	t.Run("exported", func(t *testing.T) {
		l, saved := loggedIn(t, "")
		_, exported := loggedIn(t, "")
		l.With("VAULT_TOKEN="+exported).Expect(1, "logout -forget", "unset VAULT_TOKEN")
		l.With("VAULT_TOKEN="+exported).Expect(0, "logout -force", "unset VAULT_TOKEN", "still saved")
		l.ExpectToken("", saved)
	})

	t.Run("already revoked", func(t *testing.T) {
		l, token := loggedIn(t, "")
		admin.Expect(0, "token revoke "+token)
		l.Expect(2, "whoami -context=a", "expired", "login -context=a")
		l.Expect(0, "logout", "Nothing was revoked")
		l.ExpectToken("", "")
	})

	t.Run("batch", func(t *testing.T) {
		l, _ := loggedIn(t, "-type=batch -policy=default")
		l.Expect(2, "logout", "stays valid")
		l.ExpectToken("", "")
	})

	t.Run("other namespace or last use", func(t *testing.T) {
		admin.Expect(0, "namespace create one")
		admin.Expect(0, "namespace create two")
		for create, logout := range map[string]string{"": "-ns=one", "-ns=one": "-ns=two", "-ns=two": "-ns=gone", "-use-limit=2": ""} {
			l, token := loggedIn(t, "-policy=default "+create)
			l.Expect(0, "logout "+logout, "Revoked")
			l.Expect(2, "login "+token)
		}
	})

	t.Run("refused", func(t *testing.T) {
		l := s.admin(t).With("VAULT_TOKEN=")
		limited := admin.Expect(0, "token create -field=token -no-default-policy -policy=own")
		for token, cause := range map[string]string{limited: "default policy", "unknown": "another server"} {
			l.WriteFile(".vault-token", token)
			l.Expect(2, "logout -force", cause)
			l.ExpectToken("", token)
			l.Expect(0, "logout -forget", "not revoked")
			l.ExpectToken("", "")
		}
	})

	t.Run("unreachable", func(t *testing.T) {
		l, token := loggedIn(t, "")
		s.stop()
		l.Expect(2, "logout -force", "still saved")
		l.ExpectToken("", token)
	})
}

func TestLogoutSparesTheTokenOfAProxy(t *testing.T) {
	proxy := clitest.ServeLookups(t)
	clitest.NewLaptop(t).With("VAULT_ADDR="+proxy.URL, "VAULT_TOKEN=own").Expect(2, "logout", "proxy")
}
