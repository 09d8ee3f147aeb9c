package oidcapi_test

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

const (
	callback = "https://app.example.com/callback?tenant=1"
	verifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk" // from RFC 7636, appendix B
)

// relyingParty is a client application, like the one that the conformance suite simulates.
type relyingParty struct {
	t          testing.TB
	s          *activetest.Server
	id, secret string
	provider   string
	user       string // token of the signed-in user; empty if nobody is signed in
}

// register creates a client with the given name. If "more" is not empty, it is appended to the JSON body's members, so it must
// start with a comma.
func register(t testing.TB, s *activetest.Server, user, name, more string) *relyingParty {
	t.Helper()
	s.Must(s.Root, engine.Update, "identity/oidc/client/"+name, `{"key":"k","assignments":"allow_all","redirect_uris":["`+callback+`","http://127.0.0.1/cb","com.example.app:/cb"]`+more+`}`)
	got := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/oidc/client/"+name, ""))
	secret, _ := got["client_secret"].(string)
	return &relyingParty{t, s, got["client_id"].(string), secret, "default", user}
}

func startProvider(t testing.TB) *relyingParty {
	t.Helper()
	s, user, _ := start(t)
	s.Must(s.Root, engine.Update, "identity/oidc/scope/profile", `{"template":`+activetest.Quote(`{"name":{{identity.entity.name}},"nickname":{{identity.entity.metadata.nick}}}`)+`}`)
	s.Must(s.Root, engine.Update, "identity/oidc/provider/default", `{"scopes_supported":"profile"}`)
	return register(t, s, user, "app", "")
}

// authorize sends an authorization request. Each change has the form "name=value" to set a parameter, or "name=" to omit it.
func (p *relyingParty) authorize(changes ...string) (code string, response map[string]string, location url.Values) {
	p.t.Helper()
	in := map[string]string{"scope": "openid profile", "response_type": "code", "client_id": p.id, "redirect_uri": callback, "state": "a&b=c", "nonce": "n"}
	for _, c := range changes {
		name, value, _ := strings.Cut(c, "=")
		if in[name] = value; value == "" {
			delete(in, name)
		}
	}
	body, err := json.Marshal(in)
	if err != nil {
		p.t.Fatal(err)
	}
	response = rawResponse[map[string]string](p.t, p.s, p.user, engine.Update, "identity/oidc/provider/"+p.provider+"/authorize", string(body))
	if to := response["location"]; to != "" {
		u, err := url.Parse(to)
		if err != nil || !strings.HasPrefix(to, in["redirect_uri"]) {
			p.t.Fatalf("the browser goes to %s", to)
		}
		location = u.Query()
	}
	return response["code"], response, location
}

// send sends a request to the provider, and returns the raw response and its decoded body.
func (p *relyingParty) send(op engine.Operation, path, token string, header http.Header, in map[string]string) (*engine.Raw, map[string]any) {
	p.t.Helper()
	body, err := json.Marshal(in)
	if err != nil {
		p.t.Fatal(err)
	}
	resp, err := p.s.Serve(p.t.Context(), &gateway.Request{ID: "id", Operation: op, Path: "identity/oidc/provider/" + p.provider + "/" + path, Token: token, Body: body, Header: header, Remote: netip.MustParseAddrPort("10.0.0.1:1")})
	if err != nil {
		p.t.Fatal(err)
	}
	var out map[string]any
	if err := json.Unmarshal(resp.Raw.Body, &out); err != nil {
		p.t.Fatal(err)
	}
	return resp.Raw, out
}

// exchange redeems a code, and sends the client secret in the request body. Each change has the form "name=value", and sets a
// parameter.
func (p *relyingParty) exchange(code string, changes ...string) (status int, out map[string]any) {
	p.t.Helper()
	in := map[string]string{"grant_type": "authorization_code", "code": code, "redirect_uri": callback, "client_id": p.id, "client_secret": p.secret}
	for _, c := range changes {
		name, value, _ := strings.Cut(c, "=")
		in[name] = value
	}
	resp, out := p.send(engine.Update, "token", "", nil, in)
	return resp.Status, out
}

