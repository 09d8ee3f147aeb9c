//go:build services

package main

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/x509"
	"os"
	"strings"
	"testing"

	wrapping "github.com/openbao/go-kms-wrapping/v2"
	"google.golang.org/protobuf/proto"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/hsmconfig"
)

// importAES puts the key of the documented vector on the token, and returns it.
func (k token) importAES() []byte {
	value := make([]byte, 32)
	for i := range value {
		value[i] = byte(i)
	}
	k.write("aes", string(value))
	k.tool("--write-object " + k.path("aes") + " --type secrkey --key-type aes:32 --label one --usage-decrypt")
	return value
}

func TestDocumentedVector(t *testing.T) {
	k := newToken(t)
	k.importAES()
	page, err := os.ReadFile("../../docs/format/vectors/seals.txt")
	k.check(err)
	_, vector, _ := strings.Cut(string(page), "[pkcs11]\n")
	vector, _, _ = strings.Cut(vector, "\n")
	mustUnwrap(t, k.seal(nil), []byte(vector))
}

// The blobs have the form of OpenBao's pkcs11 seal. Go's own ciphers encrypt them, not the plugin.
func TestUnwrapForeign(t *testing.T) {
	k := newToken(t)
	const rootKey = "their root key"
	block, err := aes.NewCipher(k.importAES())
	k.check(err)
	gcm, err := cipher.NewGCM(block)
	k.check(err)
	nonce := make([]byte, gcm.NonceSize())

	private, err := rsa.GenerateKey(rand.Reader, 2048)
	k.check(err)
	k.write("rsa", string(x509.MarshalPKCS1PrivateKey(private)))
	k.tool("--write-object " + k.path("rsa") + " --type privkey --label rsa --id 0a --usage-decrypt")
	oaepCiphertext, err := rsa.EncryptOAEP(sha1.New(), rand.Reader, &private.PublicKey, []byte(rootKey), nil)
	k.check(err)

	s := k.seal(params{"rsa_oaep_hash": "sha1"})
	for name, blob := range map[hsmconfig.KeyName]*wrapping.BlobInfo{
		{Label: "one"}:             {Ciphertext: gcm.Seal(nil, nonce, []byte(rootKey), nil), Iv: nonce},
		{Label: "rsa", ID: "\x0a"}: {Ciphertext: oaepCiphertext},
	} {
		blob.KeyInfo = &wrapping.KeyInfo{KeyId: name.String()}
		encoded, err := proto.Marshal(blob)
		k.check(err)
		if got, err := s.UnwrapForeign(t.Context(), seal.Blob{Encoded: encoded}); err != nil || string(got) != rootKey {
			t.Errorf("%s: %q, %v", name.Describe(), got, err)
		}
	}
}
