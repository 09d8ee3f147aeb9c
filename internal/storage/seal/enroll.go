package seal

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Enrollment lists the seals that key holders have consented to. It is stored inside the barrier, and only with several seals.
type Enrollment struct {
	Seals []Enrolled `json:"seals"`
}

// Enrolled is one seal of an Enrollment.
type Enrolled struct {
	Name    string `json:"name"`
	Type    string `json:"type"`
	Key     string `json:"key,omitempty"`
	NodeKey []byte `json:"node_key,omitempty"` // what each node wraps with its per-node seal
}

// Find returns the entry with the name, type and key of n.
func (e Enrollment) Find(n Named) (Enrolled, bool) {
	for _, s := range e.Seals {
		if s.Name == n.Name && s.Type == n.Type && s.Key == n.Key {
			return s, true
		}
	}
	return Enrolled{}, false
}

// Zero overwrites the node keys.
func (e Enrollment) Zero() {
	for _, s := range e.Seals {
		clear(s.NodeKey)
	}
}

// nodeKey returns the node key for n's name and type, or a new one. Reuse lets a node that missed a change unseal from its file.
func (e Enrollment) nodeKey(n Named) []byte {
	for _, s := range e.Seals {
		if s.Name == n.Name && s.Type == n.Type && len(s.NodeKey) == secret.KeySize {
			return bytes.Clone(s.NodeKey)
		}
	}
	return secret.NewKey()
}

// Enabled returns the seals that are not disabled, or Shamir if there are none.
func Enabled(seals []Named) []Named {
	seals = slices.DeleteFunc(slices.Clone(seals), func(n Named) bool { return n.Disabled })
	if len(seals) == 0 {
		return []Named{{Name: Shamir, Type: Shamir}}
	}
	return seals
}

// ErrOnlyPerNode means that none of the seals could unseal the data on another machine.
var ErrOnlyPerNode = errors.New("a TPM cannot be the only type of seal, " +
	"because it cannot unseal the data if the volume moves or the hardware fails: add seal \"shamir\" or another seal")

// Sealing is the result of Enroll. The caller stores it in one batch, and then calls Zero.
type Sealing struct {
	Config     Config
	UnsealKey  Key        // the join key derives from it
	Enrollment Enrollment // empty for one seal
}

// Zero overwrites the keys.
func (s Sealing) Zero() {
	clear(s.UnsealKey)
	s.Enrollment.Zero()
}

type EnrollRequest struct {
	Seals             []Named
	Shares, Threshold int // of Held
	Held              Key // the key that the shares combine to
	RootKey           secret.Bytes
	Previous          Enrollment
}

// Enroll protects the root key with the enabled seals, under a new unseal key. With Shamir alone, the unseal key is the held key.
// Every seal must pass a round trip. A single seal is stored in the format that all releases read.
func Enroll(ctx context.Context, r EnrollRequest) (Sealing, error) {
	seals := Enabled(r.Seals)
	hasPortableSeal := slices.ContainsFunc(seals, func(n Named) bool { return !n.PerNode })
	if !hasPortableSeal {
		return Sealing{}, ErrOnlyPerNode
	}

	s := Sealing{Config: Config{Type: Multi, Shares: r.Shares, Threshold: r.Threshold}, UnsealKey: Key(secret.NewKey())}
	for _, n := range seals {
		if err := s.add(ctx, n, r); err != nil {
			s.Zero()
			return Sealing{}, &Error{Name: n.Name, Err: err}
		}
	}

	if len(seals) == 1 {
		s.Config.Type = seals[0].Type
		s.Config.Sealed = s.Config.Copies[0].Sealed
		s.Config.Copies = nil
		s.Enrollment = Enrollment{}
	}
	if s.Config.Type == Shamir {
		s.Config.Sealed = nil
		s.UnsealKey = bytes.Clone(r.Held)
	}

	var err error
	s.Config.Wrapped, err = s.UnsealKey.Wrap(ctx, r.RootKey)
	if err != nil {
		s.Zero()
		return Sealing{}, err
	}
	return s, nil
}

// add wraps the unseal key for one seal.
func (s *Sealing) add(ctx context.Context, n Named, r EnrollRequest) (err error) {
	p := Copy{Name: n.Name, Type: n.Type, Key: n.Key, PerNode: n.PerNode}
	e := Enrolled{Name: n.Name, Type: n.Type, Key: n.Key}

	isShamir := n.Auto == nil
	switch {
	case isShamir && len(r.Held) != secret.KeySize:
		err = errors.New("the key shares are missing")
	case isShamir:
		p.Sealed, err = secret.Seal(secret.Bytes(r.Held), s.UnsealKey, copyAAD)
	case n.PerNode:
		e.NodeKey = r.Previous.nodeKey(n)
		p.Sealed, err = s.wrapWithNodeKey(ctx, n.Auto, e.NodeKey)
	default:
		p.Sealed, err = WrapChecked(ctx, n.Auto, s.UnsealKey)
	}

	// Append even after an error, so that Zero clears the node key.
	s.Config.Copies = append(s.Config.Copies, p)
	s.Enrollment.Seals = append(s.Enrollment.Seals, e)
	return err
}

// wrapWithNodeKey tests a per-node seal with a random key, and then wraps the unseal key with nodeKey.
func (s *Sealing) wrapWithNodeKey(ctx context.Context, auto Auto, nodeKey []byte) ([]byte, error) {
	if _, err := WrapChecked(ctx, auto, secret.NewKey()); err != nil {
		return nil, err
	}
	return secret.Seal(nodeKey, s.UnsealKey, copyAAD)
}
