package gcpckms

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/restkms"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// request is the body of cryptoKeys.encrypt and cryptoKeys.decrypt. Google's JSON has 64-bit integers as strings.
type request struct {
	Plaintext        []byte `json:"plaintext,omitempty"`
	PlaintextCRC32C  string `json:"plaintextCrc32c,omitempty"`
	Ciphertext       []byte `json:"ciphertext,omitempty"`
	CiphertextCRC32C string `json:"ciphertextCrc32c,omitempty"`
	AAD              []byte `json:"additionalAuthenticatedData,omitempty"`
	AADCRC32C        string `json:"additionalAuthenticatedDataCrc32c,omitempty"`
}

type response struct {
	Name              string      `json:"name"`
	Plaintext         []byte      `json:"plaintext"`
	PlaintextCRC32C   json.Number `json:"plaintextCrc32c"`
	Ciphertext        []byte      `json:"ciphertext"`
	CiphertextCRC32C  json.Number `json:"ciphertextCrc32c"`
	VerifiedPlaintext bool        `json:"verifiedPlaintextCrc32c"`
	VerifiedAAD       bool        `json:"verifiedAdditionalAuthenticatedDataCrc32c"`
}

func checksum(b []byte) string { return strconv.FormatUint(uint64(restkms.CRC32C(b)), 10) }

// encrypt uses the key's primary version.
func (s *Seal) encrypt(ctx context.Context, plaintext []byte) (ciphertext []byte, version string, err error) {
	aad := restkms.Purpose(Type)
	out, err := s.call(ctx, "encrypt", request{
		Plaintext:       plaintext,
		PlaintextCRC32C: checksum(plaintext),
		AAD:             aad,
		AADCRC32C:       checksum(aad),
	})
	if err != nil {
		return nil, "", err
	}

	// The response may name the project by its ID or by its number.
	_, inProject, _ := strings.Cut(s.name, "/locations/")
	_, version, _ = strings.Cut(out.Name, "/locations/"+inProject+"/cryptoKeyVersions/")

	switch {
	case !out.VerifiedPlaintext || !out.VerifiedAAD:
		err = restkms.BadResponse(s.endpoint, "no confirmation that it verified the request's checksums")
	case len(out.Ciphertext) == 0 || out.CiphertextCRC32C.String() != checksum(out.Ciphertext):
		err = restkms.BadResponse(s.endpoint, "a ciphertext that does not match its checksum")
	case !restkms.ValidVersion(version):
		err = restkms.BadResponse(s.endpoint, "the name of another key")
	}
	return out.Ciphertext, version, s.wrapError("encrypt", err)
}

func (s *Seal) decrypt(ctx context.Context, ciphertext, aad []byte) (secret.Bytes, error) {
	in := request{Ciphertext: ciphertext, CiphertextCRC32C: checksum(ciphertext)}
	if len(aad) > 0 {
		in.AAD, in.AADCRC32C = aad, checksum(aad)
	}

	out, err := s.call(ctx, "decrypt", in)
	if err != nil {
		return nil, err
	}

	if len(out.Plaintext) == 0 || out.PlaintextCRC32C.String() != checksum(out.Plaintext) {
		clear(out.Plaintext)
		return nil, s.wrapError("decrypt", restkms.BadResponse(s.endpoint, "a plaintext that does not match its checksum"))
	}
	return out.Plaintext, nil
}

func (s *Seal) call(ctx context.Context, method string, in request) (out response, err error) {
	err = s.client.Post(ctx, s.endpoint+"/v1/"+s.name+":"+method, in, &out)
	if status, ok := errors.AsType[*restkms.StatusError](err); ok {
		err = explain(status)
	}
	return out, s.wrapError(method, err)
}

func explain(e *restkms.StatusError) error {
	switch {
	case e.Status == http.StatusUnauthorized:
		return e.Explain(seal.ErrRefused,
			"Check that this machine's clock is correct, and that the service account and its key are enabled")
	case e.Status == http.StatusForbidden:
		return e.Explain(seal.ErrRefused, "Grant roles/cloudkms.cryptoKeyEncrypterDecrypter on the key to the server's identity")
	case e.Code == "NOT_FOUND":
		return e.Explain(seal.ErrNoKey, "Check project, region, key_ring and crypto_key")
	case e.Code == "FAILED_PRECONDITION" && strings.Contains(e.Message, "is not enabled"):
		return e.Explain(seal.ErrNoKey, "Enable that key version. If it is scheduled for destruction, restore it first")
	case e.Code == "FAILED_PRECONDITION":
		return e.Explain(seal.ErrRefused,
			"Check that the project has billing enabled. The key must be a symmetric encryption key and must have a primary version")
	case e.Code == "INVALID_ARGUMENT" && strings.HasPrefix(e.Message, "Decryption failed"):
		return e.Explain(secret.ErrOpen, "Configure the seal to use the key that encrypted this data")
	}
	return e.Unexpected()
}
