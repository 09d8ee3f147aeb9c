package ceremony

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// storedSeals is the cluster's current seal state. The enrollment and the root key change only together with
// core/seal, so a check on version covers all three.
type storedSeals struct {
	config     seal.Config
	version    uint64
	enrollment seal.Enrollment // empty with one seal
	root       secret.Bytes
}

// readSeals reads core/seal in tx, and the rest from the barrier. The caller must call zero.
func readSeals(ctx context.Context, m *member.Member, tx *storage.Tx) (s storedSeals, err error) {
	if _, err = storage.GetJSON(ctx, tx, member.SealPath, &s.config); err != nil {
		return s, err
	}
	s.version, err = tx.Version(ctx, member.SealPath)
	if err != nil {
		return s, err
	}

	if s.config.Type == seal.Multi {
		if _, err = storage.GetJSON(ctx, m.Barrier, member.EnrollmentPath, &s.enrollment); err != nil {
			return s, err
		}
	}

	s.root, err = m.Barrier.RootKey(ctx)
	return s, err
}

func (s storedSeals) zero() {
	s.enrollment.Zero()
	s.root.Zero()
}

// sharesEnrolled reports whether key shares are one of several seals.
func (s storedSeals) sharesEnrolled() bool {
	return slices.ContainsFunc(s.enrollment.Seals, func(e seal.Enrolled) bool { return e.Type == seal.Shamir })
}

// checkUnsealKey returns secret.ErrOpen unless key opens the root key that is in use. core/seal alone proves nothing.
func (s storedSeals) checkUnsealKey(ctx context.Context, key seal.Key) error {
	root, err := key.Unwrap(ctx, s.config.Wrapped)
	defer clear(root)
	if err != nil {
		return err
	}

	if subtle.ConstantTimeCompare(root, s.root) != 1 {
		return secret.ErrOpen
	}
	return nil
}

// checkCopy returns nil if n unwraps its stored copy, and secret.ErrOpen if the copy is missing or wrapped with another key. A name and
// a key ID do not prove that a seal is the enrolled one: whoever edits the configuration chooses both.
func (s storedSeals) checkCopy(ctx context.Context, n seal.Named) (err error) {
	stored := seal.Copy{Type: s.config.Type, Sealed: s.config.Sealed}
	if s.config.Type == seal.Multi {
		i := slices.IndexFunc(s.config.Copies, func(stored seal.Copy) bool { return stored.Name == n.Name })
		if i < 0 {
			return secret.ErrOpen
		}
		stored = s.config.Copies[i]
	}

	var key seal.Key
	switch {
	case stored.Type != n.Type:
		return secret.ErrOpen
	case n.Auto == nil: // the ceremony checks the shares
		return nil
	case n.PerNode:
		e, _ := s.enrollment.Find(n)
		key, err = seal.Key(e.NodeKey).OpenCopy(stored)
	default:
		key, err = n.Auto.Unwrap(ctx, stored.Sealed)
	}
	defer clear(key)
	if err != nil {
		return err
	}

	return s.checkUnsealKey(ctx, key)
}

// opensWith reports whether key shares or a configured seal would open the cluster after a restart.
func (s storedSeals) opensWith(ctx context.Context, configured []seal.Named) bool {
	if s.config.SharesUnseal() {
		return true
	}

	for _, n := range configured {
		for _, p := range s.config.AllCopies() {
			n.Name = p.Name // a renamed stanza still opens its copy
			if err := s.checkCopy(ctx, n); err == nil {
				return true
			}
		}
	}
	return false
}

// sealPlan says what a change does to each seal.
type sealPlan []sys.SealStep

// String describes the plan for the log.
func (p sealPlan) String() string {
	var steps []string
	for _, s := range p {
		steps = append(steps, strings.TrimSpace(fmt.Sprintf("%s %s: %s %s", s.Action, s.Name, s.Type, s.Key)))
	}
	return strings.Join(steps, "; ")
}

func (p sealPlan) hasAction(actions ...string) bool {
	return slices.ContainsFunc(p, func(s sys.SealStep) bool { return slices.Contains(actions, s.Action) })
}

func (p sealPlan) hasChanges() bool { return p.hasAction(sys.SealAdd, sys.SealRemove, sys.SealRekey) }

func (p sealPlan) keepsSeal(name string) bool {
	return slices.ContainsFunc(p, func(s sys.SealStep) bool { return s.Name == name && s.Action == sys.SealKeep })
}

