// Package oidc implements the named keys that sign identity tokens, and the templates for their claims. It does not handle
// requests or decide who may get a token.
package oidc

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/go-jose/go-jose/v4"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/storage"
)

// DefaultKey is the name of the key that every namespace has. That key is not written to storage until its first use.
const DefaultKey = "default"

const (
	minRotationPeriod = time.Minute
	// maxVerificationPeriods is the longest verification TTL, as a multiple of the rotation period. maxRetiredPairs limits the
	// number of retired pairs per key.
	maxVerificationPeriods = 10
	maxRetiredPairs        = 100
)

func Algorithms() []string {
	return []string{"RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "EdDSA"}
}

// Key is the stored form of a named key. A loaded Key is shared and must not be modified. Times are Unix seconds.
type Key struct {
	Algorithm       string   `json:"algorithm" default:"RS256" enum:"RS256,RS384,RS512,ES256,ES384,ES512,EdDSA" help:"Signing algorithm."`
	RotationPeriod  int64    `json:"rotation_period" param:",seconds" default:"24h" help:"How often to rotate the key pair." answer:"Seconds."`
	VerificationTTL int64    `json:"verification_ttl" param:",seconds" default:"24h" help:"How long a public key stays published after it is rotated out." answer:"Seconds."`
	AllowedClients  []string `json:"allowed_client_ids" help:"Client IDs of the roles and clients that may use the key. \"*\" allows all."`

	Current Pair `json:"signs" param:"-"`
	// Next becomes Current at the next rotation. Its public key is published early, so that verifiers already have it.
	Next         Pair   `json:"next" param:"-"`
	Retired      []Pair `json:"old,omitempty" param:"-"`
	NextRotation int64  `json:"rotates" param:"-"` // time of the next rotation

	signer crypto.Signer // private key of the current pair
}

// Pair is a key pair. A retired pair keeps only its public key.
type Pair struct {
	ID        string `json:"id"`
	Algorithm string `json:"algorithm"`
	Private   []byte `json:"private,omitempty"` // PKCS #8
	Public    []byte `json:"public"`            // PKIX
	Expires   int64  `json:"until,omitempty"`   // when the public key expires; 0 until the pair is retired
}

// KeyCache loads and caches the named keys of all namespaces. It is safe for concurrent use.
type KeyCache struct{ cache *storage.Cache[*Key] }

func NewKeyCache() *KeyCache { return &KeyCache{storage.NewCache[*Key](256)} }

const keyPrefix = "oidc/key/"

// Load returns the named key of namespace ns, or nil if it does not exist. The v argument is the namespace's storage. If the name is
// DefaultKey and that key has not been stored yet, Load returns a key that has no key pairs.
func (k *KeyCache) Load(ctx context.Context, v storage.View, ns, name string) (*Key, error) {
	key, _, err := k.cache.Get(ctx, v, keyPrefix+name, ns+"/"+name, decodeKey)
	if err != nil {
		return key, err
	}

	if key == nil && name == DefaultKey {
		key = param.New[Key]()
		key.AllowedClients = []string{"*"}
	}
	return key, nil
}

// ListKeys returns the names of the keys in v, including the default key.
func ListKeys(ctx context.Context, v storage.View) ([]string, error) {
	names, err := v.List(ctx, keyPrefix, "", 0)
	if err != nil {
		return names, err
	}

	if !slices.Contains(names, DefaultKey) {
		names = append(names, DefaultKey)
		slices.Sort(names)
	}
	return names, nil
}

func decodeKey(b []byte) (*Key, error) {
	k := new(Key)
	if err := json.Unmarshal(b, k); err != nil {
		return nil, fmt.Errorf("oidc: decode a key: %w", err)
	}

	private, err := x509.ParsePKCS8PrivateKey(k.Current.Private)
	if err != nil {
		return nil, fmt.Errorf("oidc: decode the private key of %s: %w", k.Current.ID, err)
	}
	k.signer = private.(crypto.Signer) // every supported key type is a Signer
	return k, nil
}

// HasPairs reports whether k's key pairs have been generated.
func (k *Key) HasPairs() bool { return k.Current.ID != "" }

func (k *Key) Validate() error {
	period := time.Duration(k.RotationPeriod) * time.Second
	verificationTTL := time.Duration(k.VerificationTTL) * time.Second
	switch {
	case !slices.Contains(Algorithms(), k.Algorithm):
		return engine.Invalidf("unknown signing algorithm %q: it must be one of %v", k.Algorithm, Algorithms())
	case period < minRotationPeriod:
		return engine.Invalidf("rotation_period must be at least one minute")
	case verificationTTL > maxVerificationPeriods*period:
		return engine.Invalidf("verification_ttl cannot be longer than %d times rotation_period", maxVerificationPeriods)
	}
	return nil
}

// NewPair generates a key pair for an algorithm that Validate accepts. Generating an RSA key takes a few hundred milliseconds.
func NewPair(algorithm string) (Pair, error) {
	private, err := generatePrivateKey(algorithm)
	if err != nil {
		return Pair{}, fmt.Errorf("oidc: generate a key: %w", err)
	}

	p := Pair{ID: uuid.NewV4().String(), Algorithm: algorithm}
	p.Private, err = x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return p, err
	}
	p.Public, err = x509.MarshalPKIXPublicKey(private.Public())
	return p, err
}

