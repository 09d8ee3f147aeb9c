package pki

import (
	"bytes"
	"crypto"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	client "golang.org/x/crypto/acme"
)

// fixedNonce is a nonce source that always returns the same nonce.
type fixedNonce string

func (n fixedNonce) Nonce() (string, error) { return string(n), nil }

// signJWS returns a JWS in the format that ACME clients send.
func signJWS(t *testing.T, k crypto.Signer, alg jose.SignatureAlgorithm, url, kid, nonce, payload string) string {
	t.Helper()
	o := &jose.SignerOptions{NonceSource: fixedNonce(nonce), EmbedJWK: kid == ""}
	o = o.WithHeader("url", url)
	var key any = jose.JSONWebKey{Key: k, KeyID: kid}
	if alg == jose.HS256 {
		key, o.EmbedJWK = []byte("a key that is shared by nobody at all"), false
	}
	s, err := jose.NewSigner(jose.SigningKey{Algorithm: alg, Key: key}, o)
	if err != nil {
		t.Fatal(err)
	}
	return must1(s.Sign([]byte(payload))).FullSerialize()
}

// A request is accepted only once, only for the URL that it was signed for, and only with an asymmetric algorithm.
func TestACMERefusesForgedRequests(t *testing.T) {
	t.Parallel()
	m := withRoot(t)
	at := serveACME(t, m, newSite(t))
	nonce := func() string {
		resp := must1(http.Head(at + "/acme/new-nonce"))
		resp.Body.Close()
		return resp.Header.Get("Replay-Nonce")
	}
	send := func(path, contentType, body string) (got problem, next, location string) {
		t.Helper()
		resp := must1(http.Post(at+path, contentType, strings.NewReader(body)))
		defer resp.Body.Close()
		text := must1(io.ReadAll(resp.Body))
		if resp.StatusCode >= 400 && resp.Header.Get("Content-Type") != "application/problem+json" {
			t.Errorf("%s: %s, %s", path, resp.Status, text)
		}
		_ = json.Unmarshal(text, &got) // ignore the error: only problem responses need to be decoded
		return got, resp.Header.Get("Replay-Nonce"), resp.Header.Get("Location")
	}
	const josejson, here = "application/jose+json", "/acme/new-account"
	k, used := newKey(), nonce()
	good := signJWS(t, k, jose.ES256, at+here, "", used, "{}")
	_, _, kid := send(here, josejson, good)
	if !strings.HasPrefix(kid, at+"/acme/account/") {
		t.Fatalf("the account is at %q", kid)
	}
	order := at + "/acme/new-order"
	for what, tc := range map[string]struct{ path, kind, body, want string }{
		"again":                 {here, josejson, good, badNonce},
		"a made-up nonce":       {here, josejson, signJWS(t, k, jose.ES256, at+here, "", "AAAA", "{}"), badNonce},
		"another URL":           {here, josejson, signJWS(t, k, jose.ES256, order, "", nonce(), "{}"), unauthorized},
		"another host":          {here, josejson, signJWS(t, k, jose.ES256, "https://example.com/v1/pki"+here, "", nonce(), "{}"), unauthorized},
		"a shared key":          {here, josejson, signJWS(t, k, jose.HS256, at+here, "", nonce(), "{}"), badAlgorithm},
		"an order with a jwk":   {"/acme/new-order", josejson, signJWS(t, k, jose.ES256, order, "", nonce(), "{}"), malformed},
		"an account with a kid": {here, josejson, signJWS(t, k, jose.ES256, at+here, kid, nonce(), "{}"), malformed},
		"another's account":     {"/acme/new-order", josejson, signJWS(t, newKey(), jose.ES256, order, kid, nonce(), "{}"), malformed},
		"no account":            {"/acme/new-order", josejson, signJWS(t, k, jose.ES256, order, kid[:len(kid)-1]+"x", nonce(), "{}"), accountMissing},
		"no names":              {"/acme/new-order", josejson, signJWS(t, k, jose.ES256, order, kid, nonce(), "{}"), malformed},
		"a payload of a list":   {"/acme/new-order", josejson, signJWS(t, k, jose.ES256, order, kid, nonce(), "[]"), malformed},
		"a name with a slash":   {"/acme/new-order", josejson, signJWS(t, k, jose.ES256, order, kid, nonce(), `{"identifiers":[{"type":"dns","value":"a.test/x"}]}`), rejectedIdentifier},
		"a name of a kind":      {"/acme/new-order", josejson, signJWS(t, k, jose.ES256, order, kid, nonce(), `{"identifiers":[{"type":"email","value":"a@a.test"}]}`), unsupportedIdent},
		"an ID like a route":    {"/acme/order/new-account", josejson, signJWS(t, k, jose.ES256, at+"/acme/order/new-account", "", nonce(), ""), malformed},
		"a kid like a route":    {"/acme/account/revoke-cert", josejson, signJWS(t, k, jose.ES256, at+"/acme/account/revoke-cert", "", nonce(), ""), malformed},
		"JSON":                  {here, "application/json", good, malformed},
		"no JWS":                {here, josejson, "{}", badAlgorithm},
	} {
		got, next, _ := send(tc.path, tc.kind, tc.body)
		if got.Type != "urn:ietf:params:acme:error:"+tc.want || got.Detail == "" || next == "" {
			t.Errorf("%s: %+v, the next nonce is %q", what, got, next)
		}
	}
	var parts map[string]string
	if err := json.Unmarshal([]byte(signJWS(t, k, jose.ES256, order, kid, nonce(), `{"identifiers":[{"type":"dns","value":"a.test"}]}`)), &parts); err != nil {
		t.Fatal(err)
	}
	parts["payload"] = base64.RawURLEncoding.EncodeToString([]byte(`{"identifiers":[{"type":"dns","value":"b.test"}]}`))
	if got, _, _ := send("/acme/new-order", josejson, string(must1(json.Marshal(parts)))); got.Detail != "the request's signature is invalid" {
		t.Errorf("a changed payload: %+v", got)
	}
}

