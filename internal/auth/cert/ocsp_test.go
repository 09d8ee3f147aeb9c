package cert

import (
	"bytes"
	"context"
	"crypto"
	"crypto/x509"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ocsp"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/engine"
)

// responder is an OCSP server on loopback. It builds each response by calling the sign field. If sign is nil, the status
// is 503.
type responder struct {
	url      string
	requests atomic.Int64
	sign     func(*ocsp.Request) []byte
}

func newResponder(t *testing.T) *responder {
	r := &responder{}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		r.requests.Add(1)
		body, _ := io.ReadAll(req.Body)
		q, err := ocsp.ParseRequest(body)
		if err != nil || r.sign == nil || req.Header.Get("Content-Type") != "application/ocsp-request" {
			http.Error(w, "no", http.StatusServiceUnavailable)
			return
		}
		w.Write(r.sign(q))
	}))
	t.Cleanup(s.Close)
	r.url = s.URL
	return r
}

// setResponse makes the responder report the given status for certificates that ca issued. The responses are signed with
// signer's key.
func (r *responder) setResponse(t *testing.T, status int, ca, signer identity, edit func(*ocsp.Response)) {
	r.sign = func(q *ocsp.Request) []byte {
		a := ocsp.Response{Status: status, SerialNumber: q.SerialNumber, ThisUpdate: time.Now(), NextUpdate: time.Now().Add(time.Hour), RevokedAt: time.Now()}
		if !signer.Equal(ca.Certificate) {
			a.Certificate = signer.Certificate
		}
		if edit != nil {
			edit(&a)
		}
		der, err := ocsp.CreateResponse(ca.Certificate, signer.Certificate, a, signer.key)
		if err != nil {
			t.Error(err)
		}
		return der
	}
}

