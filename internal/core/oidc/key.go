// Package oidc owns what is said of callers to others in signed tokens: the named keys that sign them, and the templates of their
// claims. It knows no request, and who may have a token is not its affair.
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

	"github.com/go-jose/go-jose/v4"
	"github.com/google/uuid"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/param"
	"github.com/strongroom/strongroom/internal/storage"
)

// DefaultKey is the key that every namespace has. It is stored once something uses it.
const DefaultKey = "default"

const (
	minRotationPeriod = time.Minute
	// maxVerificationPeriods is how many rotation periods a key verifies at most, and maxOld how many former pairs it has.
	maxVerificationPeriods = 10
	maxRetiredPairs        = 100
)

// Algorithms are those by which keys sign.
func Algorithms() []string {
	return []string{"RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "EdDSA"}
}

// Key is a named key as it is stored. A read Key is shared, and never changed. Times are Unix seconds.
type Key struct {
	Algorithm       string   `json:"algorithm" default:"RS256" enum:"RS256,RS384,RS512,ES256,ES384,ES512,EdDSA" help:"Algorithm of the signatures."`
	RotationPeriod  int64    `json:"rotation_period" param:",seconds" default:"24h" help:"Time after which another key pair signs." answer:"Seconds."`
	VerificationTTL int64    `json:"verification_ttl" param:",seconds" default:"24h" help:"Time for which a public key is published once its pair signs no more." answer:"Seconds."`
	AllowedClients  []string `json:"allowed_client_ids" help:"Client IDs of the roles and clients that may use the key; \"*\": all."`

	Signs   Pair   `json:"signs" param:"-"`
	Next    Pair   `json:"next" param:"-"` // signs after the next rotation; published already, so that nobody meets an unknown key
	Old     []Pair `json:"old,omitempty" param:"-"`
	Rotates int64  `json:"rotates" param:"-"` // when Next takes the place of Signs

	signer crypto.Signer // of Signs
}

// Pair is a key pair, or only its public half once it signs no more.
type Pair struct {
	ID        string `json:"id"`
	Algorithm string `json:"algorithm"`
	Private   []byte `json:"private,omitempty"` // PKCS #8
	Public    []byte `json:"public"`            // PKIX
	Until     int64  `json:"until,omitempty"`   // when it verifies no more; 0: not known yet
}

// KeyCache reads the named keys of all namespaces. Safe for concurrent use.
type KeyCache struct{ cache *storage.Cache[*Key] }

// NewKeyCache keeps some hundred keys ready to sign.
func NewKeyCache() *KeyCache { return &KeyCache{storage.NewCache[*Key](256)} }

const keyPrefix = "oidc/key/"

// Load returns the key of that name in namespace ns, whose storage is v; nil if there is none. The default key has no pairs until Put.
func (k *KeyCache) Load(ctx context.Context, v storage.View, ns, name string) (*Key, error) {
	key, _, err := k.cache.Get(ctx, v, keyPrefix+name, ns+"/"+name, decodeKey)
	if err == nil && key == nil && name == DefaultKey {
		key = param.New[Key]()
		key.AllowedClients = []string{"*"}
	}
	return key, err
}

// ListKeys lists the keys in v.
func ListKeys(ctx context.Context, v storage.View) ([]string, error) {
	names, err := v.List(ctx, keyPrefix, "", 0)
	if err == nil && !slices.Contains(names, DefaultKey) {
		names = append(names, DefaultKey)
		slices.Sort(names)
	}
	return names, err
}

func decodeKey(b []byte) (*Key, error) {
	k := new(Key)
	if err := json.Unmarshal(b, k); err != nil {
		return nil, fmt.Errorf("oidc: decode a key: %w", err)
	}
	private, err := x509.ParsePKCS8PrivateKey(k.Signs.Private)
	if err != nil {
		return nil, fmt.Errorf("oidc: decode the private key of %s: %w", k.Signs.ID, err)
	}
	k.signer = private.(crypto.Signer) // as all are that a Pair is made of
	return k, nil
}

// HasPairs says whether k has its pairs.
func (k *Key) HasPairs() bool { return k.Signs.ID != "" }

// Validate refuses settings that contradict each other.
func (k *Key) Validate() error {
	period, verificationTTL := time.Duration(k.RotationPeriod)*time.Second, time.Duration(k.VerificationTTL)*time.Second
	switch {
	case !slices.Contains(Algorithms(), k.Algorithm):
		return engine.Invalidf("unknown signing algorithm %q: there are %v", k.Algorithm, Algorithms())
	case period < minRotationPeriod:
		return engine.Invalidf("rotation_period must be at least one minute")
	case verificationTTL > maxVerificationPeriods*period:
		return engine.Invalidf("verification_ttl cannot be longer than %d times rotation_period", maxVerificationPeriods)
	}
	return nil
}

// NewPair makes a pair for an algorithm that Check has let pass. An RSA key takes some tenths of a second.
func NewPair(algorithm string) (Pair, error) {
	private, err := generatePrivateKey(algorithm)
	if err != nil {
		return Pair{}, fmt.Errorf("oidc: make a key: %w", err)
	}
	p := Pair{ID: uuid.NewString(), Algorithm: algorithm}
	if p.Private, err = x509.MarshalPKCS8PrivateKey(private); err == nil {
		p.Public, err = x509.MarshalPKIXPublicKey(private.Public())
	}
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

// Rotated is k with Next in the place of Signs, whose public half verifies for that long, and next in the place of Next.
func (k *Key) Rotated(next Pair, verificationTTL time.Duration, now time.Time) (*Key, error) {
	r := *k
	r.Old = slices.DeleteFunc(slices.Clone(k.Old), func(p Pair) bool { return p.Until <= now.Unix() })
	if verificationTTL > 0 {
		if len(r.Old) >= maxRetiredPairs {
			return nil, engine.Invalidf("the key has %d former key pairs that still verify tokens: wait, or give verification_ttl=0", len(r.Old))
		}
		retired := k.Signs
		retired.Private, retired.Until = nil, now.Add(verificationTTL).Unix()
		r.Old = append(r.Old, retired)
	}
	r.Signs, r.Next, r.Rotates, r.signer = k.Next, next, now.Unix()+k.RotationPeriod, nil
	return &r, nil
}

// Put stores k, in namespace storage v, as the key of that name.
func (k *Key) Put(v storage.View, name string) error { return storage.PutJSON(v, keyPrefix+name, k) }

// DeleteKey deletes the key of that name.
func DeleteKey(v storage.View, name string) { v.Delete(keyPrefix + name) }

// Allows says whether the client with that ID may use k.
func (k *Key) Allows(clientID string) bool {
	return slices.Contains(k.AllowedClients, "*") || slices.Contains(k.AllowedClients, clientID)
}

// Sign is a JWT of claims.
func (k *Key) Sign(claims map[string]any) (string, error) {
	if k.signer == nil {
		return "", engine.Errorf(engine.Internal, "the key has no key pair")
	}
	payload, err := json.Marshal(claims)
	if err != nil {
		return "", err
	}
	signingKey := jose.SigningKey{Algorithm: jose.SignatureAlgorithm(k.Signs.Algorithm), Key: jose.JSONWebKey{Key: k.signer, KeyID: k.Signs.ID}}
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

// PublicKeys are the keys that verify what k has signed, and will sign next.
func (k *Key) PublicKeys(now time.Time) ([]jose.JSONWebKey, error) {
	if !k.HasPairs() {
		return nil, nil
	}
	var out []jose.JSONWebKey
	for _, p := range append([]Pair{k.Signs, k.Next}, k.Old...) {
		if p.Until != 0 && p.Until <= now.Unix() {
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
