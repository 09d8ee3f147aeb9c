package pki

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha1"
	"crypto/x509"
	"testing"
)

// The ID of an EC key is the SHA-1 of the bit string that ends its SubjectPublicKeyInfo.
func TestKeyIDOfECKeys(t *testing.T) {
	for size, curve := range map[int]elliptic.Curve{57: elliptic.P224(), 65: elliptic.P256(), 97: elliptic.P384(), 133: elliptic.P521()} {
		private, err := ecdsa.GenerateKey(curve, rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		der, err := x509.MarshalPKIXPublicKey(private.Public())
		if err != nil {
			t.Fatal(err)
		}
		want := sha1.Sum(der[len(der)-size:])
		if got, err := keyID(private.Public()); err != nil || !bytes.Equal(got, want[:]) {
			t.Errorf("%s: %x (%v), want %x", curve.Params().Name, got, err, want)
		}
	}
}