func generatePrivateKey(algorithm string) (crypto.Signer, error) {
	switch algorithm {
	case "ES256":
		return ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	case "ES384":
		return ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	case "ES512":
		return ecdsa.GenerateKey(elliptic.P521(), rand.Reader)
	case "EdDSA":
		_, private, err := ed25519.GenerateKey(rand.Reader)
		return private, err
	}
	return rsa.GenerateKey(rand.Reader, 2048)
}

// Rotated returns a copy of k in which k.Next is the signing pair. The copy's Next field is set to next. The
// public key of the retired pair stays published for verificationTTL.
func (k *Key) Rotated(next Pair, verificationTTL time.Duration, now time.Time) (*Key, error) {
	r := *k
	r.Retired = slices.DeleteFunc(slices.Clone(k.Retired), func(p Pair) bool { return p.Expires <= now.Unix() })

	if verificationTTL > 0 {
		if len(r.Retired) >= maxRetiredPairs {
			return nil, engine.Invalidf("the key already has %d retired key pairs that still verify tokens: "+
				"wait for one to expire, or rotate with verification_ttl=0", len(r.Retired))
		}
		retired := k.Current
		retired.Private = nil
		retired.Expires = now.Add(verificationTTL).Unix()
		r.Retired = append(r.Retired, retired)
	}

	r.Current = k.Next
	r.Next = next
	r.NextRotation = now.Unix() + k.RotationPeriod
	r.signer = nil
	return &r, nil
}

func (k *Key) Put(v storage.View, name string) error { return storage.PutJSON(v, keyPrefix+name, k) }

func DeleteKey(v storage.View, name string) { v.Delete(keyPrefix + name) }

func (k *Key) Allows(clientID string) bool {
	return slices.Contains(k.AllowedClients, "*") || slices.Contains(k.AllowedClients, clientID)
}

func (k *Key) Sign(claims map[string]any) (string, error) {
	if k.signer == nil {
		return "", engine.Errorf(engine.Internal, "the OIDC key has no key pair to sign with")
	}

	payload, err := json.Marshal(claims)
	if err != nil {
		return "", err
	}

	signingKey := jose.SigningKey{
		Algorithm: jose.SignatureAlgorithm(k.Current.Algorithm),
		Key:       jose.JSONWebKey{Key: k.signer, KeyID: k.Current.ID},
	}
	signer, err := jose.NewSigner(signingKey, (&jose.SignerOptions{}).WithType("JWT"))
	if err != nil {
		return "", fmt.Errorf("oidc: %w", err)
	}

	signed, err := signer.Sign(payload)
	if err != nil {
		return "", fmt.Errorf("oidc: sign a token: %w", err)
	}
	return signed.CompactSerialize()
}

// PublicKeys returns the public keys of the current pair, the next pair and all retired pairs that have not expired.
func (k *Key) PublicKeys(now time.Time) ([]jose.JSONWebKey, error) {
	if !k.HasPairs() {
		return nil, nil
	}

	var out []jose.JSONWebKey
	for _, p := range append([]Pair{k.Current, k.Next}, k.Retired...) {
		if p.Expires != 0 && p.Expires <= now.Unix() {
			continue
		}

		public, err := x509.ParsePKIXPublicKey(p.Public)
		if err != nil {
			return nil, fmt.Errorf("oidc: decode the public key of %s: %w", p.ID, err)
		}
		out = append(out, jose.JSONWebKey{Key: public, KeyID: p.ID, Algorithm: p.Algorithm, Use: "sig"})
	}
	return out, nil
}