func TestOCSP(t *testing.T) {
	ca, other := authority(t, nil, 1, "ca"), authority(t, nil, 2, "other")
	one, two := newResponder(t), newResponder(t)
	client := issue(t, &ca, 10, func(c *x509.Certificate) { c.OCSPServer = []string{one.url} })
	delegate := issue(t, &ca, 11, func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageOCSPSigning} })
	for name, c := range map[string]struct {
		role object
		set  func()
		want string // the expected error, or "" if the login succeeds
	}{
		"good":                {nil, func() { one.setResponse(t, ocsp.Good, ca, ca, nil) }, ""},
		"good, by a delegate": {nil, func() { one.setResponse(t, ocsp.Good, ca, delegate, nil) }, ""},
		"good, by a client":   {nil, func() { one.setResponse(t, ocsp.Good, ca, client, nil) }, "not authorized to sign responses"},
		"good, by a stranger": {nil, func() { one.setResponse(t, ocsp.Good, ca, other, nil) }, "unknown"},
		"good, by who may":    {object{"ocsp_ca_certificates": other.pem()}, func() { one.setResponse(t, ocsp.Good, ca, other, nil) }, ""},
		"revoked":             {nil, func() { one.setResponse(t, ocsp.Revoked, ca, ca, nil) }, "has been revoked"},
		"revoked, if open":    {object{"ocsp_fail_open": true}, func() { one.setResponse(t, ocsp.Revoked, ca, ca, nil) }, "has been revoked"},
		"unknown":             {nil, func() { one.setResponse(t, ocsp.Unknown, ca, ca, nil) }, "does not know the certificate"},
		"unknown, if open":    {object{"ocsp_fail_open": true}, func() { one.setResponse(t, ocsp.Unknown, ca, ca, nil) }, ""},
		"out of date": {nil, func() {
			one.setResponse(t, ocsp.Good, ca, ca, func(a *ocsp.Response) { a.NextUpdate = time.Now().Add(-time.Hour) })
		}, "out of date"},
		"older than it may be": {object{"ocsp_this_update_max_age": "10m"}, func() {
			one.setResponse(t, ocsp.Good, ca, ca, func(a *ocsp.Response) { a.ThisUpdate = time.Now().Add(-time.Hour) })
		}, "max_age"},
		"no answer":             {nil, func() { one.sign = nil }, "503"},
		"no answer, if open":    {object{"ocsp_fail_open": true}, func() { one.sign = nil }, ""},
		"another server":        {object{"ocsp_servers_override": two.url}, func() { one.sign = nil; two.setResponse(t, ocsp.Good, ca, ca, nil) }, ""},
		"the next server":       {object{"ocsp_servers_override": one.url + "," + two.url}, func() { one.sign = nil; two.setResponse(t, ocsp.Good, ca, ca, nil) }, ""},
		"all servers":           {object{"ocsp_servers_override": one.url + "," + two.url, "ocsp_query_all_servers": true}, func() { one.setResponse(t, ocsp.Good, ca, ca, nil); two.setResponse(t, ocsp.Revoked, ca, ca, nil) }, "has been revoked"},
		"all servers, one gone": {object{"ocsp_servers_override": one.url + "," + two.url, "ocsp_query_all_servers": true}, func() { one.sign = nil; two.setResponse(t, ocsp.Good, ca, ca, nil) }, "503"},
	} {
		f := mount(t)
		role := object{"certificate": ca.pem(), "ocsp_enabled": true, "ocsp_max_retries": 0}
		maps.Copy(role, c.role)
		f.must(engine.Create, "certs/r", role)
		c.set()
		if _, err := f.login("r", client); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// A response is cached until it expires, and a failed request is retried.
func TestOCSPAnswersAreKept(t *testing.T) {
	f, ca, server := mount(t), authority(t, nil, 1, "ca"), newResponder(t)
	client := issue(t, &ca, 10, nil)
	f.must(engine.Create, "certs/r", object{"certificate": ca.pem(), "ocsp_enabled": true, "ocsp_servers_override": server.url, "ocsp_max_retries": 1})
	if _, err := f.login("r", client); err == nil || server.requests.Load() != 2 {
		t.Errorf("after %d requests: %v", server.requests.Load(), err)
	}
	server.setResponse(t, ocsp.Good, ca, ca, nil)
	for range 3 {
		if _, err := f.login("r", client); err != nil {
			t.Error(err)
		}
	}
	if n := server.requests.Load(); n != 3 {
		t.Errorf("the server got %d requests", n)
	}
	f.must(engine.Update, "certs/r", object{"display_name": "new"})
	server.setResponse(t, ocsp.Revoked, ca, ca, nil)
	if _, err := f.login("r", client); err == nil {
		t.Error("a cached response was used after the role changed")
	}
}

// OpenSSL's responder includes the signer's certificate by default.
func TestOCSPSignerIncludesItsOwnCertificate(t *testing.T) {
	root := authority(t, nil, 1, "root")
	intermediate := authority(t, &root, 2, "intermediate")
	listed := authority(t, &root, 3, "listed")
	unlisted := authority(t, &root, 4, "unlisted")
	server := newResponder(t)
	client := issue(t, &intermediate, 10, func(c *x509.Certificate) { c.OCSPServer = []string{server.url} })

	login := func(status int, signer, included identity) error {
		f := mount(t)
		f.must(engine.Create, "certs/r", object{
			"certificate":          intermediate.pem(),
			"ocsp_enabled":         true,
			"ocsp_ca_certificates": listed.pem(),
			"ocsp_fail_open":       status == ocsp.Revoked,
		})
		server.setResponse(t, status, intermediate, signer, func(r *ocsp.Response) { r.Certificate = included.Certificate })

		_, err := f.login("r", client)
		return err
	}

	for _, signer := range []identity{intermediate, listed} {
		if err := login(ocsp.Good, signer, signer); err != nil {
			t.Errorf("good, by %s: %v", signer.Subject, err)
		}
		if err := login(ocsp.Revoked, signer, signer); err == nil || !strings.Contains(err.Error(), "revoked") {
			t.Errorf("revoked, by %s: %v", signer.Subject, err)
		}
	}

	for _, included := range []identity{unlisted, intermediate} {
		if err := login(ocsp.Good, unlisted, included); err == nil {
			t.Errorf("an unlisted CA may sign if it includes %s", included.Subject)
		}
	}

	delegate := issue(t, &unlisted, 5, func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageOCSPSigning} })
	if err := login(ocsp.Good, delegate, delegate); err == nil {
		t.Error("an unlisted CA's responder may sign")
	}
	if err := login(ocsp.Good, unlisted, identity{}); err == nil {
		t.Error("an unlisted CA may sign if it includes no certificate")
	}
}

