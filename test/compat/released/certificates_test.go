package released_test

import (
	"crypto/x509"
	"encoding/pem"
	"testing"
	"time"
)

// certificates checks the stored certificates and the revocation, and that the CA still signs.
func (r *release) certificates(t *testing.T) {
	read := func(name string) string { return r.vault(t, r.root, "read", "-field=certificate", "pki/cert/"+name) }

	if name := parsePEM(t, x509.ParseCertificate, read(r.given["serial"])).Subject.CommonName; name != "a.example.com" {
		t.Errorf("the stored certificate is for %q", name)
	}

	revokedAt, err := time.Parse(time.RFC3339, r.vault(t, r.root, "read", "-field=revocation_time_rfc3339", "pki/cert/"+r.given["revoked"]))
	if err != nil || revokedAt.Sub(r.stored).Abs() > time.Hour {
		t.Errorf("the certificate was revoked at %v, want about %v: %v", revokedAt, r.stored, err)
	}

	revoked := parsePEM(t, x509.ParseCertificate, read(r.given["revoked"]))
	entries := parsePEM(t, x509.ParseRevocationList, read("crl")).RevokedCertificateEntries
	isListed := len(entries) == 1 && entries[0].SerialNumber.Cmp(revoked.SerialNumber) == 0
	if !isListed && time.Now().Before(revoked.NotAfter) {
		t.Errorf("the CRL lists %v, want only %v", entries, revoked.SerialNumber)
	}

	ca := parsePEM(t, x509.ParseCertificate, read("ca"))
	if time.Until(ca.NotAfter) < time.Hour {
		return // an expired CA cannot sign
	}

	issued := r.vault(t, r.root, "write", "-field=certificate", "pki/issue/web", "common_name=new.example.com", "ttl=1m")
	if err := parsePEM(t, x509.ParseCertificate, issued).CheckSignatureFrom(ca); err != nil || ca.Subject.CommonName != "Old Root" {
		t.Errorf("want a signature by Old Root, but the CA is %v: %v", ca.Subject, err)
	}
}

func parsePEM[T any](t *testing.T, parse func([]byte) (T, error), text string) T {
	t.Helper()
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		t.Fatalf("%q is not PEM", text)
	}

	parsed, err := parse(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}
