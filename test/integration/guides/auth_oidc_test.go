//go:build clients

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

// setUpOIDCLogin provides an identity provider, and a browser whose user is logged in.
func setUpOIDCLogin(t *testing.T, s *session, mux *http.ServeMux) {
	provider := oidctest.Start(t)
	provider.URL = "https://login.example.com/realms/main"
	mux.Handle("login.example.com/", http.StripPrefix("/realms/main", provider.Config.Handler))
	s.fill("<CLIENT_SECRET>", oidctest.Secret)
	check(t, os.WriteFile("/usr/local/bin/xdg-open", []byte("#!/bin/sh\ncurl -sL \"$1\" >/dev/null 2>&1 &\n"), 0o755))
}

// signClaims returns a signed token with the claims, an issuer and an expiry.
type signClaims func(claims map[string]any) string

// authMockIssuer adds a mock of a JWT issuer to mux. The issuer is a URL without its scheme.
func authMockIssuer(t *testing.T, mux *http.ServeMux, issuer string) signClaims {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	check(t, err)
	for path, document := range map[string]any{
		"/.well-known/openid-configuration": map[string]any{"issuer": "https://" + issuer, "jwks_uri": "https://" + issuer + "/keys"},
		"/keys":                             jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: &key.PublicKey, KeyID: "1", Use: "sig"}}},
	} {
		mux.HandleFunc(issuer+path, func(w http.ResponseWriter, _ *http.Request) { json.NewEncoder(w).Encode(document) })
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: jose.JSONWebKey{Key: key, KeyID: "1"}}, nil)
	check(t, err)
	return func(claims map[string]any) string {
		token, err := jwt.Signed(signer).Claims(claims).Claims(map[string]any{
			"iss": "https://" + issuer, "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix(),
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