func TestOCSPIssuerOfPinnedLeaf(t *testing.T) {
	ca := authority(t, nil, 1, "ca")
	server := newResponder(t)
	server.setResponse(t, ocsp.Revoked, ca, ca, nil)
	withServer := func(c *x509.Certificate) { c.OCSPServer = []string{server.url} }
	leaf := issue(t, &ca, 10, withServer)
	noServer := issue(t, &ca, 11, nil)
	namesake := issue(t, &ca, 13, func(c *x509.Certificate) {
		withServer(c)
		c.Subject = ca.Subject
	})

	renamed := authority(t, nil, 2, "renamed")
	renamed.PublicKey = ca.PublicKey
	renamed.RawSubjectPublicKeyInfo = ca.RawSubjectPublicKeyInfo

	// An ECDSA signature is valid under a second public key, which has another hash.
	rekeyed := authority(t, nil, 3, "ca")
	rekeyed.PublicKey = ca.PublicKey

	request, _ := ocsp.CreateRequest(leaf.Certificate, ca.Certificate, nil)
	sign := server.sign
	server.sign = func(q *ocsp.Request) []byte {
		if der, _ := q.Marshal(); !bytes.Equal(der, request) {
			return ocsp.UnauthorizedErrorResponse
		}
		return sign(q)
	}

	for name, c := range map[string]struct {
		peer []identity
		role object
		want string
	}{
		"presented":         {[]identity{leaf, ca}, nil, "revoked"},
		"omitted":           {[]identity{leaf}, nil, "issuer was not found"},
		"omitted, override": {[]identity{noServer}, object{"ocsp_servers_override": server.url}, "issuer was not found"},
		"renamed":           {[]identity{leaf, renamed}, nil, "issuer was not found"},
		"OCSP CA first":     {[]identity{leaf, rekeyed}, object{"ocsp_ca_certificates": ca.pem()}, "revoked"},
		"role's CA first":   {[]identity{leaf, rekeyed}, object{"certificate": leaf.pem() + ca.pem()}, "revoked"},
		"no responder":      {[]identity{noServer}, nil, ""},
		"self-issued":       {[]identity{issue(t, nil, 12, withServer)}, nil, ""},
		"named like its CA": {[]identity{namesake}, nil, "issuer was not found"},
	} {
		f := mount(t)
		role := object{"certificate": c.peer[0].pem(), "ocsp_enabled": true, "ocsp_fail_open": true}
		maps.Copy(role, c.role)
		f.must(engine.Create, "certs/r", role)

		_, err := f.login("r", c.peer...)
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func TestOCSPDelegateNotBefore(t *testing.T) {
	ca := authority(t, nil, 1, "ca")
	leaf := issue(t, &ca, 10, nil)

	for wait, valid := range map[time.Duration]bool{clockSkew / 2: true, 2 * clockSkew: false} {
		delegate := issue(t, &ca, 11, func(c *x509.Certificate) {
			c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageOCSPSigning}
			c.NotBefore = time.Now().Add(wait)
		})
		der := signResponse(t, ocsp.Good, leaf, ca, delegate, nil)
		if _, err := new(ocspConfig).verifyResponse(der, leaf.Certificate, ca.Certificate); (err == nil) != valid {
			t.Errorf("a delegate that is valid in %v: %v", wait, err)
		}
	}
}

func signResponse(t *testing.T, status int, leaf, ca, signer identity, edit func(*ocsp.Response)) []byte {
	var r responder
	r.setResponse(t, status, ca, signer, edit)
	return r.sign(&ocsp.Request{SerialNumber: leaf.SerialNumber})
}

func TestOCSPResponseMustNameTheIssuer(t *testing.T) {
	ca := authority(t, nil, 1, "ca")
	leaf := issue(t, &ca, 10, nil)
	signer := authority(t, nil, 2, "signer")
	config := ocspConfig{signers: []*x509.Certificate{signer.Certificate}}
	renamed := authority(t, nil, 3, "renamed")
	renamed.RawSubjectPublicKeyInfo = ca.RawSubjectPublicKeyInfo

	for name, issuer := range map[string]identity{"issuer": ca, "other name": renamed, "other key": authority(t, nil, 4, "ca")} {
		for _, hash := range []crypto.Hash{crypto.SHA1, crypto.SHA256, crypto.SHA384, crypto.SHA512} {
			der := signResponse(t, ocsp.Good, leaf, issuer, signer, func(r *ocsp.Response) { r.IssuerHash = hash })
			if _, err := config.verifyResponse(der, leaf.Certificate, ca.Certificate); (err == nil) != (issuer == ca) {
				t.Errorf("%s, %v: %v", name, hash, err)
			}
		}
	}
}

func TestOCSPSignerNeedNotComeFirst(t *testing.T) {
	root := authority(t, nil, 1, "root")
	ca := authority(t, &root, 2, "ca")
	leaf := issue(t, &ca, 10, nil)
	delegate := issue(t, &ca, 11, func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageOCSPSigning} })
	all := &x509.Certificate{Raw: slices.Concat(root.Raw, leaf.Raw, delegate.Raw)}

	for signer, valid := range map[identity]bool{ca: true, delegate: true, root: false, leaf: false} {
		der := signResponse(t, ocsp.Revoked, leaf, ca, signer, func(r *ocsp.Response) { r.Certificate = all })
		got, err := new(ocspConfig).verifyResponse(der, leaf.Certificate, ca.Certificate)
		if (err == nil) != valid || got.revoked != valid {
			t.Errorf("signed by serial %v: %+v, %v", signer.SerialNumber, got, err)
		}
	}
}

