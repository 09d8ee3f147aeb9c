package kv

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"strings"
	"testing"
	"time"
)

func TestCertificateFindings(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	issue := func(name string, year int, extensions ...pkix.Extension) string {
		c := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC),
			IsCA: name == "ca", BasicConstraintsValid: true, ExtraExtensions: extensions}
		der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	const expired = `certificate "leaf" in key "k" expired at 2020-01-01T00:00:00Z`
	leaf, ca := issue("leaf", 2020), issue("ca", 2010)
	for _, c := range []struct{ name, value, want string }{
		{"chain", ca + leaf, expired + ", and 1 more"},
		{"trust bundle", strings.Repeat(ca, maxChainCAs+1) + leaf, expired},
		{"refused by crypto/x509", issue("leaf", 2020, pkix.Extension{Id: []int{2, 5, 29, 17}, Value: []byte{0}}), expired},
		{"other label", strings.ReplaceAll(leaf, "CERTIFICATE", "TRUSTED CERTIFICATE"), expired},
		{"escapes", strings.NewReplacer("/", `\/`, "+", `\u002B`, "\n", "\\n\\\n").Replace(leaf), expired},
	} {
		data, _ := json.Marshal(map[string]string{"k": c.value})
		if got := (StaleQuery{Now: time.Now()}).checkCertificates(data); len(got) != 1 || got[0].Message != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}
