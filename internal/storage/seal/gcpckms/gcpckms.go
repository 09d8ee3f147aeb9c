// Package gcpckms implements a seal with a symmetric key in Google Cloud KMS. KMS encrypts only a data key: see restkms.Envelope.
package gcpckms

import (
	"cmp"
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"regexp"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/restkms"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Type is the label of the seal's stanza.
const Type = "gcpckms"

const defaultUniverse = "googleapis.com"

// Config names the key and the credentials.
type Config struct {
	Project, Region, KeyRing, CryptoKey string

	Credentials  string // a path, or the JSON itself; "": the metadata server
	Universe     string // "": googleapis.com
	QuotaProject string // "": from the credentials, if set there
	Endpoint     string // "": https://cloudkms.UNIVERSE

	Transport http.RoundTripper // nil, except in tests
}

// Seal implements seal.Auto and seal.Foreign.
type Seal struct {
	name     string // of the CryptoKey
	endpoint string
	client   *restkms.Client
}

// KeyName identifies the configured key. It includes a non-default endpoint, so that key holders see it before they consent.
func (c Config) KeyName() string {
	if endpoint, err := c.endpoint(); err == nil && endpoint != "https://cloudkms."+defaultUniverse {
		return c.resourceName() + " at " + endpoint
	}
	return c.resourceName()
}

func (c Config) endpoint() (string, error) {
	return restkms.ParseEndpoint(cmp.Or(c.Endpoint, "https://cloudkms."+c.universe()))
}

func (c Config) universe() string { return cmp.Or(c.Universe, defaultUniverse) }

func (c Config) resourceName() string {
	return "projects/" + c.Project + "/locations/" + c.Region + "/keyRings/" + c.KeyRing + "/cryptoKeys/" + c.CryptoKey
}

// New validates c without network or file access.
func New(c Config) (*Seal, error) {
	// Older project IDs have the form example.com:name.
	segment := regexp.MustCompile(`^[0-9A-Za-z_-][0-9A-Za-z_.:-]{0,127}$`)
	for _, p := range []struct{ name, value, env string }{
		{"project", c.Project, "GOOGLE_PROJECT"},
		{"region", c.Region, "GOOGLE_REGION"},
		{"key_ring", c.KeyRing, "VAULT_GCPCKMS_SEAL_KEY_RING"},
		{"crypto_key", c.CryptoKey, "VAULT_GCPCKMS_SEAL_CRYPTO_KEY"},
	} {
		if p.value == "" {
			return nil, fmt.Errorf("%s is missing: set it in the seal stanza, or set %s", p.name, p.env)
		}
		if !segment.MatchString(p.value) {
			return nil, fmt.Errorf("%s must be the short name, without slashes or spaces", p.name)
		}
	}

	endpoint, err := c.endpoint()
	if err != nil && c.Endpoint == "" {
		return nil, errors.New("GOOGLE_CLOUD_UNIVERSE_DOMAIN must be a domain name, such as googleapis.com")
	}
	if err != nil {
		return nil, fmt.Errorf("endpoint: %w", err)
	}
	return &Seal{c.resourceName(), endpoint, restkms.NewClient(c.Transport, c.identity())}, nil
}

func (s *Seal) Type() string { return Type }

// Wrap also unwraps the result: an identity that may only encrypt would lock the operator out.
func (s *Seal) Wrap(ctx context.Context, key []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, restkms.Timeout)
	defer cancel()

	dataKey := secret.NewKey()
	defer dataKey.Zero()
	ciphertext, version, err := s.encrypt(ctx, dataKey)
	if err != nil {
		return nil, err
	}

	decrypted, err := s.decrypt(ctx, ciphertext, restkms.Purpose(Type))
	defer decrypted.Zero()
	mismatch := err == nil && subtle.ConstantTimeCompare(decrypted, dataKey) != 1
	if mismatch || errors.Is(err, secret.ErrOpen) {
		return nil, s.wrapError("encrypt", restkms.BadResponse(s.endpoint, "a ciphertext that does not decrypt to the original key"))
	}
	if err != nil {
		return nil, err
	}

	e := restkms.Envelope{Key: s.name, Version: version, DataKey: ciphertext}
	if err := e.Seal(Type, dataKey, key); err != nil {
		return nil, err
	}
	return e.Marshal(Type)
}

// Unwrap sends no key version, because Cloud KMS finds it in the ciphertext.
func (s *Seal) Unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, restkms.Timeout)
	defer cancel()

	e, err := restkms.ParseEnvelope(Type, wrapped)
	if err != nil {
		return nil, s.wrapError("decrypt", err)
	}

	dataKey, err := s.decrypt(ctx, e.DataKey, restkms.Purpose(Type))
	if err != nil && e.Key != s.name {
		return nil, fmt.Errorf("%w. The stored copy of the unseal key was wrapped with the KMS key %.300q", err, e.Key)
	}
	if err != nil {
		return nil, err
	}
	defer dataKey.Zero()

	key, err := e.Open(Type, s.endpoint, dataKey)
	return key, s.wrapError("decrypt", err)
}

// Stale finds the primary version by encrypting zeros, which needs no permission to read the key's metadata.
func (s *Seal) Stale(ctx context.Context, wrapped []byte) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, restkms.Timeout)
	defer cancel()

	e, err := restkms.ParseEnvelope(Type, wrapped)
	if err != nil {
		return false, s.wrapError("decrypt", err)
	}

	_, primary, err := s.encrypt(ctx, make([]byte, secret.KeySize))
	if err != nil {
		return false, err
	}
	return primary != e.Version, nil
}

// UnwrapForeign also reads Vault's oldest format, in which Cloud KMS encrypted the value without a data key.
func (s *Seal) UnwrapForeign(ctx context.Context, b seal.Blob) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, restkms.Timeout)
	defer cancel()

	ciphertext := b.WrappedKey
	if len(ciphertext) == 0 {
		ciphertext = b.Ciphertext
	}

	plaintext, err := s.decrypt(ctx, ciphertext, nil)
	if errors.Is(err, secret.ErrOpen) && b.KeyID != "" {
		err = fmt.Errorf("%w. The stored metadata says that the data was encrypted with the key %.300q", err, b.KeyID)
	}
	return plaintext, err
}

// wrapError adds the operation and the key to a non-nil err.
func (s *Seal) wrapError(operation string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("seal: gcpckms: %s with %s: %w", operation, s.name, err)
}
