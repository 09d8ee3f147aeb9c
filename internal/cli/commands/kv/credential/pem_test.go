package credential

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestPrivateKeyIsOneSecretLine(t *testing.T) {
	rsaKey := must(rsa.GenerateKey(rand.Reader, 2048))
	edKey := ed25519.NewKeyFromSeed([]byte(rand.Text() + rand.Text())[:ed25519.SeedSize])
	checkPrivateLine(t, &pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(rsaKey)}, rsaSecrets(rsaKey))

	checkFormats := func(key any, secret []byte) {
		checkPrivateLine(t, &pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(key))}, secret)
		checkPrivateLine(t, must(ssh.MarshalPrivateKey(key, "ann@laptop")), secret)
	}
	checkFormats(rsaKey, rsaSecrets(rsaKey))
	checkFormats(edKey, edKey.Seed())
	for _, curve := range []elliptic.Curve{elliptic.P256(), elliptic.P384(), elliptic.P521()} {
		key := must(ecdsa.GenerateKey(curve, rand.Reader))
		checkFormats(key, must(key.Bytes()))
		checkPrivateLine(t, &pem.Block{Type: "EC PRIVATE KEY", Bytes: must(x509.MarshalECPrivateKey(key))}, must(key.Bytes()))
	}
}

func rsaSecrets(key *rsa.PrivateKey) []byte {
	return bytes.Join([][]byte{key.D.Bytes(), key.Primes[0].Bytes(), key.Primes[1].Bytes(), key.Precomputed.Dp.Bytes()}, nil)
}

func checkPrivateLine(t *testing.T, block *pem.Block, secret []byte) {
	t.Helper()
	text := string(pem.EncodeToMemory(block))
	for _, stored := range []string{text, strings.ReplaceAll(text, "\n", "")} {
		got := secretsOf("key", stored)
		if len(got) != 1 || !strings.Contains(text, "\n"+got[0]+"\n") || len(got[0]) != 64 {
			t.Fatalf("%s of %d bytes: %q is not one line", block.Type, len(block.Bytes), got)
		}

		line, hasSecret := must(base64.StdEncoding.DecodeString(got[0])), false
		for i := range len(line) - 7 {
			hasSecret = hasSecret || bytes.Contains(secret, line[i:i+8])
		}
		if !hasSecret {
			t.Errorf("%s of %d bytes: the line has no secret bytes", block.Type, len(block.Bytes))
		}
	}
}

func TestPublicKeyIsNotALeak(t *testing.T) {
	for _, curve := range []elliptic.Curve{elliptic.P256(), elliptic.P384(), elliptic.P521()} {
		key := must(ecdsa.GenerateKey(curve, rand.Reader))
		public := must(ssh.NewPublicKey(key.Public())).Marshal()
		for length := range 40 {
			// Wrap as OpenSSH does. Its 70 columns put the secret into the last line if the comment is short.
			block := must(ssh.MarshalPrivateKey(key, strings.Repeat("c", length)))
			text := "-----BEGIN " + block.Type + "-----\n"
			for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString(block.Bytes)), 70) {
				text += string(line) + "\n"
			}

			got := secretsOf("key", text+"-----END "+block.Type+"-----")
			if len(got) != 1 || len(got[0]) < 32 {
				t.Fatalf("%s with a comment of %d bytes: the parts are %q", curve.Params().Name, length, got)
			}
			for shift := range 3 {
				if strings.Contains(base64.StdEncoding.EncodeToString(public[shift:]), got[0]) {
					t.Errorf("%s with a comment of %d bytes: the public key has the part", curve.Params().Name, length)
				}
			}
		}
	}
}