// If the setup is incomplete, the errors and warnings explain what to do.
func TestACMESaysWhatItLacks(t *testing.T) {
	t.Parallel()
	m := withRoot(t)
	if _, err := call(m, "GET acme/directory", ""); err == nil || !strings.Contains(err.Error(), "enabled=true at config/acme") {
		t.Errorf("while it is off: %v", err)
	}
	wantMissing := func(want string) {
		t.Helper()
		resp := must1(call(m, "GET acme/directory", ""))
		shown := must1(call(m, "GET config/acme", ""))
		if !strings.Contains(string(resp.Raw.Body), want) || len(shown.Warnings) != 1 || !strings.Contains(shown.Warnings[0], want) {
			t.Errorf("%s, %v; want %q", resp.Raw.Body, shown.Warnings, want)
		}
	}
	must(t, m, "PUT config/acme", with("enabled", true, permittedRanges, "127.0.0.1"))
	wantMissing("config/cluster")
	must(t, m, "PUT config/cluster", with("path", "https://a.test/v1/pki"))
	wantMissing("vault secrets tune -allowed-response-headers=Replay-Nonce")
	m.Mount.ResponseHeaders = []string{"Replay-Nonce", "Link", "Location"}
	must(t, m, "PUT roles/web", with("allow_any_name", true, "no_store", true))
	for path, want := range map[string]string{"acme": "newOrder", "roles/none/acme": "unknown role: none", "roles/web/acme": "has no_store=true"} {
		if resp := must1(call(m, "GET "+path+"/directory", "")); !strings.Contains(string(resp.Raw.Body), want) {
			t.Errorf("%s: %s", path, resp.Raw.Body)
		}
	}
	must(t, m, "PUT config/acme", with("allowed_roles", "other", "allowed_issuers", "root", "default_directory_policy", "forbid", "max_ttl", "1h"))
	for path, want := range map[string]string{"acme": "forbids ACME directories", "roles/web/acme": "is not in allowed_roles", "issuer/default/acme": "forbids ACME directories"} {
		if resp := must1(call(m, "GET "+path+"/directory", "")); !strings.Contains(string(resp.Raw.Body), want) {
			t.Errorf("%s: %s", path, resp.Raw.Body)
		}
	}
	for name, value := range map[string]string{"default_directory_policy": "role:web", "eab_policy": "maybe", "dns_resolver": "a b", "allowed_issuers": "none", "allowed_roles": ""} {
		refused(t, m, "PUT config/acme", with(name, value), name)
	}
	refused(t, m, "PUT config/acme", with("default_directory_policy", "sign-verbatim-unsafe"), "unvalidated names")
}

