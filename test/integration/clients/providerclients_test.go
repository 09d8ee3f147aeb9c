//go:build clients

package clients

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// application is a client of the provider, as its administrator sets it up.
type application struct{ issuer, id, secret string }

// withApplication registers an application for a person called Ada, and returns her token.
func withApplication(t *testing.T, s *server, kind, callback string) (a application, token string) {
	t.Helper()
	root := s.client(t, "root")
	if err := root.Sys().EnableAuthWithOptions("userpass", &api.EnableAuthOptions{Type: "userpass"}); err != nil {
		t.Fatal(err)
	}
	write := func(path string, data map[string]any) *api.Secret {
		t.Helper()
		return must[*api.Secret](t)(root.Logical().Write(path, data))
	}
	write("auth/userpass/users/ada", map[string]any{"password": "right"})
	login := write("auth/userpass/login/ada", map[string]any{"password": "right"}).Auth
	write("identity/entity/id/"+login.EntityID, map[string]any{"name": "Ada", "metadata": map[string]any{"email": "ada@example.com"}})
	write("identity/oidc/scope/email", map[string]any{"template": `{"email":{{identity.entity.metadata.email}},"email_verified":true}`})
	write("identity/oidc/provider/default", map[string]any{"scopes_supported": "email"})
	write("identity/oidc/client/app", map[string]any{"redirect_uris": callback, "assignments": "allow_all", "client_type": kind})
	client := must[*api.Secret](t)(root.Logical().Read("identity/oidc/client/app")).Data
	secret, _ := client["client_secret"].(string)
	return application{s.addr + "/v1/identity/oidc/provider/default", client["client_id"].(string), secret}, login.ClientToken
}

// browses opens page as a browser of the person with that token does, through the sign-in, and returns where it ends.
func browses(t *testing.T, addr, token, page string) *http.Response {
	t.Helper()
	provider := addr + "/ui/vault/identity/oidc/provider/default/authorize?"
	var signIn string
	browser := &http.Client{Transport: http.DefaultClient.Transport, Jar: must[*cookiejar.Jar](t)(cookiejar.New(nil)), CheckRedirect: func(r *http.Request, _ []*http.Request) error {
		if signIn = r.URL.String(); strings.HasPrefix(signIn, provider) {
			return http.ErrUseLastResponse // a page of the web UI, which test/integration/ui opens
		}
		return nil
	}}
	must[*http.Response](t)(browser.Get(page)).Body.Close()
	if !strings.HasPrefix(signIn, provider) {
		t.Fatalf("%s leads to %s", page, signIn)
	}
	resp := must[*http.Response](t)(browser.Get(permitted(t, addr, token, signIn)))
	t.Cleanup(func() { resp.Body.Close() })
	return resp
}

// oauth2-proxy lets a person pass who has signed in here, and tells the application behind it who that is.
func TestOAuth2Proxy(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	addr := freeport.Addr(t)
	app, token := withApplication(t, s, "confidential", "http://"+addr+"/oauth2/callback")
	behind := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%s is %s", r.URL.Path, r.Header.Get("X-Forwarded-Email"))
	}))
	defer behind.Close()
	run(t, exec.Command(prebuilt(t, "oauth2-proxy=7.15", "github.com/oauth2-proxy/oauth2-proxy/v7@v7.15.6"), "--provider=oidc", "--oidc-issuer-url="+app.issuer,
		"--client-id="+app.id, "--client-secret="+app.secret, "--redirect-url=http://"+addr+"/oauth2/callback", "--http-address="+addr, "--upstream="+behind.URL,
		"--scope=openid email", "--code-challenge-method=S256", "--email-domain=example.com", "--cookie-secret=0123456789abcdef", "--cookie-secure=false", "--skip-provider-button"))
	poll.Within(t, poll.Timeout, func() error {
		resp, err := http.Get("http://" + addr + "/ping")
		if err == nil {
			resp.Body.Close()
		}
		return err
	})
	resp := browses(t, s.addr, token, "http://"+addr+"/page")
	if body := must[[]byte](t)(io.ReadAll(resp.Body)); resp.StatusCode != http.StatusOK || string(body) != "/page is ada@example.com" {
		t.Errorf("%s %s", resp.Status, body)
	}
}
