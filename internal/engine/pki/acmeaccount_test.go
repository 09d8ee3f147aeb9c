package pki

import (
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/json"
	"errors"
	"math/big"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	client "golang.org/x/crypto/acme"
)

// inProcess sends requests straight to a handler, so that a test can run on synctest's fake clock.
type inProcess struct{ http.Handler }

func (h inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	w, in := httptest.NewRecorder(), r.Clone(r.Context())
	if in.Body == nil {
		in.Body = http.NoBody
	}
	h.ServeHTTP(w, in)
	return w.Result(), nil
}

// An ACME account is deleted only after 90 days without a request.
func TestACMEKeepsAccountsInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := withRoot(t)
		m.Mount.ResponseHeaders = []string{"Replay-Nonce", "Link", "Location"}
		must(t, m, "PUT config/cluster", with("path", "https://a.test/v1/pki"))
		must(t, m, "PUT config/acme", with("enabled", true))
		transport := &http.Client{Transport: inProcess{mountHandler(t, m)}}
		register := func() *client.Client {
			c := &client.Client{Key: newKey(), DirectoryURL: "https://a.test/v1/pki/acme/directory", HTTPClient: transport}
			must1(c.Register(t.Context(), &client.Account{}, client.AcceptTOS))
			return c
		}
		key := func(c *client.Client) string { return accountPrefix + path.Base(string(c.KID)) }
		ordering, polling, idle, upgraded := register(), register(), register(), register()
		editStored(t, m, key(upgraded), func(a *account) { a.Used = 0 })
		for day := 1; day <= 300; day++ {
			time.Sleep(24*time.Hour + time.Second)
			m.Expire(time.Now())
			for name, tc := range map[string]struct {
				c       *client.Client
				deleted int // day
			}{"ordering": {ordering, 290}, "polling": {polling, 290}, "idle": {idle, 90}, "of an earlier release": {upgraded, 180}} {
				if exists := must1(viewOf(m).Version(t.Context(), key(tc.c))) != 0; exists != (day < tc.deleted) {
					t.Fatalf("day %d: the account %q exists: %v", day, name, exists)
				}
			}
			if day <= 200 && day%2 == 0 { // skip odd days, so that all orders have expired at the first idle check (day 90)
				must1(ordering.AuthorizeOrder(t.Context(), client.DomainIDs("a.test")))
				must1(polling.GetReg(t.Context(), ""))
			}
		}
	})
}

// Only one order at a time may renew a certificate. If that order becomes invalid, a new order is allowed (RFC 9773, 5).
func TestACMERenewalCanBeRetried(t *testing.T) {
	t.Parallel()
	s, m := newSite(t), withRoot(t)
	at := serveACME(t, m, s)
	c := registerClient(t, at+"/acme/directory")
	finalize := func(o *client.Order) *x509.Certificate {
		der, _, err := c.CreateOrderCert(t.Context(), o.FinalizeURL, csrFor(newKey(), "", "a.test"), false)
		if err != nil {
			t.Fatal(err)
		}
		return must1(x509.ParseCertificate(der[0]))
	}
	leaf := finalize(s.validatedOrder(t, c, challengeHTTP, client.DomainIDs("a.test")...))
	id := base64.RawURLEncoding.EncodeToString(leaf.AuthorityKeyId) + "." + base64.RawURLEncoding.EncodeToString(leaf.SerialNumber.Bytes())
	renew := func(when, id string, want int) *client.Order {
		t.Helper()
		nonce := m.Engine.(*backend).acme.nonces.next()
		body := signJWS(t, c.Key, jose.ES256, at+"/acme/new-order", string(c.KID), nonce, with("identifiers", []identifier{{"dns", "a.test"}}, "replaces", id))
		resp := must1(http.Post(at+"/acme/new-order", "application/jose+json", strings.NewReader(body)))
		resp.Body.Close()
		if resp.StatusCode != want {
			t.Fatalf("a renewal %s: %s", when, resp.Status)
		}
		if want != http.StatusCreated {
			return nil
		}
		o := must1(c.GetOrder(t.Context(), resp.Header.Get("Location")))
		o.URI = resp.Header.Get("Location")
		return o
	}
	renew("with a padded ID", id+strings.Repeat("\n", maxCertID), http.StatusBadRequest)
	editStored(t, m, certOwnerPrefix+serialDigits(serialText(leaf.SerialNumber)), func(o *map[string]any) { (*o)["replaced"] = true })
	o := renew("that an old record blocks without naming an order", id, http.StatusCreated)
	renew("while another is pending", id, http.StatusConflict)

	must1(c.Accept(t.Context(), must1(c.GetAuthorization(t.Context(), o.AuthzURLs[0])).Challenges[0]))
	o = renew("after a failed challenge", id, http.StatusCreated)
	if err := c.RevokeAuthorization(t.Context(), o.AuthzURLs[0]); err != nil {
		t.Fatal(err)
	}
	renew("after a deactivated authorization", id, http.StatusCreated)
	m.Expire(time.Now().Add(orderTTL + time.Minute))
	o = s.validateOrder(t, c, challengeHTTP, renew("after an expired order", id, http.StatusCreated))
	renew("while another is ready", id, http.StatusConflict)
	finalize(o)
	renew("after a successful one", id, http.StatusConflict)
}