// claims verifies the ID token in "out" against the provider's published keys, and returns the claims.
func (p *relyingParty) claims(out map[string]any) map[string]any {
	p.t.Helper()
	text, _ := out["id_token"].(string)
	parsed, err := jwt.ParseSigned(text, []jose.SignatureAlgorithm{jose.ES256})
	if err != nil {
		p.t.Fatalf("%v: %v", out, err)
	}
	set := rawResponse[jose.JSONWebKeySet](p.t, p.s, "", engine.Read, "identity/oidc/provider/"+p.provider+"/.well-known/keys", "")
	claims := map[string]any{}
	if keys := set.Key(parsed.Headers[0].KeyID); len(keys) != 1 || parsed.Claims(keys[0].Key, &claims) != nil {
		p.t.Fatal("no published key verifies the token")
	}
	return claims
}

func halfHash(text any) string {
	sum := sha256.Sum256([]byte(text.(string)))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}

// TestBasicProvider checks the rules of the OpenID Foundation's "Basic OP" conformance profile
// (https://openid.net/certification/). The subtests have the names that the conformance suite uses.
func TestBasicProvider(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	issuer := "https://vault.example.com:8200/v1/identity/oidc/provider/default"
	t.Run("oidcc-server", func(t *testing.T) {
		code, response, location := p.authorize()
		if response["state"] != "a&b=c" || location.Get("state") != "a&b=c" || location.Get("code") != code || location.Get("tenant") != "1" || location.Get("iss") != issuer {
			t.Errorf("authorize: %v, %v", response, location)
		}
		status, out := p.exchange(code)
		if status != 200 || out["token_type"] != "Bearer" || out["expires_in"] != 86400.0 {
			t.Fatalf("token: %d %v", status, out)
		}
		claims := p.claims(out)
		age := float64(time.Now().Unix()) - claims["auth_time"].(float64)
		if claims["iss"] != issuer || claims["aud"] != p.id || claims["nonce"] != "n" || claims["at_hash"] != halfHash(out["access_token"]) || claims["c_hash"] != halfHash(code) ||
			claims["name"] == "" || claims["nickname"] != "" || age < -1 || age > 600 {
			t.Errorf("claims: %v", claims)
		}
		for _, op := range []engine.Operation{engine.Read, engine.Update} { // oidcc-userinfo-get, oidcc-userinfo-post-header
			if _, info := p.send(op, "userinfo", out["access_token"].(string), nil, nil); info["sub"] != claims["sub"] || info["name"] != claims["name"] || info["iss"] != nil {
				t.Errorf("userinfo: %v", info)
			}
		}
		if _, info := p.send(engine.Update, "userinfo", "", nil, map[string]string{"access_token": out["access_token"].(string)}); info["sub"] != claims["sub"] { // oidcc-userinfo-post-body
			t.Errorf("userinfo: %v", info)
		}
		p.s.Fails(engine.Denied, "invalid token", out["access_token"].(string), engine.Read, "auth/token/lookup-self", "") // an OIDC access token is not valid as a Strongroom token
	})
	t.Run("oidcc-codereuse", func(t *testing.T) {
		code, _, _ := p.authorize()
		_, first := p.exchange(code)
		if status, out := p.exchange(code); status != 400 || out["error"] != "invalid_grant" {
			t.Errorf("again: %d %v", status, out)
		}
		if resp, info := p.send(engine.Read, "userinfo", first["access_token"].(string), nil, nil); resp.Status != 401 || info["error"] != "invalid_token" || resp.Header.Get("WWW-Authenticate") == "" {
			t.Errorf("what was got for a code that two have: %d %v", resp.Status, info)
		}
	})
	t.Run("oidcc-ensure-request-without-nonce-succeeds-for-code-flow", func(t *testing.T) {
		code, _, _ := p.authorize("nonce=", "state=", "scope=openid")
		if _, out := p.exchange(code); p.claims(out)["nonce"] != nil || p.claims(out)["name"] != nil {
			t.Errorf("claims: %v", p.claims(out))
		}
	})
	t.Run("oidcc-ensure-request-with-unknown-parameter-succeeds", func(t *testing.T) { // also covers display, ui_locales, claims_locales, acr_values, login_hint, id_token_hint
		if code, response, _ := p.authorize("extra=foobar", "display=popup", "ui_locales=se", "claims_locales=se", "acr_values=1 2", "login_hint=a@b", "id_token_hint=x", "scope=email openid phone"); code == "" {
			t.Errorf("%v", response)
		}
	})
	t.Run("oidcc-server-client-secret-basic", func(t *testing.T) {
		code, _, _ := p.authorize()
		basic := func(secret string) http.Header {
			return http.Header{"Authorization": {"Basic " + base64.StdEncoding.EncodeToString([]byte(p.id+":"+secret))}}
		}
		in := map[string]string{"grant_type": "authorization_code", "code": code, "redirect_uri": callback}
		if resp, out := p.send(engine.Update, "token", "", basic("wrong"), in); resp.Status != 401 || out["error"] != "invalid_client" || !strings.HasPrefix(resp.Header.Get("WWW-Authenticate"), "Basic") {
			t.Errorf("with a wrong secret: %d %v", resp.Status, out)
		}
		if resp, out := p.send(engine.Update, "token", "", basic(p.secret), in); resp.Status != 200 {
			t.Errorf("%d %v", resp.Status, out)
		}
	})
	t.Run("oidcc-ensure-request-with-valid-pkce-succeeds", func(t *testing.T) {
		sum := sha256.Sum256([]byte(verifier))
		for method, challenge := range map[string]string{"S256": base64.RawURLEncoding.EncodeToString(sum[:]), "plain": verifier, "": verifier} {
			code, _, _ := p.authorize("code_challenge="+challenge, "code_challenge_method="+method)
			if status, out := p.exchange(code, "code_verifier="+verifier); status != 200 {
				t.Errorf("%s: %v", method, out)
			}
			code, _, _ = p.authorize("code_challenge="+challenge, "code_challenge_method="+method)
			if _, out := p.exchange(code, "code_verifier="+verifier+"x"); out["error"] != "invalid_grant" {
				t.Errorf("%s with another verifier: %v", method, out)
			}
			if _, out := p.exchange(code, "code_verifier="+verifier); out["error"] != "invalid_grant" {
				t.Errorf("%s: a code is good for a second guess: %v", method, out)
			}
		}
		code, _, _ := p.authorize()
		if _, out := p.exchange(code, "code_verifier="+verifier); out["error"] != "invalid_grant" { // RFC 9700, 2.1.1: no downgrade
			t.Errorf("a verifier without a challenge: %v", out)
		}
	})
}

