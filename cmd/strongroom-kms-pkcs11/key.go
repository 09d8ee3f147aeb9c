//go:build cgo

package main

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	_ "crypto/sha1" // for rsa_oaep_hash
	_ "crypto/sha256"
	_ "crypto/sha512"
	"math/big"

	"github.com/miekg/pkcs11"
	wrapping "github.com/openbao/go-kms-wrapping/v2"
	"google.golang.org/grpc/status"

	"github.com/strongroom/strongroom/internal/storage/seal/hsmconfig"
)

const (
	gcmNonceSize = 12
	gcmTagBits   = 128
	minRSABits   = 2048
)

// key is an AES key, or the private half of an RSA key.
type key struct {
	name      hsmconfig.KeyName
	mechanism hsmconfig.Mechanism
	handle    pkcs11.ObjectHandle
}

// findKey returns the key for a mechanism. Without a mechanism it prefers an AES key to an RSA key.
func (s *session) findKey(name hsmconfig.KeyName, mechanism hsmconfig.Mechanism) (key, error) {
	kinds := []struct {
		mechanism      hsmconfig.Mechanism
		class, keyType uint
	}{
		{hsmconfig.AESGCM, pkcs11.CKO_SECRET_KEY, pkcs11.CKK_AES},
		{hsmconfig.RSAOAEP, pkcs11.CKO_PRIVATE_KEY, pkcs11.CKK_RSA},
	}

	for _, kind := range kinds {
		if mechanism != hsmconfig.AnyMechanism && mechanism != kind.mechanism {
			continue
		}

		handle, found, err := s.findObject(name, kind.class, kind.keyType)
		k := key{name, kind.mechanism, handle}
		if err != nil {
			return k, err
		}
		if found {
			return k, nil
		}
	}
	return key{}, status.Errorf(codeNoKey, "the token has no %s key with %s: create or restore the key, or correct key_label and key_id",
		mechanism.KeyType(), name.Describe())
}

func (s *session) findObject(name hsmconfig.KeyName, class, keyType uint) (pkcs11.ObjectHandle, bool, error) {
	template := []*pkcs11.Attribute{pkcs11.NewAttribute(pkcs11.CKA_CLASS, class), pkcs11.NewAttribute(pkcs11.CKA_KEY_TYPE, keyType)}
	if name.Label != "" {
		template = append(template, pkcs11.NewAttribute(pkcs11.CKA_LABEL, name.Label))
	}
	if name.ID != "" {
		template = append(template, pkcs11.NewAttribute(pkcs11.CKA_ID, name.ID))
	}

	if err := s.lib.FindObjectsInit(s.handle, template); err != nil {
		return 0, false, tokenError("search for the key", err)
	}
	defer s.lib.FindObjectsFinal(s.handle)

	found, _, err := s.lib.FindObjects(s.handle, 2) // two are enough to detect an ambiguous name
	if err != nil {
		return 0, false, tokenError("search for the key", err)
	}

	switch {
	case len(found) > 1:
		return 0, false, status.Errorf(codeSettings, "the token has several keys with %s: give the newer keys a different label",
			name.Describe())
	case len(found) == 0:
		return 0, false, nil
	}
	return found[0], true, nil
}

func (s *session) encrypt(k key, plaintext, aad []byte) (*wrapping.BlobInfo, error) {
	blob := &wrapping.BlobInfo{KeyInfo: &wrapping.KeyInfo{KeyId: k.name.String(), Mechanism: uint64(k.mechanism)}}
	var err error
	if k.mechanism == hsmconfig.RSAOAEP {
		if len(aad) > 0 {
			return nil, status.Error(codeSettings, "RSA keys do not support associated data: use an AES key")
		}
		blob.Ciphertext, err = s.encryptRSA(k, plaintext)
		return blob, err
	}

	nonce := make([]byte, gcmNonceSize)
	rand.Read(nonce)
	blob.Ciphertext, blob.Iv, err = s.encryptGCM(k, nonce, plaintext, aad)
	if status.Code(err) == codeSettings {
		// Some tokens, such as AWS CloudHSM, accept only a zeroed buffer, and generate the nonce into it.
		// If it stays zero, the ciphertext is discarded: that nonce would repeat.
		zero := make([]byte, gcmNonceSize)
		ciphertext, usedNonce, retryErr := s.encryptGCM(k, zero, plaintext, aad)
		if retryErr == nil && !bytes.Equal(usedNonce, zero) {
			blob.Ciphertext, blob.Iv = ciphertext, usedNonce
			return blob, nil
		}
	}
	return blob, err
}

// encryptGCM also returns the nonce that was used, because some tokens replace it with their own.
func (s *session) encryptGCM(k key, nonce, plaintext, aad []byte) (ciphertext, usedNonce []byte, err error) {
	params := pkcs11.NewGCMParams(nonce, aad, gcmTagBits)
	defer params.Free()
	ciphertext, err = s.encryptOnToken(pkcs11.NewMechanism(pkcs11.CKM_AES_GCM, params), k.handle, plaintext)
	return ciphertext, params.IV(), err
}

func (s *session) encryptOnToken(m *pkcs11.Mechanism, object pkcs11.ObjectHandle, plaintext []byte) ([]byte, error) {
	if err := s.lib.EncryptInit(s.handle, []*pkcs11.Mechanism{m}, object); err != nil {
		return nil, tokenError("encrypt", err)
	}

	ciphertext, err := s.lib.Encrypt(s.handle, plaintext)
	if err != nil {
		return nil, tokenError("encrypt", err)
	}
	return ciphertext, nil
}

