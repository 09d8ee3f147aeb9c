package unseal

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

// AcceptsNewFiles reports whether a seal may switch to its changed files without a restart or a reload.
// An unsealed or migrating node keeps its keys, or whoever can write a key file could have the unseal key wrapped with it.
func (u *Unsealer) AcceptsNewFiles() bool {
	in := u.currentInput()
	isMigrating := in.stored.Type != "" && in.seals.Migrating(in.stored)
	return in.sealed && !u.byHand.Load() && !isMigrating
}

// ReplaceSeal replaces the i-th configured seal if AcceptsNewFiles, and otherwise closes next.
// It must not run concurrently with Reconfigure.
func (u *Unsealer) ReplaceSeal(ctx context.Context, i int, next seal.Named) (replaced bool) {
	defer func() {
		if !replaced {
			u.closeSeals([]seal.Named{next}, nil)
		}
	}()

	release, err := u.lock.Acquire(ctx)
	if err != nil {
		return false
	}
	defer release()

	if !u.AcceptsNewFiles() {
		return false
	}

	seals := u.Seals()
	o := Options{Seal: seals.Current, OldSeal: seals.Old, Multi: seals.Multi, Configured: slices.Clone(seals.Configured)}
	o.Configured[i] = next
	switch {
	case o.Multi: // Seal and OldSeal stay nil
	case next.Disabled:
		o.OldSeal = next.Auto
	default:
		o.Seal = next.Auto
	}

	u.Reconfigure(o)
	return true
}
