//go:build clients

package clients

import (
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/hashicorp/vault/api"
	"golang.org/x/oauth2"
)

// permitted is what the page of the web UI does for a person with that token: it asks for a code. It returns where it sends the browser then.
func permitted(t *testing.T, addr, token, page string) string {
	t.Helper()
	query := must[*url.URL](t)(url.Parse(page)).RawQuery
	_, body := ask(t, http.MethodGet, addr+"/v1/identity/oidc/provider/default/authorize?"+query, "X-Vault-Token", token)
	var answer struct{ Location string }
	if err := json.Unmarshal([]byte(body), &answer); err != nil || answer.Location == "" {
		t.Fatalf("authorize: %s", body)
	}
	return answer.Location
}

// Applications sign people in with the library that most Go programs use, which knows nothing of this server but its issuer.
func TestOIDCProvider(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	root := must[*api.Client](t)(api.NewClient(&api.Config{Address: s.addr}))
	root.SetToken("root")
	write := func(path string, data map[string]any) *api.Secret {
		t.Helper()
		return must[*api.Secret](t)(root.Logical().WriteWithContext(t.Context(), path, data))
	}
	if err := root.Sys().EnableAuthWithOptionsWithContext(t.Context(), "userpass", &api.EnableAuthOptions{Type: "userpass"}); err != nil {
		t.Fatal(err)
	}
	write("auth/userpass/users/ada", map[string]any{"password": "right"})
	login := write("auth/userpass/login/ada", map[string]any{"password": "right"}).Auth
	write("identity/entity/id/"+login.EntityID, map[string]any{"name": "Ada", "metadata": map[string]any{"email": "ada@example.com"}})
	write("identity/oidc/scope/email", map[string]any{"template": `{"email":{{identity.entity.metadata.email}},"email_verified":true}`})
	write("identity/oidc/provider/default", map[string]any{"scopes_supported": "email"})
	provider := must[*oidc.Provider](t)(oidc.NewProvider(t.Context(), s.addr+"/v1/identity/oidc/provider/default"))

	for _, kind := range []string{"confidential", "public"} {
		const callback = "http://127.0.0.1:9/callback"
		write("identity/oidc/client/"+kind, map[string]any{"redirect_uris": callback, "assignments": "allow_all", "client_type": kind})
		client := must[*api.Secret](t)(root.Logical().ReadWithContext(t.Context(), "identity/oidc/client/"+kind)).Data
		secret, _ := client["client_secret"].(string)
		config := oauth2.Config{ClientID: client["client_id"].(string), ClientSecret: secret, Endpoint: provider.Endpoint(), RedirectURL: callback, Scopes: []string{oidc.ScopeOpenID, "email"}}
		verifier := oauth2.GenerateVerifier()
		page := config.AuthCodeURL("state", oidc.Nonce("nonce"), oauth2.S256ChallengeOption(verifier))
		back := must[*url.URL](t)(url.Parse(permitted(t, s.addr, login.ClientToken, page))).Query()
		if back.Get("state") != "state" {
			t.Errorf("%s: the browser comes back with %v", kind, back)
		}
		got, err := config.Exchange(t.Context(), back.Get("code"), oauth2.VerifierOption(verifier))
		if err != nil {
			t.Fatalf("%s: %v", kind, err)
		}
		text, _ := got.Extra("id_token").(string)
		id, err := provider.Verifier(&oidc.Config{ClientID: config.ClientID}).Verify(t.Context(), text)
		if err != nil {
			t.Fatalf("%s: %v", kind, err)
		}
		if id.Subject != login.EntityID || id.Nonce != "nonce" || id.VerifyAccessToken(got.AccessToken) != nil {
			t.Errorf("%s: ID token %+v", kind, id)
		}
		info, err := provider.UserInfo(t.Context(), oauth2.StaticTokenSource(got))
		if err != nil || info.Subject != login.EntityID || info.Email != "ada@example.com" || !info.EmailVerified {
			t.Errorf("%s: userinfo %+v, %v", kind, info, err)
		}
		if _, err := config.Exchange(t.Context(), back.Get("code"), oauth2.VerifierOption(verifier)); err == nil || !strings.Contains(err.Error(), "invalid_grant") {
			t.Errorf("%s: the same code again: %v", kind, err)
		}
	}
}

// An application may have the browser send its request as a form.
func TestAuthorizationRequestAsForm(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	stays := &http.Client{
		Transport:     http.DefaultClient.Transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	resp := must[*http.Response](t)(stays.PostForm(s.addr+"/ui/vault/identity/oidc/provider/default/authorize?a=b", url.Values{"state": {`"><script>&c=d`}}))
	defer resp.Body.Close()
	body := must[[]byte](t)(io.ReadAll(resp.Body))
	want := "/ui/vault/identity/oidc/provider/default/authorize?a=b&state=%22%3E%3Cscript%3E%26c%3Dd"
	if resp.StatusCode != http.StatusSeeOther || resp.Header.Get("Location") != want || len(body) > 0 {
		t.Errorf("%s to %s: %s", resp.Status, resp.Header.Get("Location"), body)
	}
}
