package seal

import (
	"bytes"
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Multi is the Config.Type of a cluster with several seals.
const Multi = "multiseal"

// Named is a configured seal.
type Named struct {
	Name     string
	Type     string
	Priority int    // the lowest is tried first
	Disabled bool   // may unseal the cluster, but is never enrolled
	Key      string // names the configured key, without a secret
	Host     string // the service's host, if the stanza names one; shown to key holders, never stored
	PerNode  bool   // only this node can unwrap what Auto wraps
	Auto     Auto   // nil: key shares

	Source *Source // may be nil
}

// Copy is the unseal key, wrapped for one of several seals.
type Copy struct {
	Name    string `json:"name"`
	Type    string `json:"type"`
	Key     string `json:"key,omitempty"`
	PerNode bool   `json:"per_node,omitempty"`
	Sealed  []byte `json:"sealed,omitempty"` // wrapped by the seal, by the held key for Shamir, or by the node key of a per-node seal
}

// SharesUnseal reports whether key shares alone can unseal the cluster.
func (c Config) SharesUnseal() bool {
	return c.Type == Shamir || slices.ContainsFunc(c.Copies, func(p Copy) bool { return p.Type == Shamir })
}

// Clone returns a deep copy.
func (c Config) Clone() Config {
	c.Wrapped = bytes.Clone(c.Wrapped)
	c.Sealed = bytes.Clone(c.Sealed)
	c.Copies = slices.Clone(c.Copies)
	for i := range c.Copies {
		c.Copies[i].Sealed = bytes.Clone(c.Copies[i].Sealed)
	}
	return c
}

var copyAAD = []byte("strongroom unseal key v1 copy")

// OpenCopy returns the unseal key in the copy of a Shamir or per-node seal. k is the held key or the node key.
// A wrong key gives secret.ErrOpen.
func (k Key) OpenCopy(p Copy) (Key, error) {
	if len(k) != secret.KeySize {
		return nil, secret.ErrOpen
	}
	return secret.Open(secret.Bytes(k), p.Sealed, copyAAD)
}

// WrapChecked wraps key and verifies the round trip, so that a bad seal fails now and not at the next restart.
// It catches a seal that returns garbage, may only encrypt, or has its key only in memory.
func WrapChecked(ctx context.Context, s Seal, key []byte) ([]byte, error) {
	if err := CheckNextStart(ctx, s); err != nil {
		return nil, err
	}

	wrapped, err := s.Wrap(ctx, key)
	if err != nil {
		return nil, err
	}

	got, err := s.Unwrap(ctx, wrapped)
	defer clear(got)
	mismatch := err == nil && subtle.ConstantTimeCompare(got, key) != 1
	if mismatch || errors.Is(err, secret.ErrOpen) {
		return nil, fmt.Errorf("%w: the seal cannot decrypt data that it has just encrypted; check the seal's address and key",
			ErrBadResponse)
	}
	if err != nil {
		return nil, err
	}
	return wrapped, nil
}

// CheckNextStart returns the error of a Checker, and nil for any other seal.
func CheckNextStart(ctx context.Context, s Seal) error {
	if c, ok := s.(Checker); ok {
		return c.Check(ctx)
	}
	return nil
}
