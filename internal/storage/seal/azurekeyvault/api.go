package azurekeyvault

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/restkms"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

const (
	apiVersion    = "7.4"
	wrapAlgorithm = "RSA-OAEP-256"
	signAlgorithm = "PS256"
)

// errNotFound means that the vault lacks the key, or the requested version of it.
var errNotFound = fmt.Errorf("%w", seal.ErrNoKey)

// base64URL is binary data in Key Vault's JSON.
type base64URL []byte

func (b base64URL) MarshalText() ([]byte, error) {
	return base64.RawURLEncoding.AppendEncode(nil, b), nil
}

func (b *base64URL) UnmarshalText(text []byte) (err error) {
	*b, err = base64.RawURLEncoding.DecodeString(strings.TrimRight(string(text), "="))
	return err
}

type request struct {
	Algorithm string    `json:"alg"`
	Value     base64URL `json:"value"`
	Digest    base64URL `json:"digest,omitempty"`
}

type result struct {
	KeyID string    `json:"kid"`
	Value base64URL `json:"value"`
}

// wrapKey uses the key's current version.
func (s *Seal) wrapKey(ctx context.Context, dataKey []byte) (ciphertext []byte, version string, err error) {
	var out result
	if err := s.call(ctx, "", "wrapkey", request{Algorithm: wrapAlgorithm, Value: dataKey}, &out); err != nil {
		return nil, "", err
	}

	// The host is not compared: behind an endpoint, the vault still uses its own name.
	key, version := path.Split(out.KeyID)
	isConfiguredKey := strings.HasSuffix(strings.ToLower(key), "/keys/"+strings.ToLower(s.key)+"/")
	if len(out.Value) == 0 || !restkms.ValidVersion(version) || !isConfiguredKey {
		return nil, "", s.wrapError("wrapkey", restkms.BadResponse(s.vault, "no ciphertext, or an unexpected key ID"))
	}
	return out.Value, version, nil
}

func (s *Seal) unwrapKey(ctx context.Context, version string, ciphertext []byte) (secret.Bytes, error) {
	var out result
	if err := s.call(ctx, version, "unwrapkey", request{Algorithm: wrapAlgorithm, Value: ciphertext}, &out); err != nil {
		return nil, err
	}

	if len(out.Value) != secret.KeySize {
		clear(out.Value)
		return nil, s.wrapError("unwrapkey", restkms.BadResponse(s.vault, "a data key of the wrong size"))
	}
	return secret.Bytes(out.Value), nil
}

func (s *Seal) sign(ctx context.Context, version string, message []byte) ([]byte, error) {
	var out result
	digest := sha256.Sum256(message)
	err := s.call(ctx, version, "sign", request{Algorithm: signAlgorithm, Value: digest[:]}, &out)
	return out.Value, err
}

func (s *Seal) verify(ctx context.Context, version string, message, signature []byte) error {
	if len(signature) == 0 {
		return s.wrapError("verify", fmt.Errorf("%w: the stored copy of the unseal key has no signature, but signed = true is set. "+
			"If the copy was stored before you added that setting, remove the setting. "+
			"If the copy was stored later, the data may be forged", secret.ErrOpen))
	}

	var out struct {
		Valid *bool `json:"value"`
	}
	digest := sha256.Sum256(message)
	if err := s.call(ctx, version, "verify", request{Algorithm: signAlgorithm, Value: signature, Digest: digest[:]}, &out); err != nil {
		return err
	}

	switch {
	case out.Valid == nil:
		return s.wrapError("verify", restkms.BadResponse(s.vault, "no result"))
	case !*out.Valid:
		return s.wrapError("verify", fmt.Errorf("%w: the stored copy of the unseal key has an invalid signature, "+
			"so the data may be forged. Restore a snapshot that you trust", secret.ErrOpen))
	}
	return nil
}

// call runs an operation with a version of the configured key. "" is the current version.
func (s *Seal) call(ctx context.Context, version, operation string, in request, out any) error {
	err := s.client.Post(ctx, s.keyURL()+path.Join("/", version, operation)+"?api-version="+apiVersion, in, out)
	if status, ok := errors.AsType[*restkms.StatusError](err); ok {
		err = explain(status, operation)
	}
	return s.wrapError(operation, err)
}

func explain(e *restkms.StatusError, operation string) error {
	mentionsDisabledKey := e.Status == http.StatusForbidden && strings.Contains(e.Message, "disabled key")
	usesStoredData := operation == "unwrapkey" || operation == "verify"

	switch {
	case e.Code == "KeyDisabled" || mentionsDisabledKey:
		return e.Explain(seal.ErrNoKey, "Enable that version of the key")
	case e.Status == http.StatusForbidden && strings.Contains(e.Message, "expired key"):
		return e.Explain(seal.ErrNoKey, "Rotate the key, or extend its expiry date")
	case e.Status == http.StatusNotFound && e.Code != "":
		return e.Explain(errNotFound, "Check vault_name and key_name. If the key was deleted, recover it with 'az keyvault key recover'")
	case e.Status == http.StatusUnauthorized:
		return e.Explain(seal.ErrRefused, "Check that tenant_id is the key vault's tenant, "+
			"and that the seal's \"resource\" setting is the key vault's DNS suffix")
	case e.Status == http.StatusForbidden:
		return e.Explain(seal.ErrRefused, "Check that the server's identity has permission for "+operation+
			", and that the key permits this operation. Also check the key vault's firewall")
	case e.Status == http.StatusBadRequest && e.Code == "BadParameter" && usesStoredData:
		return e.Explain(secret.ErrOpen, "Configure the seal to use the key that wrapped this data")
	case e.Status == http.StatusBadRequest && e.Code != "":
		return e.Explain(seal.ErrRefused, "Check that the key's type is RSA or RSA-HSM")
	}
	return e.Unexpected()
}
