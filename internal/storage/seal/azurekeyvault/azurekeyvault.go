// Package azurekeyvault implements a seal with an RSA key in Azure Key Vault or Managed HSM.
//
// Anyone with the public key can wrap a key of their choice, so a successful unwrap does not prove who stored the copy.
// Only a signature does: see Config.Signed. It is optional, because identities set up for Vault may lack permission to sign.
package azurekeyvault

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/restkms"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Type is the label of the seal's stanza.
const Type = "azurekeyvault"

// Seal implements seal.Auto and seal.Foreign.
type Seal struct {
	vault, key string // the vault's URL and the key's name
	signed     bool
	client     *restkms.Client
}

// New validates c without network or file access.
func New(c Config) (*Seal, error) {
	resource, authority, err := c.cloud()
	if err != nil {
		return nil, err
	}

	vault, err := c.vaultURL(resource)
	if err != nil {
		return nil, err
	}

	identity, err := c.Credentials.identity(resource, authority)
	if err != nil {
		return nil, err
	}
	return &Seal{vault, c.Key, c.Signed, restkms.NewClient(c.Transport, identity)}, nil
}

func (s *Seal) Type() string { return Type }

func (s *Seal) keyURL() string { return s.vault + "/keys/" + s.key }

// Wrap also unwraps the result: the API has no checksums, and an identity that may only wrap would lock the operator out.
func (s *Seal) Wrap(ctx context.Context, key []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, restkms.Timeout)
	defer cancel()

	dataKey := secret.NewKey()
	defer dataKey.Zero()
	ciphertext, version, err := s.wrapKey(ctx, dataKey)
	if err != nil {
		return nil, err
	}

	e := &restkms.Envelope{Key: s.keyURL(), Version: version, DataKey: ciphertext}
	if err := e.Seal(Type, dataKey, key); err != nil {
		return nil, err
	}
	if s.signed {
		e.Signature, err = s.sign(ctx, version, e.Signed(Type))
		if err != nil {
			return nil, err
		}
	}

	unwrapped, err := s.open(ctx, e)
	defer clear(unwrapped)
	mismatch := err == nil && subtle.ConstantTimeCompare(unwrapped, key) != 1
	if mismatch || errors.Is(err, secret.ErrOpen) {
		return nil, s.wrapError("wrapkey", restkms.BadResponse(s.vault, "a wrapped key that does not unwrap to the original key"))
	}
	if err != nil {
		return nil, err
	}

	return e.Marshal(Type)
}

// Unwrap always uses the configured key, so a key that was restored to another vault still works.
func (s *Seal) Unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, restkms.Timeout)
	defer cancel()

	e, err := restkms.ParseEnvelope(Type, wrapped)
	if err != nil {
		return nil, s.wrapError("unwrapkey", err)
	}

	key, err := s.open(ctx, e)
	if errors.Is(err, errNotFound) && !strings.EqualFold(e.Key, s.keyURL()) {
		return nil, s.wrapError("unwrapkey", fmt.Errorf("%w: the stored copy of the unseal key was wrapped with the key %.300q. "+
			"Configure the seal to use that key", secret.ErrOpen, e.Key))
	}
	return key, err
}

func (s *Seal) open(ctx context.Context, e *restkms.Envelope) ([]byte, error) {
	if s.signed {
		if err := s.verify(ctx, e.Version, e.Signed(Type), e.Signature); err != nil {
			return nil, err
		}
	} else if len(e.Signature) > 0 {
		// Otherwise the next rotation would drop the signature without anybody's consent.
		return nil, s.wrapError("unwrapkey",
			fmt.Errorf("%w: the stored copy of the unseal key is signed. Set signed = true in the seal stanza", secret.ErrOpen))
	}

	dataKey, err := s.unwrapKey(ctx, e.Version, e.DataKey)
	if err != nil {
		return nil, err
	}
	defer dataKey.Zero()

	key, err := e.Open(Type, s.vault, dataKey)
	return key, s.wrapError("unwrapkey", err)
}

// Stale finds the current version by wrapping zeros, which needs no permission to read the public key.
func (s *Seal) Stale(ctx context.Context, wrapped []byte) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, restkms.Timeout)
	defer cancel()

	e, err := restkms.ParseEnvelope(Type, wrapped)
	if err != nil {
		return false, s.wrapError("unwrapkey", err)
	}

	_, current, err := s.wrapKey(ctx, make([]byte, secret.KeySize))
	if err != nil {
		return false, err
	}
	return current != e.Version, nil
}

// UnwrapForeign accepts the wrapped key as base64, from older versions of Vault, or as raw bytes.
func (s *Seal) UnwrapForeign(ctx context.Context, b seal.Blob) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, restkms.Timeout)
	defer cancel()

	if len(b.WrappedKey) == 0 || !restkms.ValidVersion(b.KeyID) {
		return nil, s.wrapError("unwrapkey", fmt.Errorf("%w: the data has no wrapped key, or no valid key version", secret.ErrOpen))
	}

	var ciphertext base64URL
	if err := ciphertext.UnmarshalText(b.WrappedKey); err != nil {
		ciphertext = b.WrappedKey
	}

	dataKey, err := s.unwrapKey(ctx, b.KeyID, ciphertext)
	if errors.Is(err, errNotFound) {
		err = fmt.Errorf("%w. The data needs version %s of the key", err, b.KeyID)
	}
	return dataKey, err
}

// wrapError adds the operation and the key to a non-nil err.
func (s *Seal) wrapError(operation string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("seal: azurekeyvault: %s with %s: %w", operation, s.keyURL(), err)
}
