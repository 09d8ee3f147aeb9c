//go:build clients

package guides_test

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/githubtest"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
)

func authFixtures() map[string]fixture {
	return map[string]fixture{
		"guides/application-logins": {setup: setUpApplicationLogins},
		"guides/ci":                 {setup: setUpCI},
		"guides/ldap-engine":        {install: authInstallOpenLDAP, setup: setUpLDAPEngine},
		"guides/mfa":                {setup: setUpMFA},
		"guides/oidc-provider":      {setup: setUpOIDCProvider},
		"guides/ssh":                {install: authInstallOpenSSH, setup: setUpSSHHost},
		"guides/totp":               {setup: setUpTOTP},
		"guides/user-logins":        {install: authInstallOpenLDAP, setup: setUpUserLogins},
	}
}

// authListenTLS listens on a port of the sandbox, with the session's certificate.
func authListenTLS(t *testing.T, s *session, port string) net.Listener {
	t.Helper()
	cert, err := tls.LoadX509KeyPair(filepath.Join(s.tlsDir, "tls.crt"), filepath.Join(s.tlsDir, "tls.key"))
	check(t, err)
	listener, err := tls.Listen("tcp", "127.0.0.1:"+port, &tls.Config{Certificates: []tls.Certificate{cert}})
	check(t, err)
	t.Cleanup(func() { listener.Close() })
	return listener
}

// authServeHTTPS serves port 443 for all of the sandbox's host names.
func authServeHTTPS(t *testing.T, s *session, handler http.Handler) {
	t.Helper()
	go http.Serve(authListenTLS(t, s, "443"), handler)
}

// authCheckAfterPage runs commands after the page's last block, and passes their output to verify.
func authCheckAfterPage(t *testing.T, s *session, commands string, verify func(output string)) {
	t.Cleanup(func() {
		if t.Failed() {
			return
		}
		output, err := s.terminal.Type(context.WithoutCancel(t.Context()), commands)
		if err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		verify(strings.TrimSpace(output))
	})
}

func setUpApplicationLogins(t *testing.T, s *session) {
	s.run(t, "vault auth enable kubernetes")
	const login = "vault write auth/approle/login role_id=@role-id secret_id="
	basicExpectAtEnd(t, s, login+"@new-secret-id\n"+login+"@secret-id\nVAULT_TOKEN=$(cat wrapping-token) vault unwrap",
		"token hvs.…\n…invalid role or secret ID (HTTP 400)\n* wrapping token is not valid or does not exist")
}

func setUpUserLogins(t *testing.T, s *session) {
	mux := http.NewServeMux()
	setUpOIDCLogin(t, s, mux)
	setUpGitHubLogin(t, s, mux)
	authServeHTTPS(t, s, mux)
	setUpLDAPLogin(t, s)
	setUpUserpassLogin(t, s)

	// The page's LDAP login comes before it creates password.txt for the userpass login.
	s.terminal.ReplyTo(regexp.MustCompile(`Password.*: $`), func() string {
		if password, err := os.ReadFile(filepath.Join(s.terminal.Dir, "password.txt")); err == nil {
			return string(password)
		}
		return ldaptest.Password("ada")
	})
}

// setUpGitHubLogin serves the mock of GitHub's API as api.github.com.
func setUpGitHubLogin(t *testing.T, s *session, mux *http.ServeMux) {
	github := githubtest.New(t)
	mux.HandleFunc("api.github.com/", func(w http.ResponseWriter, r *http.Request) {
		r.URL.Path = "/api/v3" + r.URL.Path // The mock uses the paths of GitHub Enterprise Server.
		github.ServeHTTP(w, r)
	})
	s.terminal.ReplyTo(regexp.MustCompile(`(?i)token.*hidden\): $`), func() string { return githubtest.Ada })
}

func setUpUserpassLogin(t *testing.T, s *session) {
	const login = "vault write -field=token auth/userpass/login/ada password="
	s.before["Unlock a user"] = func() {
		s.run(t, "VAULT_TOKEN=$("+login+"@password.txt) vault write auth/userpass/self/password current_password=@password.txt password=changed-password")
		basicExpect(t, s, strings.Repeat(login+"wrong\n", 5)+login+"changed-password", "…(HTTP 403)")
	}
	s.before["Remove a user"] = func() { s.run(t, "ADA=$("+login+"changed-password)") }
	basicExpectAtEnd(t, s, "VAULT_TOKEN=$ADA vault token lookup", "…(HTTP 403)")
}
