package ceremony

import (
	"context"
	"errors"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
)

// Keyring rotates the data encryption key on the active node.
type Keyring struct {
	Member func() *member.Member // never returns nil while the node serves
	Logger hclog.Logger
}

// KeyTerm implements sys.Keyring.
func (k Keyring) KeyTerm() (uint32, string) { return k.Member().Barrier.KeyTerm() }

// Encryptions implements sys.Keyring.
func (k Keyring) Encryptions(ctx context.Context) (uint64, error) {
	return k.Member().Barrier.Encryptions(ctx)
}

// Rotate implements sys.Keyring.
func (k Keyring) Rotate(ctx context.Context) error {
	term, err := k.Member().Barrier.Rotate(ctx)
	switch {
	case errors.Is(err, storage.ErrConflict):
		return engine.Errorf(engine.Unavailable,
			"another key rotation or rekey ran at the same time: check \"operator key-status\", and rotate again if needed")
	case err != nil:
		return err
	}

	k.Logger.Info("rotated the encryption key", "term", term)
	return nil
}

// RotatePolicy implements sys.Keyring.
func (k Keyring) RotatePolicy(ctx context.Context) (barrier.RotatePolicy, error) {
	return k.Member().Barrier.RotatePolicy(ctx)
}

// PutRotatePolicy implements sys.Keyring.
func (k Keyring) PutRotatePolicy(ctx context.Context, p barrier.RotatePolicy) error {
	return k.Member().Barrier.PutRotatePolicy(ctx, p)
}

// TendKey implements sys.Keyring. It runs as a lease.Job.
func (k Keyring) TendKey(ctx context.Context) (int, error) {
	n, err := k.Member().Barrier.Tend(ctx)
	if n > 0 {
		term, _ := k.Member().Barrier.KeyTerm()
		k.Logger.Info("rotated the encryption key automatically, as configured in sys/rotate/config", "term", term)
	}

	if errors.Is(err, storage.ErrConflict) { // the next run retries
		err = nil
	}
	return n, err
}
