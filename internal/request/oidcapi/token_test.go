package oidcapi_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

// start starts a server with the OIDC key "k" and the user ada, who may request identity tokens for all roles.
func start(t testing.TB) (s *activetest.Server, ada, entity string) {
	t.Helper()
	s, _ = activetest.StartMethods(t)
	s.Must(s.Root, engine.Update, "sys/policy/p", `{"policy":"path \"identity/oidc/token/*\" { capabilities = [\"read\"] }"}`)
	s.Must(s.Root, engine.Update, "identity/oidc/key/k", `{"algorithm":"ES256","allowed_client_ids":"*"}`)
	login := s.Must("", engine.Update, "auth/userpass/login/ada", `{"password":"right"}`)
	return s, login.Auth.ClientToken, login.Auth.EntityID
}

// rawResponse sends a request and decodes a response that has no envelope.
func rawResponse[T any](t testing.TB, s *activetest.Server, token string, op engine.Operation, path, body string) T {
	t.Helper()
	var v T
	if err := json.Unmarshal(s.Must(token, op, path, body).Raw.Body, &v); err != nil {
		t.Fatal(err)
	}
	return v
}

// issueToken requests a token for role, verifies it against the published keys, and returns it with its claims.
func issueToken(t testing.TB, s *activetest.Server, callerToken, role string) (string, map[string]any) {
	t.Helper()
	got := activetest.Data(t, s.Must(callerToken, engine.Read, "identity/oidc/token/"+role, ""))["token"].(string)
	parsed, err := jwt.ParseSigned(got, []jose.SignatureAlgorithm{jose.ES256, jose.RS256, jose.EdDSA})
	if err != nil {
		t.Fatal(err)
	}
	set := rawResponse[jose.JSONWebKeySet](t, s, "", engine.Read, "identity/oidc/.well-known/keys", "")
	keys := set.Key(parsed.Headers[0].KeyID)
	claims := map[string]any{}
	if len(keys) != 1 || parsed.Claims(keys[0].Key, &claims) != nil {
		t.Fatalf("%d published keys, none of which verifies the token", len(keys))
	}
	return got, claims
}

type activity struct {
	Active bool
	Error  string
}

func introspect(t testing.TB, s *activetest.Server, token, more string) activity {
	t.Helper()
	return rawResponse[activity](t, s, s.Root, engine.Update, "identity/oidc/introspect", `{"token":"`+token+`"`+more+`}`)
}

func TestIdentityTokens(t *testing.T) {
	t.Parallel()
	s, ada, entity := start(t)
	s.Must(s.Root, engine.Update, "identity/entity/id/"+entity, `{"name":"Ada","metadata":{"team":"core"}}`)
	s.Must(s.Root, engine.Update, "identity/oidc/role/app", `{"key":"k","ttl":"1h","client_id":"app","template":`+activetest.Quote(`{"user":{{identity.entity.name}},"team":{{identity.entity.metadata.team}}}`)+`}`)
	text, claims := issueToken(t, s, ada, "app")
	want := map[string]any{"iss": "https://vault.example.com:8200/v1/identity/oidc", "sub": entity, "aud": "app", "user": "Ada", "team": "core", "namespace": "root"}
	for name, v := range want {
		if claims[name] != v {
			t.Errorf("%s is %v, want %v", name, claims[name], v)
		}
	}
	if claims["exp"].(float64)-claims["iat"].(float64) != 3600 || len(claims) != len(want)+2 {
		t.Errorf("claims: %v", claims)
	}
	if got := introspect(t, s, text, `,"client_id":"app"`); !got.Active || got.Error != "" {
		t.Errorf("introspection: %+v", got)
	}
	for more, why := range map[string]string{`,"client_id":"other"`: "audience", ``: ""} {
		if got := introspect(t, s, text, more); got.Active != (why == "") || !strings.Contains(got.Error, why) {
			t.Errorf("introspection with %q: %+v", more, got)
		}
	}
	if got := introspect(t, s, text[:len(text)-8]+"AAAAAAAA", ""); got.Active || !strings.Contains(got.Error, "no key") {
		t.Errorf("a forged token: %+v", got)
	}
	s.Must(s.Root, engine.Update, "identity/entity/id/"+entity, `{"disabled":true}`)
	if got := introspect(t, s, text, ""); got.Active || !strings.Contains(got.Error, "disabled") {
		t.Errorf("of a disabled entity: %+v", got)
	}
	s.Must(s.Root, engine.Update, "identity/entity/id/"+entity, `{"disabled":false}`)

	// Set the issuer to the URL of a load balancer.
	s.Must(s.Root, engine.Update, "identity/oidc/config", `{"issuer":"https://lb.example.com/"}`)
	if _, claims := issueToken(t, s, ada, "app"); claims["iss"] != "https://lb.example.com/v1/identity/oidc" {
		t.Errorf("issuer: %v", claims["iss"])
	}
	d := rawResponse[map[string]any](t, s, "", engine.Read, "identity/oidc/.well-known/openid-configuration", "")
	if d["issuer"] != "https://lb.example.com/v1/identity/oidc" || d["jwks_uri"] != "https://lb.example.com/v1/identity/oidc/.well-known/keys" {
		t.Errorf("discovery: %v", d)
	}
	if got := introspect(t, s, text, ""); got.Active || !strings.Contains(got.Error, "issuer") {
		t.Errorf("of the former issuer: %+v", got)
	}
}

