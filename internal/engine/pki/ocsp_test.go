package pki

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ocsp"

	"github.com/strongroom/strongroom/internal/engine/enginetest"
)

// queryOCSP asks the responder for a certificate's status, and verifies the response's signature with the issuer's key.
func queryOCSP(t *testing.T, m *enginetest.Mounted, cert, ca *x509.Certificate, hash crypto.Hash) (*ocsp.Response, error) {
	t.Helper()
	request := must1(ocsp.CreateRequest(cert, ca, &ocsp.RequestOptions{Hash: hash}))
	resp, err := call(m, "PUT ocsp", with("request", base64.StdEncoding.EncodeToString(request)))
	if err != nil {
		t.Fatal(err)
	}
	return ocsp.ParseResponseForCert(resp.Raw.Body, cert, ca)
}

func TestOCSP(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"ec", "rsa"} {
		m := mount(t)
		ca := cert(t, must(t, m, "PUT root/generate/internal", with("common_name", "Root", "key_type", kind)))
		must(t, m, "PUT roles/web", with("allow_any_name", true, "key_type", "ec", "ttl", "1h"))
		leaf := cert(t, must(t, m, "PUT issue/web", with("common_name", "a.test")))
		for _, by := range []crypto.Hash{crypto.SHA1, crypto.SHA256, crypto.SHA512} {
			got, err := queryOCSP(t, m, leaf, ca, by)
			if err != nil || got.Status != ocsp.Good || got.NextUpdate.Sub(got.ThisUpdate) != 12*time.Hour {
				t.Errorf("%s, %v: %+v, %v", kind, by, got, err)
			}
		}
		gone := must(t, m, "PUT revoke", with("serial_number", serialText(leaf.SerialNumber)))
		must(t, m, "PUT config/crl", with("ocsp_expiry", 0))
		got, err := queryOCSP(t, m, leaf, ca, crypto.SHA1)
		if err != nil || got.Status != ocsp.Revoked || float64(got.RevokedAt.Unix()) != gone["revocation_time"] || !got.NextUpdate.IsZero() {
			t.Errorf("%s, revoked: %+v, %v", kind, got, err)
		}
		other := cert(t, must(t, withRoot(t), "GET cert/ca", ""))
		if _, err := queryOCSP(t, m, leaf, other, crypto.SHA1); fmt.Sprint(err) != "ocsp: error from server: unauthorized" {
			t.Errorf("of an issuer that is not here: %v", err)
		}
		must(t, m, "PATCH issuer/default", with("usage", "issuing-certificates"))
		if _, err := queryOCSP(t, m, leaf, ca, crypto.SHA1); fmt.Sprint(err) != "ocsp: error from server: unauthorized" {
			t.Errorf("without the usage: %v", err)
		}
		must(t, m, "PATCH issuer/default", with("usage", "ocsp-signing"))
		must(t, m, "PUT config/crl", with("ocsp_disable", true))
		if _, err := queryOCSP(t, m, leaf, ca, crypto.SHA1); fmt.Sprint(err) != "ocsp: error from server: unauthorized" {
			t.Errorf("while it is off: %v", err)
		}
	}
}

// Every input gets a response, and the responder never signs anything but a certificate status.
func FuzzOCSP(f *testing.F) {
	m := withRoot(f)
	ca := cert(f, must(f, m, "GET cert/ca", ""))
	f.Add(must1(ocsp.CreateRequest(ca, ca, nil)))
	f.Add([]byte{0x30, 0x00})
	f.Add(bytes.Repeat([]byte{0x30, 0x80}, 5000))
	h, view := m.Engine.(*backend).responder, viewOf(m)
	f.Fuzz(func(t *testing.T, request []byte) {
		got, err := h.buildResponse(t.Context(), view, base64.URLEncoding.EncodeToString(request))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := ocsp.ParseResponse(got, ca); err != nil && !bytes.Equal(got, ocsp.MalformedRequestErrorResponse) && !bytes.Equal(got, ocsp.UnauthorizedErrorResponse) {
			t.Errorf("%x: %v", got, err)
		}
	})
}

