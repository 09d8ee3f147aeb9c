package jwt

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/strongroom/strongroom/internal/engine"
)

// Keys count until the provider gives new ones; a key of an unknown kind, or another issuer that is down, keeps nobody out.
func TestProvidersThatFail(t *testing.T) {
	one, two := newSigner(t, "one"), newSigner(t, "two")
	serve := func(s signer) *httptest.Server {
		return httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			key, err := json.Marshal(jose.JSONWebKey{Key: &s.key.PublicKey, KeyID: s.id, Use: "sig"})
			if err != nil {
				t.Error(err)
			}
			_, _ = w.Write([]byte(`{"keys":[{"kty":"AKP","alg":"ML-DSA-44","pub":"AAAA","kid":"new"},{"kty":"EC","crv":"secp256k1","x":"AA","y":"AA"},` + string(key) + `]}`))
		}))
	}
	first, second := serve(one), serve(two)
	defer second.Close()
	f := mount(t)
	pair := func(s *httptest.Server) object {
		return object{"jwks_url": s.URL, "jwks_ca_pem": authorityOf(s)}
	}
	f.must(engine.Update, "config", object{"jwks_pairs": []object{pair(first), pair(second)}})
	f.must(engine.Create, "role/r", object{"role_type": "jwt", "user_claim": "sub", "bound_subject": "ada"})
	enter := func(s signer) error {
		_, err := f.login("r", s.sign(t, object{"sub": "ada", "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}))
		return err
	}
	if err := enter(one); err != nil {
		t.Error(err)
	}
	first.Close()
	m := f.Engine.(*Method)
	m.remote.mu.Lock()
	for key, k := range m.remote.kept { // two hours pass
		k.at = k.at.Add(-2 * time.Hour)
		m.remote.kept[key] = k
	}
	m.remote.mu.Unlock()
	for _, s := range []signer{one, two} {
		if err := enter(s); err != nil {
			t.Errorf("while an issuer is down, %s: %v", s.id, err)
		}
	}
	m.remote.mu.Lock()
	clear(m.remote.kept)
	m.remote.mu.Unlock()
	if err := enter(two); err != nil {
		t.Errorf("an issuer that was never reached keeps out another's user: %v", err)
	}
}

// A login succeeds with the ID token alone if the provider's user information fails. The client's secret is sent in the way that the provider supports.
func TestProvidersWithOtherWays(t *testing.T) {
	f, p := mountOIDC(t)
	p.claims = object{"auth_time": time.Now().Unix()}
	p.mu.Lock()
	p.info, p.auth = nil, []string{"client_secret_post"}
	p.mu.Unlock()
	m := f.Engine.(*Method)
	m.remote.mu.Lock()
	clear(m.remote.kept)
	m.remote.mu.Unlock()
	state, code, _ := p.authorize(t, f.begin("mine"))
	if g, err := f.callback(state, code, "mine"); err != nil || g.Alias != "ada" {
		t.Errorf("%+v, %v", g, err)
	}
	f.must(engine.Create, "role/dev", object{"groups_claim": "groups"})
	p.mu.Lock()
	p.claims["_claim_names"] = object{"groups": "src1"}
	p.mu.Unlock()
	state, code, _ = p.authorize(t, f.begin("mine"))
	if _, err := f.callback(state, code, "mine"); err == nil || !strings.Contains(err.Error(), "200 for Microsoft Entra") {
		t.Errorf("a user in too many groups: %v", err)
	}
}

// With form_post the browser brings the answer in a form, and with it the token itself, if it is asked for.
func TestFormPost(t *testing.T) {
	f, p := mountOIDC(t)
	f.must(engine.Update, "config", object{"oidc_discovery_url": p.URL, "oidc_discovery_ca_pem": p.ca, "oidc_client_id": "client id", "oidc_client_secret": "client secret",
		"default_role": "dev", "jwt_supported_algs": "ES256", "oidc_response_mode": "form_post", "oidc_response_types": "id_token"})
	if got := f.must(engine.Read, "config", nil); got["oidc_response_mode"] != "form_post" {
		t.Errorf("reads %v", got)
	}
	state, _, q := p.authorize(t, f.begin("mine"))
	if q.Get("response_mode") != "form_post" || q.Get("response_type") != "id_token" {
		t.Errorf("asked for %v", q)
	}
	token := p.keys[0].sign(t, object{"iss": p.URL, "aud": "client id", "sub": "ada", "exp": time.Now().Add(time.Minute).Unix(), "nonce": q.Get("nonce"), "auth_time": time.Now().Unix()})
	resp, err := f.Do(engine.Update, "oidc/callback", object{"state": state, "id_token": token, "client_nonce": "mine"})
	if err != nil || resp.Grant == nil || resp.Grant.Alias != "ada" {
		t.Errorf("%+v, %v", resp, err)
	}
}