func TestOCSPFailOpenWithUnverifiedIssuer(t *testing.T) {
	ca := authority(t, nil, 1, "ca")
	leaf := issue(t, &ca, 10, nil)
	serve := func(status int, body []byte) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if status == 0 {
				panic(http.ErrAbortHandler)
			}
			w.Header().Set("Location", "/")
			w.WriteHeader(status)
			w.Write(body)
		}))
		t.Cleanup(s.Close)
		return s.URL
	}
	good := serve(200, signResponse(t, ocsp.Good, leaf, ca, ca, nil))
	unknown := serve(200, signResponse(t, ocsp.Unknown, leaf, ca, ca, nil))
	down := serve(0, nil)

	for name, c := range map[string]struct {
		servers string
		allowed bool
	}{
		"good":          {good, true},
		"no responder":  {"", true},
		"down":          {down, true},
		"503":           {serve(503, nil), true},
		"429":           {serve(429, nil), true},
		"tryLater":      {serve(200, ocsp.TryLaterErrorResponse), true},
		"good, down":    {good + "," + down, true},
		"unknown":       {unknown, false},
		"unauthorized":  {serve(200, ocsp.UnauthorizedErrorResponse), false},
		"302":           {serve(302, nil), false},
		"404":           {serve(404, nil), false},
		"500":           {serve(500, nil), false},
		"unknown, down": {unknown + "," + down, false},
		"down, unknown": {down + "," + unknown, false},
	} {
		f := mount(t)
		f.must(engine.Create, "certs/r", object{
			"certificate":            leaf.pem(),
			"ocsp_enabled":           true,
			"ocsp_fail_open":         true,
			"ocsp_query_all_servers": true,
			"ocsp_max_retries":       0,
			"ocsp_servers_override":  c.servers,
		})
		if _, err := f.login("r", leaf, ca); (err == nil) != c.allowed {
			t.Errorf("%s: %v", name, err)
		}

		f.must(engine.Update, "certs/r", object{"ocsp_ca_certificates": ca.pem()})
		if _, err := f.login("r", leaf, ca); err != nil {
			t.Errorf("%s, with a configured issuer: %v", name, err)
		}
	}
}

func TestOCSPIssuerNameInAnotherEncoding(t *testing.T) {
	ca := authority(t, nil, 1, "ca")
	reencoded := *ca.Certificate
	reencoded.RawSubject = bytes.Replace(ca.RawSubject, []byte("\x13\x02ca"), []byte("\x0c\x02ca"), 1) // PrintableString to UTF8String
	server := newResponder(t)
	server.setResponse(t, ocsp.Good, ca, ca, nil)
	leaf := issue(t, &identity{&reencoded, ca.key}, 10, func(c *x509.Certificate) { c.OCSPServer = []string{server.url} })

	f := mount(t)
	f.must(engine.Create, "certs/r", object{"certificate": leaf.pem(), "ocsp_enabled": true, "ocsp_ca_certificates": ca.pem()})
	if _, err := f.login("r", leaf); err != nil {
		t.Error(err)
	}
}