// A delta CRL lists the revocations since the last complete CRL. A new revocation appears in the delta CRL within 15 minutes.
func TestDeltaList(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := withRoot(t)
		must(t, m, "PUT roles/web", with("allow_any_name", true, "key_type", "ec"))
		refused(t, m, "PUT config/crl", with("enable_delta", true), "enable_delta needs auto_rebuild=true")
		if resp := must1(call(m, "PUT crl/rotate-delta", "")); len(resp.Warnings) != 1 || !strings.Contains(resp.Warnings[0], "enable_delta=true") {
			t.Errorf("rotating while delta CRLs are off: %v", resp)
		}
		if empty := must1(x509.ParseRevocationList(must1(call(m, "GET crl/delta", "")).Raw.Body)); len(empty.RevokedCertificateEntries) != 0 {
			t.Errorf("a delta CRL while they are off: %v", empty)
		}
		must(t, m, "PUT config/urls", with("delta_crl_distribution_points", "http://a.test/delta"))
		must(t, m, "PUT config/crl", with("auto_rebuild", true, "enable_delta", true))
		revoke := func() {
			must(t, m, "PUT revoke", with("serial_number", must(t, m, "PUT issue/web", with("common_name", "a.test"))["serial_number"]))
		}
		check := func(when string, complete, delta int, number int64) {
			t.Helper()
			base := revokedList(t, m, "default")
			resp, err := call(m, "GET unified-crl/delta", "")
			if err != nil {
				t.Fatal(err)
			}
			list := must1(x509.ParseRevocationList(resp.Raw.Body))
			if len(base.RevokedCertificateEntries) != complete || len(list.RevokedCertificateEntries) != delta || list.Number.Int64() != number {
				t.Errorf("%s: %d and %d revoked certificates, delta list %v", when, len(base.RevokedCertificateEntries), len(list.RevokedCertificateEntries), list.Number)
			}
			if want := deltaIndicator(base.Number.Int64()); fmt.Sprint(list.Extensions[len(list.Extensions)-1]) != fmt.Sprint(want) {
				t.Errorf("%s: extensions %v, want %v", when, list.Extensions, want)
			}
		}
		check("at first", 0, 0, 2)
		revoke()
		revoke()
		check("at once", 0, 0, 2)
		time.Sleep(16 * time.Minute)
		m.Expire(time.Now())
		check("after 16 minutes", 0, 2, 3)
		revoke()
		must(t, m, "PUT crl/rotate-delta", "")
		check("rotated", 0, 3, 4)
		must(t, m, "PUT crl/rotate", "")
		check("with the next complete list", 3, 0, 5)
		revoke()
		time.Sleep(61 * time.Hour)
		m.Expire(time.Now())
		check("renewed", 4, 0, 7)
	})
}

// An issuer can sign a CRL whose entries the caller supplies, and can combine several CRLs into one.
func TestSignRevocationList(t *testing.T) {
	t.Parallel()
	m := withRoot(t)
	ca := cert(t, must(t, m, "GET cert/ca", ""))
	sign := func(path, body string) (string, *x509.RevocationList) {
		t.Helper()
		text := field(must(t, m, "PUT issuer/root/"+path, body), "crl")
		der := must1(base64.StdEncoding.DecodeString(text))
		list := must1(x509.ParseRevocationList(der))
		if err := list.CheckSignatureFrom(ca); err != nil {
			t.Error(err)
		}
		return pemText("X509 CRL", der), list
	}
	one, list := sign("sign-revocation-list", `{"crl_number":7,"format":"der","next_update":"1h","revoked_certs":[{"serial_number":"01:02","revocation_time":"2024-01-02T03:04:05Z","extensions":[{"id":"2.5.29.21","value":"CgEB"}]},{"serial_number":"03"}],"extensions":[{"id":"1.2.3.4","value":"BQA="}]}`)
	if e := list.RevokedCertificateEntries; len(e) != 2 || e[0].SerialNumber.Int64() != 0x102 || e[0].ReasonCode != 1 || list.Number.Int64() != 7 || list.NextUpdate.Sub(list.ThisUpdate) != time.Hour {
		t.Errorf("%+v", list)
	}
	two, delta := sign("sign-revocation-list", `{"crl_number":8,"delta_crl_base_number":7,"format":"der","revoked_certs":"[{\"serial_number\":\"01:02\",\"revocation_time\":\"2023-01-02T03:04:05Z\"},{\"serial_number\":\"04\"}]"}`)
	if fmt.Sprint(delta.Extensions[len(delta.Extensions)-1]) != fmt.Sprint(deltaIndicator(7)) {
		t.Errorf("%+v", delta.Extensions)
	}
	_, both := sign("resign-crls", with("crl_number", 9, "format", "der", "crls", []string{one, two}))
	if e := both.RevokedCertificateEntries; len(e) != 3 || e[0].RevocationTime.Year() != 2023 {
		t.Errorf("%+v", e)
	}
	for body, want := range map[string]string{
		`{}`:                                  "missing required field: crl_number",
		`{"crl_number":1,"extensions":"x"}`:   "extensions must be a JSON list of objects",
		`{"crl_number":1,"revoked_certs":{}}`: "revoked_certs must be a JSON list of objects",
		`{"crl_number":1,"revoked_certs":[{"serial_number":"x"}]}`:                       "is invalid or appears twice",
		`{"crl_number":1,"revoked_certs":[{"serial_number":"1","revocation_time":"x"}]}`: "revocation_time must be",
		`{"crl_number":1,"extensions":[{"id":"2.5.29.20","value":""}]}`:                  "the server adds it",
		`{"crl_number":1,"delta_crl_base_number":1}`:                                     "greater than delta_crl_base_number",
		`{"crl_number":1,"format":"x"}`:                                                  "format must be pem or der",
	} {
		refused(t, m, "PUT issuer/root/sign-revocation-list", body, want)
	}
	refused(t, withRoot(t), "PUT issuer/root/resign-crls", with("crl_number", 1, "crls", []string{one}), "was not signed by issuer")
}
