package pki

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	random "math/rand/v2"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine/enginetest"
)

// No certificate is trusted that Go refuses when it verifies the whole chain.
func TestTrustIsThatOfVerify(t *testing.T) {
	t.Parallel()
	limited := mount(t)
	must(t, limited, "PUT root/generate/internal", with("common_name", "Root", "key_type", "ec", "permitted_dns_domains", "example.com", "not_after", "2100-01-01T00:00:00Z"))
	for name, test := range map[string]struct {
		m    *enginetest.Mounted
		used bool
	}{"a root": {withRoot(t), true}, "below a root": {below(t, withRoot(t)), true}, "below one that limits names": {below(t, limited), false}} {
		t.Run(name, func(t *testing.T) {
			s := must1(test.m.Engine.(*backend).issuing.signers.signer(t.Context(), viewOf(test.m), "default", useIssuing))
			chain := make([]*x509.Certificate, len(s.chain))
			for n, i := range s.chain {
				chain[n] = i.cert
			}
			r, used := random.New(random.NewPCG(1, 2)), 0
			for range 400 {
				c, at := anyLeaf(t, s, r)
				wrong := s.verifyChain(c, at)
				if s.trust.covers(chain, c, at) {
					if used++; wrong != nil {
						t.Fatalf("at %s it is trusted with %+v: %v", at, c, wrong)
					}
				}
				if wrong == nil && !c.IsCA {
					s.trust.add(chain)
				}
			}
			if test.used != (used > 20) {
				t.Errorf("trusted %d times", used)
			}
		})
	}
}

// anyLeaf is a certificate by s, mostly an ordinary one, and a time to look at it.
func anyLeaf(t *testing.T, s *signer, r *random.Rand) (*x509.Certificate, time.Time) {
	t.Helper()
	key, now := newKey(), time.Now()
	c := &x509.Certificate{SerialNumber: big.NewInt(r.Int64()), Subject: pkix.Name{CommonName: "a.example.com"}, DNSNames: []string{"a.example.com"},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour), KeyUsage: x509.KeyUsageDigitalSignature}
	rarely := func(change func()) {
		if r.IntN(8) == 0 {
			change()
		}
	}
	extension := func(critical bool, value []byte, id ...int) func() {
		return func() {
			c.ExtraExtensions = append(c.ExtraExtensions, pkix.Extension{Id: asn1.ObjectIdentifier(id), Critical: critical, Value: value})
		}
	}
	rarely(func() { c.IsCA, c.BasicConstraintsValid = true, true })
	rarely(func() { c.DNSNames = []string{"a.example.org"} })
	rarely(func() { c.Subject = s.cert.Subject })
	rarely(func() { c.NotAfter = now.AddDate(200, 0, 0) })
	rarely(func() { c.NotAfter = now.Add(-time.Minute) })
	rarely(extension(true, []byte{5, 0}, 1, 2, 3, 4))
	rarely(extension(false, []byte{5, 0}, 1, 2, 3, 5))
	rarely(extension(true, []byte{0x30, 3, 0x80, 1, 0}, 2, 5, 29, 36)) // an explicit policy is needed
	at := now
	rarely(func() { at = now.AddDate(100, 0, 0) })
	rarely(func() { at = now.AddDate(-1, 0, 0) })
	return must1(x509.ParseCertificate(must1(x509.CreateCertificate(rand.Reader, c, s.cert, key.Public(), s.key)))), at
}
