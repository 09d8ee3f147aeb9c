package unseal

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Options configures the ways to unseal a node, other than key shares.
type Options struct {
	Seal    seal.Auto // nil: Shamir
	OldSeal seal.Auto // the disabled seal to migrate from; may be nil
	Peers   *Peers    // nil: peers neither unseal this node nor are unsealed by it

	Multi      bool         // enable_multiseal: seals change with consent, and Seal and OldSeal are nil
	Configured []seal.Named // every seal but peers, in order of priority; with no enabled stanza, it includes Shamir
}

// Seals holds this node's configured seals. A reload replaces the whole value.
type Seals struct {
	Current, Old seal.Auto // a nil Current is Shamir; both are nil with Multi
	Multi        bool
	Configured   []seal.Named

	foreign atomic.Pointer[string] // a Config.Sealed of Current's type that Current is known not to open
}

func newSeals(o Options) *Seals {
	s := &Seals{Current: o.Seal, Old: o.OldSeal, Multi: o.Multi, Configured: slices.Clone(o.Configured)}
	if len(s.Configured) > 0 {
		return s
	}

	s.Configured = seal.Enabled(nil) // the default seal, Shamir
	if o.Seal != nil {
		s.Configured = []seal.Named{{Name: o.Seal.Type(), Type: o.Seal.Type(), Auto: o.Seal}}
	}
	if o.OldSeal != nil {
		s.Configured = append(s.Configured, seal.Named{Name: o.OldSeal.Type(), Type: o.OldSeal.Type(), Disabled: true, Auto: o.OldSeal})
	}
	return s
}

func (s *Seals) isForeign(sealed []byte) bool {
	f := s.foreign.Load()
	return f != nil && *f == string(sealed)
}

func (s *Seals) setForeign(sealed []byte) {
	f := string(sealed)
	s.foreign.Store(&f)
}

// Type is the type that a cluster founded by this node would have.
func (s *Seals) Type() string {
	switch enabled := seal.Enabled(s.Configured); {
	case s.Current != nil:
		return s.Current.Type()
	case len(enabled) == 1:
		return enabled[0].Type
	}
	return seal.Multi
}

// opener returns the seal that opens c, or nil for Shamir, and whether this node must migrate the cluster away
// from it. It calls the current seal only if both seals have c's type.
func (s *Seals) opener(ctx context.Context, c seal.Config) (opener seal.Auto, migrate bool, err error) {
	hasClusterType := func(a seal.Auto) bool { return a != nil && a.Type() == c.Type }
	current, old := s.Current, s.Old
	switch {
	case !c.Auto(): // a configured auto seal means a migration away from Shamir
		return nil, current != nil, nil
	case hasClusterType(current) && hasClusterType(old): // only an attempt to unwrap shows which one the cluster uses
		if s.isForeign(c.Sealed) {
			return old, true, nil
		}

		key, err := current.Unwrap(ctx, c.Sealed)
		clear(key)
		if errors.Is(err, secret.ErrOpen) {
			s.setForeign(c.Sealed)
			return old, true, nil
		}
		return current, false, err
	case hasClusterType(current):
		return current, false, nil
	case hasClusterType(old):
		return old, true, nil
	}

	return nil, false, engine.Errorf(engine.Unavailable, "this cluster uses seal %[1]q, but this node is configured only for %[2]q: "+
		"add a seal %[1]q stanza. "+
		"To migrate away from the cluster's seal, also set disabled = \"true\" in the stanza that you add", c.Type, s.Type())
}

// Migrating returns opener's migrate result, as far as it is known without calling a seal.
func (s *Seals) Migrating(c seal.Config) bool {
	current, old := s.Current, s.Old
	switch {
	case s.changesByConsent(c):
		return false
	case !c.Auto():
		return current != nil
	case old == nil || old.Type() != c.Type:
		return false
	}
	return current == nil || current.Type() != c.Type || s.isForeign(c.Sealed)
}

// HasAuto reports whether an auto seal is configured.
func (s *Seals) HasAuto() bool {
	return slices.ContainsFunc(s.Configured, func(n seal.Named) bool { return n.Auto != nil })
}

// hasStanzaFor reports whether a configured seal has the name and type of c.
func (s *Seals) hasStanzaFor(c seal.Copy) bool {
	return slices.ContainsFunc(s.Configured, func(n seal.Named) bool { return n.Name == c.Name && n.Type == c.Type })
}

// changesByConsent reports whether c changes by "vault operator seals apply" instead of by a migration.
func (s *Seals) changesByConsent(c seal.Config) bool { return s.Multi || c.Type == seal.Multi }

// withCopy returns the configured auto seals that may open a copy in c, in order of priority.
func (s *Seals) withCopy(c seal.Config) []seal.Named {
	return slices.DeleteFunc(slices.Clone(s.Configured), func(n seal.Named) bool {
		return n.Auto == nil || len(copiesFor(n, c.AllCopies())) == 0
	})
}

// openers returns the auto seals to ask for the unseal key of c, and whether this node is to migrate the cluster.
// The list is empty only if shares unseal.
func (s *Seals) openers(ctx context.Context, c seal.Config) (seals []seal.Named, migrate bool, err error) {
	seals = s.withCopy(c)
	if s.changesByConsent(c) {
		if len(seals) == 0 && !c.SharesUnseal() {
			return seals, false, errNoSeal(c)
		}
		return seals, false, nil
	}

	opener, migrate, err := s.opener(ctx, c)
	if opener == nil {
		return nil, migrate, err
	}

	// A migration opens the cluster with the disabled seal, and any other unseal with the enabled one.
	seals = slices.DeleteFunc(seals, func(n seal.Named) bool { return n.Disabled != migrate })
	return seals, migrate, err
}

func errNoSeal(c seal.Config) error {
	return engine.Errorf(engine.Unavailable, "this node is not configured with any of the cluster's seals (%s): "+
		"add a stanza for one of them", c.Describe())
}
