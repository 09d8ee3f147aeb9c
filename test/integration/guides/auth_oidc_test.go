//go:build integration

package guides_test

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/strongroom/strongroom/test/helpers/oidctest"
)

// setUpJWTLogin provides the issuer of a CI job's token.
func setUpJWTLogin(t *testing.T, s *session) {
	mux := http.NewServeMux()
	jobToken := authMockActionsIssuer(t, mux)
	s.fill("<JWT>", jobToken("example/shop"))
	s.before["Kubernetes"] = func() {
		output := s.run(t, "! vault write auth/jwt/login role=deploy jwt="+jobToken("example/other"))
		if !strings.Contains(output, "repository") {
			t.Fatalf("the login of another repository did not fail because of its claim:\n%s", output)
		}
	}
	authServeHTTPS(t, s, mux)
}

// setUpOIDCLogin provides an identity provider, and a browser whose user is logged in.
func setUpOIDCLogin(t *testing.T, s *session, mux *http.ServeMux) {
	provider := oidctest.Start(t)
	provider.URL = "https://login.example.com/realms/main"
	mux.Handle("login.example.com/", http.StripPrefix("/realms/main", provider.Config.Handler))
	s.fill("<CLIENT_SECRET>", oidctest.Secret)
	check(t, os.WriteFile("/usr/local/bin/xdg-open", []byte("#!/bin/sh\ncurl -sL \"$1\" >/dev/null 2>&1 &\n"), 0o755))
}

// authMockActionsIssuer adds a mock of the GitHub Actions issuer to mux. It returns a function that signs a job's token.
func authMockActionsIssuer(t *testing.T, mux *http.ServeMux) (jobToken func(repository string) string) {
	const host = "token.actions.githubusercontent.com"
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	check(t, err)
	for path, document := range map[string]any{
		"/.well-known/openid-configuration": map[string]any{"issuer": "https://" + host, "jwks_uri": "https://" + host + "/keys"},
		"/keys":                             jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: &key.PublicKey, KeyID: "1", Use: "sig"}}},
	} {
		mux.HandleFunc(host+path, func(w http.ResponseWriter, _ *http.Request) { json.NewEncoder(w).Encode(document) })
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: jose.JSONWebKey{Key: key, KeyID: "1"}}, nil)
	check(t, err)
	return func(repository string) string {
		token, err := jwt.Signed(signer).Claims(map[string]any{
			"iss": "https://" + host, "aud": "https://vault.example.com", "sub": "repo:" + repository + ":ref:refs/heads/main",
			"repository": repository, "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix(),
		}).Serialize()
		check(t, err)
		return token
	}
}

// authGrafanaSignIn signs ada in to the page's client, and prints the claims that the client receives.
const authGrafanaSignIn = `PROVIDER=$VAULT_ADDR/v1/identity/oidc/provider/default
ID=$(vault read -field=client_id identity/oidc/client/grafana) SECRET=$(vault read -field=client_secret identity/oidc/client/grafana)
REDIRECT=redirect_uri=https://grafana.example.com/login/generic_oauth
CODE=$(curl -fsS -H "X-Vault-Token: $ADA_TOKEN" "$PROVIDER/authorize?client_id=$ID&$REDIRECT&response_type=code&scope=openid+profile" | jq -r .code)
ACCESS=$(curl -fsS -u "$ID:$SECRET" -d "grant_type=authorization_code&code=$CODE&$REDIRECT" $PROVIDER/token | jq -r .access_token)
curl -fsS -H "Authorization: Bearer $ACCESS" $PROVIDER/userinfo`

// setUpOIDCProvider creates the group staff, and checks afterwards that its member can sign in to the application.
func setUpOIDCProvider(t *testing.T, s *session) {
	s.run(t, "vault write identity/group name=staff member_entity_ids="+authCreateAda(t, s))
	authCheckAfterPage(t, s, authGrafanaSignIn, func(claims string) {
		if !strings.Contains(claims, `"groups":["staff"]`) {
			t.Errorf("the claims lack the user's group: %s", claims)
		}
	})
	basicExpectAtEnd(t, s, `vault write auth/userpass/users/ci password=example token_policies=ci-identity
VAULT_TOKEN=$(vault write -field=token auth/userpass/login/ci password=example) vault read identity/oidc/token/ci`, "client_id ci\ntoken eyJ…\nttl 10m")
}