// ACME works even if a role or an issuer is named like a segment of an ACME path, such as "acme" or "order".
func TestACMEDirectoriesOfAnyName(t *testing.T) {
	t.Parallel()
	m := withRoot(t)
	at := serveACME(t, m, newSite(t))
	for _, name := range []string{"acme", "roles", "issuer", "directory", "order", "new-account"} {
		must(t, m, "PUT roles/"+name, with("allow_any_name", true))
		must(t, m, "PATCH issuer/default", with("issuer_name", name))
		for _, prefix := range []string{"roles/" + name, "issuer/" + name, "issuer/" + name + "/roles/" + name} {
			var shown directoryShown
			if err := json.Unmarshal(must1(call(m, "GET "+prefix+"/acme/directory", "")).Raw.Body, &shown); err != nil || shown.NewOrder != at+"/"+prefix+"/acme/new-order" {
				t.Fatalf("%s: %+v, %v", prefix, shown, err)
			}
			eab := must(t, m, "PUT "+prefix+"/acme/new-eab", "")
			c := &client.Client{Key: newKey(), DirectoryURL: at + "/" + field(eab, "acme_directory")}
			binding := &client.ExternalAccountBinding{KID: field(eab, "id"), Key: must1(base64.RawURLEncoding.DecodeString(field(eab, "key")))}
			_, err1 := c.Register(t.Context(), &client.Account{ExternalAccountBinding: binding}, client.AcceptTOS)
			_, err2 := c.AuthorizeOrder(t.Context(), client.DomainIDs("a.test"))
			if err := errors.Join(err1, err2); err != nil {
				t.Errorf("%s: %v", prefix, err)
			}
		}
	}
}

// The cost of verifying a signature is quadratic in the key size, so an oversized key is rejected before verification.
func TestACMERefusesHugeKeysBeforeVerifying(t *testing.T) {
	t.Parallel()
	s, m := newSite(t), withRoot(t)
	c := registerClient(t, serveACME(t, m, s)+"/acme/directory")
	o := s.validatedOrder(t, c, challengeHTTP, client.DomainIDs("a.test")...)
	const size = 16 << 10 // bytes
	n := new(big.Int).Lsh(big.NewInt(1), 8*size)
	public := must1(x509.MarshalPKIXPublicKey(&rsa.PublicKey{N: n.Sub(n, big.NewInt(1)), E: 65537}))
	type info struct {
		Version    int
		Subject    pkix.RDNSequence
		Key        asn1.RawValue
		Attributes []asn1.RawValue `asn1:"tag:0"`
	}
	der := must1(asn1.Marshal(struct {
		Info      info
		Algorithm pkix.AlgorithmIdentifier
		Signature asn1.BitString
	}{info{Key: asn1.RawValue{FullBytes: public}}, pkix.AlgorithmIdentifier{Algorithm: asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 1, 11}}, asn1.BitString{Bytes: make([]byte, size), BitLength: 8 * size}}))
	if _, _, err := c.CreateOrderCert(t.Context(), o.FinalizeURL, der, false); !isProblem(err, badCSR) || !strings.Contains(err.Error(), "8192 bits") {
		t.Errorf("a key of %d bits with a wrong signature: %v", 8*size, err)
	}
}