// An error is sent to the client's redirect URI only if that URI is valid.
func TestRefusedRequests(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	wantNoRedirect := func(want string, changes ...string) {
		t.Helper()
		if code, response, location := p.authorize(changes...); code != "" || location != nil || response["error"] != want {
			t.Errorf("%q: %v", changes, response)
		}
	}
	wantNoRedirect("invalid_client", "client_id=other")
	wantNoRedirect("invalid_client", "client_id=")
	wantNoRedirect("invalid_client", "client_id=../client/app")
	for _, uri := range []string{"", "https://app.example.com/callback", callback + "&a=b", "https://evil.example.com/", "http://127.0.0.1/other", "http://127.0.0.1:1@evil.example.com/cb", "http://localhost/cb",
		"http://127.0.0.2/cb", "https://127.0.0.1/cb", "http://127.0.0.1:8080/cb#x"} {
		wantNoRedirect("invalid_request", "redirect_uri="+uri) // oidcc-ensure-registered-redirect-uri
	}
	for _, uri := range []string{"http://127.0.0.1:54321/cb", "http://127.0.0.1/cb", "com.example.app:/cb"} { // RFC 8252
		code, response, _ := p.authorize("redirect_uri=" + uri)
		if _, out := p.exchange(code, "redirect_uri="+uri); out["id_token"] == nil {
			t.Errorf("%s: %v, %v", uri, response, out)
		}
	}
	for want, changes := range map[string][]string{
		"invalid_request":           {"response_type="}, // oidcc-response-type-missing
		"unsupported_response_type": {"response_type=token"},
		"invalid_scope":             {"scope=profile"},
		"request_not_supported":     {"request=eyJ"}, // oidcc-unsigned-request-object-supported-correctly-or-rejected-as-unsupported
		"request_uri_not_supported": {"request_uri=https://x"},
	} {
		if _, response, location := p.authorize(changes...); response["error"] != want || location.Get("error") != want || location.Get("state") != "a&b=c" || location.Get("code") != "" {
			t.Errorf("%q: %v", changes, response)
		}
	}
	for _, changes := range [][]string{{"max_age=-1"}, {"max_age=x"}, {"response_mode=fragment"}, {"code_challenge=short"}, {"code_challenge_method=S256"}, {"code_challenge=" + verifier, "code_challenge_method=S512"}, {"state=" + strings.Repeat("x", 5000)}} {
		if _, response, location := p.authorize(changes...); response["error"] != "invalid_request" || location.Get("error") != "invalid_request" {
			t.Errorf("%.40q: %v", changes, response)
		}
	}

	code, _, _ := p.authorize()
	other := register(t, p.s, p.user, "other", "")
	for want, changes := range map[string][]string{
		"invalid_client":         {"client_secret=wrong"},
		"unsupported_grant_type": {"grant_type=password"},
		"invalid_request":        {"grant_type="},
		"invalid_grant":          {"client_id=" + other.id, "client_secret=" + other.secret}, // the code was not issued to this client
	} {
		if _, out := p.exchange(code, changes...); out["error"] != want {
			t.Errorf("%q: %v, want %s", changes, out, want)
		}
	}
	if status, out := p.exchange(code); status != 200 { // the failed attempts did not consume the code
		t.Errorf("%d %v", status, out)
	}
	code, _, _ = p.authorize()
	if _, out := p.exchange(code, "redirect_uri=http://127.0.0.1/cb"); out["error"] != "invalid_grant" {
		t.Errorf("with another redirect_uri: %v", out)
	}
}

