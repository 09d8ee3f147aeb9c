package github

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"fmt"

	"github.com/strongroom/strongroom/internal/engine"
)

// proofKey is the storage key of the AES key that encrypts the mount's proofs.
//
// A renewal needs the login's GitHub token, so a proof is that token, encrypted to keep it out of exported token
// records. The API URL is the associated data, so a changed base_url never receives the tokens of earlier logins.
const proofKey = "proof-key"

func ensureProofKey(ctx context.Context, req *engine.Request) error {
	version, err := req.Storage.Version(ctx, proofKey)
	if err != nil {
		return err
	}

	if version == 0 {
		key := make([]byte, 32)
		rand.Read(key)
		req.Storage.Put(proofKey, key)
	}
	return nil
}

func proofCipher(ctx context.Context, req *engine.Request) (cipher.AEAD, error) {
	key, err := req.Storage.Get(ctx, proofKey)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key.Value)
	if err != nil {
		return nil, fmt.Errorf("github: load the key that encrypts stored GitHub tokens: %w", err)
	}
	return cipher.NewGCMWithRandomNonce(block)
}

func encryptProof(ctx context.Context, req *engine.Request, c *config, token engine.Secret) (string, error) {
	aead, err := proofCipher(ctx, req)
	if err != nil {
		return "", err
	}
	return base64.StdEncoding.EncodeToString(aead.Seal(nil, nil, []byte(token), []byte(c.apiURL()))), nil
}

func decryptProof(ctx context.Context, req *engine.Request, c *config, proof string) (engine.Secret, error) {
	aead, err := proofCipher(ctx, req)
	if err != nil {
		return "", err
	}

	ciphertext, err := base64.StdEncoding.DecodeString(proof)
	if err != nil {
		return "", errUnusableProof()
	}
	token, err := aead.Open(nil, nil, ciphertext, []byte(c.apiURL()))
	if err != nil {
		return "", errUnusableProof()
	}
	return engine.Secret(token), nil
}

func errUnusableProof() error {
	return engine.Invalidf("cannot renew the token " +
		"because either base_url has changed since the login or no GitHub token was stored: log in again")
}