func (s *session) encryptRSA(k key, plaintext []byte) ([]byte, error) {
	// Prefer the private key's attributes: anybody may be able to create a public key with the same label.
	public := s.readPublicKey(k.handle)
	var publicHandle pkcs11.ObjectHandle
	if public == nil || s.config.EncryptOnToken {
		handle, found, err := s.findObject(k.name, pkcs11.CKO_PUBLIC_KEY, pkcs11.CKK_RSA)
		if err != nil {
			return nil, err
		}

		stored := s.readPublicKey(handle)
		isMissing := !found || stored == nil
		isOtherKey := public != nil && stored != nil && !public.Equal(stored)
		if isMissing || isOtherKey {
			return nil, status.Errorf(codeNoKey, "the token has no public key for the private key with %s: "+
				"import the public key with the same label and ID", k.name.Describe())
		}
		public, publicHandle = stored, handle
	}

	if bits := public.N.BitLen(); bits < minRSABits {
		return nil, status.Errorf(codeSettings, "the RSA key has %d bits: use one with at least %d", bits, minRSABits)
	}

	if s.config.EncryptOnToken {
		return s.encryptOnToken(oaep(s.config.OAEPHash), publicHandle, plaintext)
	}
	return rsa.EncryptOAEP(s.config.OAEPHash.New(), rand.Reader, public, plaintext, nil)
}

// readPublicKey returns nil if the object does not reveal its modulus and exponent.
func (s *session) readPublicKey(object pkcs11.ObjectHandle) *rsa.PublicKey {
	values, err := s.lib.GetAttributeValue(s.handle, object, []*pkcs11.Attribute{
		pkcs11.NewAttribute(pkcs11.CKA_MODULUS, nil),
		pkcs11.NewAttribute(pkcs11.CKA_PUBLIC_EXPONENT, nil),
	})
	if err != nil || len(values) != 2 {
		return nil
	}

	n := new(big.Int).SetBytes(values[0].Value)
	e := new(big.Int).SetBytes(values[1].Value)
	if n.Sign() == 0 || e.Sign() == 0 || e.BitLen() > 31 {
		return nil
	}
	return &rsa.PublicKey{N: n, E: int(e.Int64())}
}

func oaep(hash crypto.Hash) *pkcs11.Mechanism {
	ids := map[crypto.Hash]struct{ hash, mgf uint }{
		crypto.SHA1:   {pkcs11.CKM_SHA_1, pkcs11.CKG_MGF1_SHA1},
		crypto.SHA224: {pkcs11.CKM_SHA224, pkcs11.CKG_MGF1_SHA224},
		crypto.SHA256: {pkcs11.CKM_SHA256, pkcs11.CKG_MGF1_SHA256},
		crypto.SHA384: {pkcs11.CKM_SHA384, pkcs11.CKG_MGF1_SHA384},
		crypto.SHA512: {pkcs11.CKM_SHA512, pkcs11.CKG_MGF1_SHA512},
	}[hash]
	return pkcs11.NewMechanism(pkcs11.CKM_RSA_PKCS_OAEP, pkcs11.NewOAEPParams(ids.hash, ids.mgf, pkcs11.CKZ_DATA_SPECIFIED, nil))
}

// decrypt uses a round trip to distinguish a wrong key from a failing token, because tokens disagree on the error for a wrong key.
func (s *session) decrypt(k key, blob *wrapping.BlobInfo, aad []byte) ([]byte, error) {
	if plaintext, err := s.decryptWithHash(k, blob, aad, s.config.OAEPHash); err == nil {
		return plaintext, nil
	}

	if k.mechanism == hsmconfig.RSAOAEP {
		// The ciphertext does not record its hash, and a rotation may have changed rsa_oaep_hash.
		for _, hash := range hsmconfig.OAEPHashes() {
			if plaintext, err := s.decryptWithHash(k, blob, aad, hash); err == nil {
				return plaintext, nil
			}
		}
	}

	if err := s.checkRoundTrip(k); err != nil {
		return nil, err
	}

	// The first failure may have been transient.
	if plaintext, err := s.decryptWithHash(k, blob, aad, s.config.OAEPHash); err == nil {
		return plaintext, nil
	}
	return nil, status.Errorf(codeOtherKey, "the key with %s did not encrypt this data, although it works: "+
		"restore the original key, or use the PKCS#11 token that holds it", k.name.Describe())
}

// checkRoundTrip fails unless the token can encrypt and decrypt with k.
func (s *session) checkRoundTrip(k key) error {
	const probe = "round trip"
	encrypted, err := s.encrypt(k, []byte(probe), nil)
	if err != nil {
		return err
	}

	decrypted, err := s.decryptWithHash(k, encrypted, nil, s.config.OAEPHash)
	if err != nil {
		return tokenError("decrypt", err)
	}
	if string(decrypted) != probe {
		return status.Error(codeUnreachable,
			"the token cannot decrypt data that it has just encrypted: check the token and its library")
	}
	return nil
}

// decryptWithHash makes one attempt. An AES key ignores hash, and an RSA key ignores aad.
func (s *session) decryptWithHash(k key, blob *wrapping.BlobInfo, aad []byte, hash crypto.Hash) ([]byte, error) {
	m := oaep(hash)
	if k.mechanism == hsmconfig.AESGCM {
		params := pkcs11.NewGCMParams(blob.Iv, aad, gcmTagBits)
		defer params.Free()
		m = pkcs11.NewMechanism(pkcs11.CKM_AES_GCM, params)
	}

	if err := s.lib.DecryptInit(s.handle, []*pkcs11.Mechanism{m}, k.handle); err != nil {
		return nil, err
	}
	return s.lib.Decrypt(s.handle, blob.Ciphertext)
}