// plan compares the configured seals with the enrolled ones.
func (s storedSeals) plan(ctx context.Context, configured []seal.Named) (sealPlan, error) {
	unmatched := slices.Clone(s.enrollment.Seals)
	if s.config.Type != seal.Multi {
		unmatched = []seal.Enrolled{s.identifySingleSeal(ctx, configured)}
	}

	var plan sealPlan
	for _, n := range seal.Enabled(configured) {
		step := sys.SealStep{Action: sys.SealAdd, Name: n.Name, Type: n.Type, Key: n.Key, PerNode: n.PerNode}
		if i := slices.IndexFunc(unmatched, func(e seal.Enrolled) bool { return e.Name == n.Name && e.Type == n.Type }); i >= 0 {
			step.Action = sys.SealRekey
			step.PreviousKey = unmatched[i].Key
			unmatched = slices.Delete(unmatched, i, i+1)
		}

		// An unchanged key ID proves nothing: the seal is kept only if it also opens its copy.
		if step.Action == sys.SealRekey && step.PreviousKey == n.Key {
			step.PreviousKey = ""
			err := s.checkCopy(ctx, n)
			cannotOpenCopy := errors.Is(err, secret.ErrOpen)
			if err != nil && !cannotOpenCopy {
				return nil, unusableSeal(fmt.Errorf("seal %q: %w", n.Name, err))
			}
			if !cannotOpenCopy {
				step.Action = sys.SealKeep
			}
		}
		plan = append(plan, step)
	}

	for _, e := range unmatched {
		plan = append(plan, sys.SealStep{Action: sys.SealRemove, Name: e.Name, Type: e.Type, Key: e.Key})
	}
	return plan, nil
}

// identifySingleSeal finds the only seal of a cluster among the configured ones, because its stored form has neither name nor key.
// The key is empty unless that seal opens the cluster with its current key.
func (s storedSeals) identifySingleSeal(ctx context.Context, configured []seal.Named) seal.Enrolled {
	e := seal.Enrolled{Name: s.config.Type, Type: s.config.Type}
	sameType := slices.DeleteFunc(slices.Clone(configured), func(n seal.Named) bool { return n.Type != e.Type })
	for _, n := range sameType {
		if err := s.checkCopy(ctx, n); err != nil {
			continue
		}

		e.Name = n.Name
		if n.Auto != nil {
			if stale, err := n.Auto.Stale(ctx, s.config.Sealed); err == nil && !stale {
				e.Key = n.Key
			}
		}
		return e
	}

	if len(sameType) == 1 {
		e.Name = sameType[0].Name
	}
	return e
}

// unusableSeal reports that a seal failed on the active node. It is a 400, because clients retry a 5xx automatically.
func unusableSeal(err error) error {
	if errors.Is(err, seal.ErrOnlyPerNode) {
		return engine.Invalidf("%v", err)
	}
	return engine.Invalidf("nothing was changed, because a seal fails on the active node: %v. "+
		"Repair that seal, or remove its seal stanza and reload the configuration", err)
}

// hostWarnings names the service of each seal that gets a new copy, because anybody's server can have a key of the same name.
func (p sealPlan) hostWarnings(configured []seal.Named) (out []string) {
	for _, n := range seal.Enabled(configured) {
		if n.Host != "" && !p.keepsSeal(n.Name) {
			out = append(out, fmt.Sprintf("Seal %q uses the service at %q. Check that this is the right service.", n.Name, n.Host))
		}
	}
	return out
}

// warnings says what key holders must know before they approve.
func (p sealPlan) warnings(before seal.Config) (out []string) {
	sharesWillUnseal := slices.ContainsFunc(p, func(s sys.SealStep) bool { return s.Type == seal.Shamir && s.Action != sys.SealRemove })
	switch {
	case sharesWillUnseal && !before.SharesUnseal():
		out = append(out, fmt.Sprintf("The recovery keys become unseal keys. "+
			"Any %d of them are then enough to decrypt a stolen disk and every new snapshot.", before.Threshold))
	case !sharesWillUnseal && before.SharesUnseal():
		out = append(out, "The key shares become recovery keys, and no longer decrypt anything. "+
			"If you lose all the remaining seals, nothing can decrypt the data or any new snapshot.")
	}

	for _, s := range p {
		switch {
		case s.Action == sys.SealRekey:
			out = append(out, fmt.Sprintf("Seal %q gets a different key. Anyone with that key can decrypt the data.", s.Name))
		case s.Action == sys.SealAdd && s.Type != seal.Shamir:
			out = append(out, fmt.Sprintf("Anyone who can use seal %q and also read a node's disk can decrypt the data.", s.Name))
		}
	}
	return out
}