// The renewal window is in the last third of a certificate's lifetime. If the issuer can no longer sign certificates, the
// window is in the past.
func TestACMERenewalInfo(t *testing.T) {
	t.Parallel()
	s, m := newSite(t), withRoot(t)
	at := serveACME(t, m, s)
	c := registerClient(t, at+"/acme/directory")
	o := s.validatedOrder(t, c, "http-01", client.DomainIDs("a.test")...)
	der, _, err := c.CreateOrderCert(t.Context(), o.FinalizeURL, csrFor(newKey(), "", "a.test"), false)
	if err != nil {
		t.Fatal(err)
	}
	leaf := certs(t, pemText("CERTIFICATE", der[0]))[0]
	id := base64.RawURLEncoding.EncodeToString(leaf.AuthorityKeyId) + "." + base64.RawURLEncoding.EncodeToString(leaf.SerialNumber.Bytes())
	window := func() (start, end time.Time) {
		t.Helper()
		var got renewalShown
		if err := json.Unmarshal(must1(call(m, "GET acme/renewal-info/"+id, "")).Raw.Body, &got); err != nil {
			t.Fatal(err)
		}
		return must1(time.Parse(time.RFC3339, got.Window.Start)), must1(time.Parse(time.RFC3339, got.Window.End))
	}
	if start, end := window(); !start.Before(end) || start.Before(time.Now()) || !end.Before(leaf.NotAfter) {
		t.Errorf("renew between %s and %s", start, end)
	}
	must(t, m, "PATCH issuer/root", with("usage", "crl-signing"))
	if start, end := window(); !start.Before(end) || end.After(time.Now()) {
		t.Errorf("renew between %s and %s, though the issuer issues no more", start, end)
	}
	if resp := must1(call(m, "GET acme/renewal-info/AAAA.AAAA", "")); resp.Raw.Status != http.StatusNotFound {
		t.Errorf("of no certificate: %s", resp.Raw.Body)
	}

	k, kid := c.Key, must1(c.GetReg(t.Context(), "")).URI
	replace := func(name string) *http.Response {
		head := must1(http.Head(at + "/acme/new-nonce"))
		head.Body.Close()
		body := signJWS(t, k, jose.ES256, at+"/acme/new-order", kid, head.Header.Get("Replay-Nonce"), `{"identifiers":[{"type":"dns","value":"`+name+`"}],"replaces":"`+id+`"}`)
		resp := must1(http.Post(at+"/acme/new-order", "application/jose+json", strings.NewReader(body)))
		resp.Body.Close()
		return resp
	}
	for _, tc := range []struct {
		name string
		want int
	}{{"b.test", http.StatusBadRequest}, {"a.test", http.StatusCreated}, {"a.test", http.StatusConflict}} {
		if resp := replace(tc.name); resp.StatusCode != tc.want {
			t.Errorf("an order for %s in its place: %s", tc.name, resp.Status)
		}
	}
}

// Expired orders and idle accounts leave nothing behind in storage.
func TestACMEExpires(t *testing.T) {
	t.Parallel()
	m := withRoot(t)
	count := func() (n int) {
		for _, err := range viewOf(m).Keys(t.Context(), "acme/", "") {
			if err != nil {
				t.Fatal(err)
			}
			n++
		}
		return n
	}
	c := registerClient(t, serveACME(t, m, newSite(t))+"/acme/directory")
	if _, err := c.AuthorizeOrder(t.Context(), client.DomainIDs("a.test")); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		after time.Duration
		want  int
	}{{orderTTL - time.Minute, 3}, {orderTTL + time.Minute, 2}, {accountIdleTimeout + time.Minute, 0}} {
		m.Expire(time.Now().Add(tc.after))
		if n := count(); n != tc.want {
			t.Errorf("%d records after %s, want %d", n, tc.after, tc.want)
		}
	}
}

// A used nonce is always rejected, no matter how many other nonces have been used since.
func TestNonces(t *testing.T) {
	t.Parallel()
	n := newNonceSource()
	first, second := n.next(), n.next()
	if !n.redeem(first) || n.redeem(first) {
		t.Error("a nonce counts other than once")
	}
	for range maxUsedNonces + 1 {
		if !n.redeem(n.next()) {
			t.Fatal("a new nonce does not count")
		}
	}
	if n.redeem(first) || n.redeem(second) || len(n.used) > maxUsedNonces || n.redeem(newNonceSource().next()) {
		t.Errorf("an old nonce counts; %d are remembered", len(n.used))
	}
}

// FuzzSigned checks that any input is either parsed or rejected with an ACME problem.
func FuzzSigned(f *testing.F) {
	f.Add(`{"protected":"eyJhbGciOiJFUzI1NiJ9","payload":"","signature":"AAAA"}`)
	f.Add(`{"signatures":[{"protected":"eyJhbGciOiJFUzI1NiJ9","signature":"AAAA"},{}],"payload":"e30"}`)
	f.Add(`{"protected":"bnVsbA","payload":"e30","signature":"","header":{"alg":"none"}}`)
	f.Fuzz(func(t *testing.T, text string) {
		jws, err := parseJWS(text, accountAlgorithms())
		if err != nil {
			if resp, err := problemResponse(err); err != nil || !bytes.Contains(resp.Raw.Body, []byte("urn:ietf:params:acme:error:")) {
				t.Errorf("%q: %v", text, err)
			}
			return
		}
		if k, err := newAccountKey(jws.header.JSONWebKey); err == nil {
			_, _ = jws.Verify(k.JSONWebKey) // Verify must not panic
		}
	})
}