// Public clients have no secret, and must use PKCE.
func TestPublicClient(t *testing.T) {
	t.Parallel()
	s, user, _ := start(t)
	p := register(t, s, user, "cli", `,"client_type":"public"`)
	if p.secret != "" {
		t.Error("a public client has a secret")
	}
	if _, response, _ := p.authorize(); response["error"] != "invalid_request" || !strings.Contains(response["error_description"], "PKCE") {
		t.Errorf("without PKCE: %v", response)
	}
	code, _, _ := p.authorize("code_challenge=" + verifier)
	if status, out := p.exchange(code, "code_verifier="+verifier); status != 200 {
		t.Errorf("%v", out)
	}
}

// Assignments are checked at every step of the flow.
func TestAssignments(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	entity := activetest.Data(t, p.s.Must(p.user, engine.Read, "auth/token/lookup-self", ""))["entity_id"].(string)
	write := func(path, body string) {
		t.Helper()
		p.s.Must(p.s.Root, engine.Update, "identity/"+path, body)
	}
	wantDenied := func(why string) {
		t.Helper()
		if _, response, location := p.authorize(); location.Get("error") != "access_denied" || !strings.Contains(response["error_description"], why) {
			t.Errorf("%v, want %q", response, why)
		}
	}
	write("oidc/assignment/staff", `{}`)
	write("oidc/client/app", `{"assignments":"staff"}`)
	wantDenied("not in any of the client's assignments")
	group := activetest.Data(t, p.s.Must(p.s.Root, engine.Update, "identity/group", `{"name":"g","member_entity_ids":"`+entity+`"}`))["id"].(string)
	write("oidc/assignment/staff", `{"group_ids":"`+group+`"}`)
	code, _, _ := p.authorize()
	late, _, _ := p.authorize()
	_, out := p.exchange(code)
	write("group/id/"+group, `{"member_entity_ids":[]}`)
	if resp, _ := p.send(engine.Read, "userinfo", out["access_token"].(string), nil, nil); resp.Status != 401 {
		t.Errorf("userinfo of who may not use the client any more: %d", resp.Status)
	}
	if _, out := p.exchange(late); out["error"] != "invalid_grant" {
		t.Errorf("a code of who may not use the client any more: %v", out)
	}
	write("oidc/assignment/staff", `{"entity_ids":"`+entity+`"}`)
	if code, response, _ := p.authorize(); code == "" {
		t.Errorf("%v", response)
	}
	p.s.Must(p.s.Root, engine.Update, "sys/policy/default", `{"policy":"path \"cubbyhole/*\" { capabilities = [\"read\"] }"}`)
	wantDenied("policies do not allow")
	p.user = p.s.Root
	wantDenied("no entity")
	p.user = ""
	if _, response, location := p.authorize(); response["error"] != "login_required" || location.Get("error") != "login_required" { // oidcc-prompt-none-not-logged-in
		t.Errorf("nobody is signed in: %v", response)
	}
	p.s.Fails(engine.Invalid, "used by these clients: app", p.s.Root, engine.Delete, "identity/oidc/assignment/staff", "")
}

