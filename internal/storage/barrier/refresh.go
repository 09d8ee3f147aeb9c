package barrier

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Refresh reloads the stored keyring if it has changed, and otherwise costs one Version call.
// If the new keyring cannot be decrypted, the barrier seals itself and returns ErrReplaced.
func (b *Barrier) Refresh(ctx context.Context) error {
	_, err := b.refresh(ctx)
	return err
}

// Invalidate makes the next Refresh or write reload the keyring. In another history, the same version may be another keyring.
func (b *Barrier) Invalidate() {
	if r := b.ring.Load(); r != nil {
		stale := *r
		stale.version = math.MaxUint64   // matches no stored version
		b.ring.CompareAndSwap(r, &stale) // fails after a concurrent seal or reload
	}
}

// refresh is like Refresh, but also returns the ring, which is nil only with an error.
func (b *Barrier) refresh(ctx context.Context) (*ring, error) {
	r, err := b.ringIfCurrent(ctx)
	if err != nil {
		return nil, err
	}
	if r != nil {
		return r, nil
	}

	// Only one caller reloads at a time. The others then find the ring current.
	select {
	case b.turn <- struct{}{}:
		defer func() { <-b.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	for {
		r, err = b.ringIfCurrent(ctx)
		if err != nil {
			return nil, err
		}
		if r != nil {
			return r, nil
		}

		r = b.ring.Load()
		if r == nil {
			return nil, ErrSealed
		}

		tx := storage.Begin(b.store)
		next, k, root, readErr := b.decryptStoredKeys(ctx, tx, r)
		if k != nil {
			k.zero()
			root.Zero()
		}

		// The commit writes nothing, but checks that both reads are still current. Only then is readErr meaningful.
		err = tx.Commit(ctx)
		if errors.Is(err, storage.ErrConflict) {
			continue
		}
		if err != nil {
			return nil, err
		}

		if errors.Is(readErr, ErrReplaced) {
			b.ring.CompareAndSwap(r, nil)
		}
		if readErr != nil {
			return nil, readErr
		}
		b.ring.CompareAndSwap(r, next) // fails after a concurrent seal or unseal
	}
}

// ringIfCurrent returns the ring, or nil if the stored keyring has changed.
func (b *Barrier) ringIfCurrent(ctx context.Context) (*ring, error) {
	r := b.ring.Load()
	if r == nil {
		return nil, ErrSealed
	}

	version, err := b.store.Version(ctx, KeyringPath)
	if err != nil {
		return nil, fmt.Errorf("barrier: read keyring: %w", err)
	}
	if version != r.version || b.ring.Load() != r {
		return nil, nil
	}
	return r, nil
}

// decryptStoredKeys decrypts the root key with r, and the stored keyring with that root key.
// It returns ErrReplaced if either fails.
func (b *Barrier) decryptStoredKeys(ctx context.Context, tx *storage.Tx, r *ring) (*ring, *keyring, secret.Bytes, error) {
	rootBox, err := tx.Get(ctx, RootKeyPath)
	if err != nil {
		return nil, nil, nil, fmt.Errorf("barrier: read root key: %w", err)
	}
	e, err := tx.Get(ctx, KeyringPath)
	if err != nil {
		return nil, nil, nil, fmt.Errorf("barrier: read keyring: %w", err)
	}

	root, err := r.open(RootKeyPath, rootBox.Value)
	if err != nil || len(root) != secret.KeySize {
		return nil, nil, nil, ErrReplaced
	}
	k, err := openKeyring(root, e.Value)
	if err != nil {
		clear(root)
		return nil, nil, nil, ErrReplaced
	}

	next, err := k.open(e.Version, r)
	if err != nil {
		clear(root)
		k.zero()
		return nil, nil, nil, ErrReplaced
	}
	return next, k, root, nil
}