func TestOCSPCanceledLoginDoesNotFailOpen(t *testing.T) {
	ca := authority(t, nil, 1, "ca")
	chain := []*x509.Certificate{issue(t, &ca, 10, nil).Certificate, ca.Certificate}
	r := &role{FailOpen: true, Servers: []string{newResponder(t).url}}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if newOCSPChecker().check(ctx, r, chain, chain, 0) == nil {
		t.Error("a canceled login skipped the check")
	}

	ctx, cancel = context.WithTimeout(t.Context(), 0)
	defer cancel()
	if newOCSPChecker().check(ctx, r, chain, chain, 0) == nil {
		t.Error("a login past its deadline skipped the check")
	}
}

type hangingTransport struct{}

func (hangingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestOCSPFailsOpenWithinTheRequestLimit(t *testing.T) {
	ca := authority(t, nil, 1, "ca")
	chain := []*x509.Certificate{issue(t, &ca, 10, nil).Certificate, ca.Certificate}
	r := &role{FailOpen: true, Retries: 4, Servers: []string{"http://127.0.0.1:0"}}
	checker := newOCSPChecker()
	checker.client.Transport = hangingTransport{}

	for _, test := range []struct {
		limit, left time.Duration
		wantLogin   bool
	}{
		{time.Second, time.Second, true},
		{10 * time.Second, 9 * time.Second, true},
		{20 * time.Second, 20 * time.Second, true},
		{10 * time.Second, 7 * time.Second, false}, // a slow client must not shorten the check
		{90 * time.Second, 19 * time.Second, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(context.WithValue(t.Context(), timing.RequestLimitKey{}, test.limit), test.left)
			defer cancel()

			if err := checker.check(ctx, r, chain, chain, 0); (err == nil) != test.wantLogin {
				t.Errorf("with %v of %v left: %v", test.left, test.limit, err)
			}
		})
	}
}

func TestOCSPStaleRevocationDoesNotFailOpen(t *testing.T) {
	ca := authority(t, nil, 1, "ca")
	chain := []*x509.Certificate{issue(t, &ca, 10, nil).Certificate, ca.Certificate}
	server := newResponder(t)
	server.setResponse(t, ocsp.Revoked, ca, ca, func(r *ocsp.Response) { r.NextUpdate = time.Now().Add(-time.Hour) })

	r := &role{FailOpen: true, Servers: []string{server.url}}
	if newOCSPChecker().check(t.Context(), r, chain, chain, 0) == nil {
		t.Error("a revoked certificate passed")
	}
}

func TestOCSPRetryDoesNotHideARefusal(t *testing.T) {
	ca := authority(t, nil, 1, "ca")
	peer := []*x509.Certificate{issue(t, &ca, 10, nil).Certificate, ca.Certificate}
	var status atomic.Int64
	status.Store(http.StatusNotFound)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(int(status.Swap(http.StatusTooManyRequests)))
	}))
	defer server.Close()

	r := &role{FailOpen: true, Retries: 1, Servers: []string{server.URL}}
	if newOCSPChecker().check(t.Context(), r, peer[:1], peer, 0) == nil {
		t.Error("an issuer that the responder does not know passed")
	}
}

func TestOCSPPinnedCertificateWithSHA1(t *testing.T) {
	ca := authority(t, nil, 1, "ca")
	leaf := issue(t, &ca, 10, func(c *x509.Certificate) { c.SignatureAlgorithm = x509.ECDSAWithSHA1 })
	server := newResponder(t)
	f := mount(t)
	f.must(engine.Create, "certs/r", object{
		"certificate":           leaf.pem(),
		"ocsp_enabled":          true,
		"ocsp_fail_open":        true,
		"ocsp_ca_certificates":  ca.pem(),
		"ocsp_servers_override": server.url,
	})

	server.setResponse(t, ocsp.Unknown, ca, ca, nil)
	if _, err := f.login("r", leaf); err != nil {
		t.Error(err)
	}

	server.setResponse(t, ocsp.Revoked, ca, ca, nil)
	if _, err := f.login("r", leaf); err == nil {
		t.Error("a revoked certificate logged in")
	}
}