// Tokens stay valid after their key is rotated, unless the rotation sets verification_ttl=0.
func TestRotate(t *testing.T) {
	t.Parallel()
	s, ada, _ := start(t)
	s.Must(s.Root, engine.Update, "identity/oidc/role/app", `{"key":"k"}`)
	old, _ := issueToken(t, s, ada, "app")
	s.Must(s.Root, engine.Update, "identity/oidc/key/k/rotate", "{}")
	now, _ := issueToken(t, s, ada, "app")
	if !introspect(t, s, old, "").Active || !introspect(t, s, now, "").Active {
		t.Error("a rotation ends tokens")
	}
	s.Must(s.Root, engine.Update, "identity/oidc/key/k/rotate", `{"verification_ttl":0}`)
	if !introspect(t, s, old, "").Active || introspect(t, s, now, "").Active {
		t.Error("verification_ttl=0 does not end what the key signed, or more than that")
	}
	s.Must(s.Root, engine.Update, "identity/oidc/key/k", `{"algorithm":"EdDSA"}`)
	if other, _ := issueToken(t, s, ada, "app"); !introspect(t, s, other, "").Active || !introspect(t, s, old, "").Active {
		t.Error("another algorithm ends tokens")
	}
	for range 100 {
		if _, err := s.Do(s.Root, engine.Update, "identity/oidc/key/k/rotate", "{}"); err != nil {
			if !strings.Contains(err.Error(), "retired key pairs") {
				t.Error(err)
			}
			return
		}
	}
	t.Error("a key has more than a hundred former pairs")
}

// The active node rotates keys automatically, and removes expired public keys.
func TestKeysRotateByThemselves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := activetest.Start(t)
		defer func() { s.Session.Close() }()
		s.Must(s.Root, engine.Update, "identity/oidc/key/k", `{"algorithm":"ES256","rotation_period":"1h","verification_ttl":"90m"}`)
		ids := func() (ids []string) {
			for _, k := range rawResponse[jose.JSONWebKeySet](t, s, "", engine.Read, "identity/oidc/.well-known/keys", "").Keys {
				ids = append(ids, k.KeyID)
			}
			return ids
		}
		last := ids()
		for hour := 1; hour <= 4; hour++ {
			time.Sleep(time.Hour + 5*time.Second)
			synctest.Wait()
			now := ids() // key IDs in order: the current key pair, the next key pair, then the retired ones
			if now[0] != last[1] || slices.Contains(last, now[1]) || now[len(now)-1] != last[0] || len(now) != min(2+hour, 4) {
				t.Fatalf("after %d hours there are %v, before %v", hour, now, last)
			}
			last = now
		}
		s.Must(s.Root, engine.Delete, "identity/oidc/key/k", "")
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		if n := s.CountKeys("ns/root/oidc/") + s.CountKeys("lease/due/work"); n != 0 {
			t.Errorf("%d keys are left of a deleted key", n)
		}
	})
}

func TestBadInputOfTokens(t *testing.T) {
	t.Parallel()
	s, ada, _ := start(t)
	for _, c := range []struct{ path, body, want string }{
		{"key/k2", `{"algorithm":"HS256"}`, "unknown signing algorithm"},
		{"key/k2", `{"algorithm":"none"}`, "unknown signing algorithm"},
		{"key/k2", `{"rotation_period":"30s"}`, "at least one minute"},
		{"key/k2", `{"rotation_period":"1h","verification_ttl":"11h"}`, "10 times"},
		{"key/-a", `{}`, "the key name must"},
		{"key/none/rotate", `{}`, `there is no key "none"`},
		{"role/r", `{}`, "key parameter is required"},
		{"role/r", `{"key":"none"}`, `there is no key "none"`},
		{"role/r", `{"key":"k","ttl":"25h"}`, "verification_ttl"},
		{"role/r", `{"key":"k","template":"{"}`, "JSON object"},
		{"config", `{"issuer":"vault.example.com"}`, "must be a URL"},
		{"config", `{"issuer":"https://vault.example.com?a=b"}`, "must be a URL"},
		{"introspect", `{}`, "token parameter is required"},
	} {
		s.Fails(engine.Invalid, c.want, s.Root, engine.Update, "identity/oidc/"+c.path, c.body)
	}
	s.Must(s.Root, engine.Update, "identity/oidc/role/r", `{"key":"k"}`)
	s.Fails(engine.Invalid, "used by role r", s.Root, engine.Delete, "identity/oidc/key/k", "")
	s.Fails(engine.Invalid, "the ttl of role r", s.Root, engine.Update, "identity/oidc/key/k", `{"verification_ttl":"1h"}`)
	s.Fails(engine.Invalid, "no entity", s.Root, engine.Read, "identity/oidc/token/r", "")
	s.Fails(engine.Invalid, `there is no role "none"`, ada, engine.Read, "identity/oidc/token/none", "")
	s.Must(s.Root, engine.Update, "identity/oidc/key/k", `{"allowed_client_ids":"other"}`)
	s.Fails(engine.Invalid, "allowed_client_ids", ada, engine.Read, "identity/oidc/token/r", "")
	s.Must(s.Root, engine.Delete, "identity/oidc/role/r", "")
	s.Must(s.Root, engine.Delete, "identity/oidc/key/k", "")
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "identity/oidc/key/k", "")
	s.Fails(engine.Invalid, "cannot be deleted", s.Root, engine.Delete, "identity/oidc/key/default", "")
	if got := activetest.Data(t, s.Must(s.Root, engine.List, "identity/oidc/key", ""))["keys"]; fmt.Sprint(got) != "[default]" {
		t.Errorf("keys: %v", got)
	}
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/oidc/key/default", "")); got["algorithm"] != "RS256" || got["rotation_period"] != 86400.0 || fmt.Sprint(got["allowed_client_ids"]) != "[*]" {
		t.Errorf("the default key: %v", got)
	}
}
