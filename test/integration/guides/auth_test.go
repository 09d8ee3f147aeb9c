//go:build integration

package guides_test

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/githubtest"
)

func authFixtures() map[string]fixture {
	return map[string]fixture{
		"guides/github":        {setup: setUpGitHubLogin},
		"guides/jwt":           {setup: setUpJWTLogin},
		"guides/ldap":          {install: authInstallOpenLDAP, setup: setUpLDAPLogin},
		"guides/ldap-engine":   {install: authInstallOpenLDAP, setup: setUpLDAPEngine},
		"guides/mfa":           {setup: setUpMFA},
		"guides/oidc-provider": {setup: setUpOIDCProvider},
		"guides/ssh":           {install: authInstallOpenSSH, setup: setUpSSHHost},
		"guides/totp":          {setup: setUpTOTP},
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

// setUpGitHubLogin serves the mock of GitHub's API as api.github.com.
func setUpGitHubLogin(t *testing.T, s *session) {
	github := githubtest.New(t)
	authServeHTTPS(t, s, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Path = "/api/v3" + r.URL.Path // The mock uses the paths of GitHub Enterprise Server.
		github.ServeHTTP(w, r)
	}))
	s.terminal.ReplyTo(regexp.MustCompile(`(?i)token.*hidden\): $`), func() string { return githubtest.Ada })
}
