package diskcache

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
)

const (
	header          = "strongroom agent cache 1\n"
	saltSize        = 32
	keySize         = 32
	fingerprintSize = 16
	preambleSize    = len(header) + saltSize + fingerprintSize
)

var (
	errWrongKey = errors.New("the file was encrypted with a different service account token")
	errDamaged  = errors.New("the file is corrupt or is not an agent cache")
)

// deriveKey derives the key for one file, and a fingerprint of that key. A reader uses the fingerprint to detect a wrong key.
func deriveKey(secret, salt []byte) (aead cipher.AEAD, fingerprint []byte, err error) {
	key, err := hkdf.Key(sha256.New, secret, salt, "strongroom agent cache", keySize+fingerprintSize)
	if err != nil {
		return nil, nil, err
	}
	defer clear(key[:keySize])

	block, err := aes.NewCipher(key[:keySize])
	if err != nil {
		return nil, nil, err
	}
	aead, err = cipher.NewGCM(block)
	return aead, key[keySize:], err
}

func seal(plaintext, secret []byte) ([]byte, error) {
	salt := make([]byte, saltSize)
	_, _ = rand.Read(salt) // never fails
	aead, fingerprint, err := deriveKey(secret, salt)
	if err != nil {
		return nil, err
	}

	preamble := append(append([]byte(header), salt...), fingerprint...)
	nonce := make([]byte, aead.NonceSize()) // the key is used only once, so a zero nonce is safe
	return aead.Seal(preamble, nonce, plaintext, preamble), nil
}

func open(sealed, secret []byte) ([]byte, error) {
	if len(sealed) < preambleSize || !bytes.HasPrefix(sealed, []byte(header)) {
		return nil, errDamaged
	}
	preamble, ciphertext := sealed[:preambleSize], sealed[preambleSize:]

	salt := preamble[len(header) : len(header)+saltSize]
	aead, fingerprint, err := deriveKey(secret, salt)
	if err != nil {
		return nil, err
	}
	if subtle.ConstantTimeCompare(fingerprint, preamble[preambleSize-fingerprintSize:]) != 1 {
		return nil, errWrongKey
	}

	plaintext, err := aead.Open(nil, make([]byte, aead.NonceSize()), ciphertext, preamble)
	if err != nil {
		return nil, errDamaged
	}
	return plaintext, nil
}