// Codes and access tokens expire and are removed from storage. A user whose login is older than max_age must sign in again.
func TestTimesOfTheProvider(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startProvider(t)
		defer func() { p.s.Session.Close() }()
		p.s.Must(p.s.Root, engine.Update, "identity/oidc/client/app", `{"access_token_ttl":"10m"}`)
		late, _, _ := p.authorize()
		code, _, _ := p.authorize("max_age=10")
		_, out := p.exchange(code)
		time.Sleep(62 * time.Second)
		if _, out := p.exchange(late); out["error"] != "invalid_grant" {
			t.Errorf("a minute later: %v", out)
		}
		if _, response, _ := p.authorize("max_age=10"); response["error"] != "login_required" { // oidcc-max-age-1
			t.Errorf("max_age=10 after a minute: %v", response)
		}
		if code, response, _ := p.authorize("max_age=10000"); code == "" {
			t.Errorf("max_age=10000: %v", response)
		}
		p.s.Must(p.s.Root, engine.Update, "sys/policy/p", `{"policy":"path \"auth/token/create\" { capabilities = [\"update\"] }"}`)
		p.user = p.s.Must(p.user, engine.Update, "auth/token/create", `{}`).Auth.ClientToken
		if _, response, _ := p.authorize("max_age=10"); response["error"] != "login_required" {
			t.Errorf("a new token that was made with an old one: %v", response)
		}
		time.Sleep(9 * time.Minute)
		if resp, _ := p.send(engine.Read, "userinfo", out["access_token"].(string), nil, nil); resp.Status != 401 {
			t.Errorf("an access token after its time: %d", resp.Status)
		}
		synctest.Wait()
		if n := p.s.CountKeys("ns/root/oidc/code/") + p.s.CountKeys("ns/root/oidc/access/"); n != 0 {
			t.Errorf("%d codes and access tokens are left", n)
		}
	})
}

func TestBadInputOfTheProvider(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	for _, c := range []struct{ path, body, want string }{
		{"client/c", `{"redirect_uris":"javascript:alert(1)"}`, "javascript"},
		{"client/c", `{"redirect_uris":"JavaScript:alert(1)"}`, "javascript"},
		{"client/c", `{"redirect_uris":"data:text/html,x"}`, "data"},
		{"client/c", `{"redirect_uris":"/callback"}`, "absolute URI"},
		{"client/c", `{"redirect_uris":"https://a/#b"}`, "absolute URI"},
		{"client/c", `{"redirect_uris":"https:///b"}`, "absolute URI"},
		{"client/c", `{"client_type":"secret"}`, "confidential or public"},
		{"client/c", `{"assignments":"nobody"}`, `there is no assignment "nobody"`},
		{"client/c", `{"key":"none"}`, `there is no key "none"`},
		{"client/c", `{"key":"k","id_token_ttl":"25h"}`, "verification_ttl"},
		{"client/app", `{"client_type":"public"}`, "cannot be changed"},
		{"client/app", `{"key":"default"}`, "cannot be changed"},
		{"provider/p", `{"scopes_supported":"none"}`, `there is no scope "none"`},
		{"provider/p", `{"issuer":"ftp://a"}`, "must be a URL"},
		{"scope/openid", `{}`, "part of every provider"},
		{"scope/a b", `{}`, "the scope name must"},
		{"scope/s", `{"template":"[]"}`, "JSON object"},
		{"assignment/allow_all", `{}`, "cannot be changed"},
	} {
		p.s.Fails(engine.Invalid, c.want, p.s.Root, engine.Update, "identity/oidc/"+c.path, c.body)
	}
	p.s.Fails(engine.NotFound, "no provider", "", engine.Read, "identity/oidc/provider/none/.well-known/openid-configuration", "")
	p.s.Fails(engine.Invalid, "used by client app", p.s.Root, engine.Delete, "identity/oidc/key/k", "")
	p.s.Fails(engine.Invalid, "used by these providers: default", p.s.Root, engine.Delete, "identity/oidc/scope/profile", "")
	p.s.Must(p.s.Root, engine.Update, "identity/oidc/scope/twice", `{"template":"{\"name\":1}"}`)
	if resp := p.s.Must(p.s.Root, engine.Update, "identity/oidc/provider/p", `{"scopes_supported":["openid","profile","twice"],"issuer":"https://id.example.com"}`); len(resp.Warnings) != 1 {
		t.Errorf("two scopes with one claim: %v", resp.Warnings)
	}
	list := activetest.Data(t, p.s.Must(p.s.Root, engine.List, "identity/oidc/provider", ""))
	if fmt.Sprint(list["keys"]) != "[default p]" || list["key_info"].(map[string]any)["p"].(map[string]any)["issuer"] != "https://id.example.com/v1/identity/oidc/provider/p" {
		t.Errorf("providers: %v", list)
	}
	info := activetest.Data(t, p.s.Must(p.s.Root, engine.List, "identity/oidc/client", ""))["key_info"].(map[string]any)["app"].(map[string]any)
	if info["client_id"] != p.id || info["client_secret"] != nil {
		t.Errorf("a list of clients: %v", info)
	}
	p.s.Must(p.s.Root, engine.Update, "identity/oidc/provider/p", `{"allowed_client_ids":[]}`)
	if d := rawResponse[map[string]any](t, p.s, "", engine.Read, "identity/oidc/provider/p/.well-known/openid-configuration", ""); d["authorization_endpoint"] != "https://id.example.com/ui/vault/identity/oidc/provider/p/authorize" || !slices.Contains(d["scopes_supported"].([]any), any("profile")) {
		t.Errorf("discovery: %v", d)
	}
	p.s.Must(p.s.Root, engine.Delete, "identity/oidc/client/app", "")
	if _, response, _ := p.authorize(); response["error"] != "invalid_client" {
		t.Errorf("after the client was deleted: %v", response)
	}
}
