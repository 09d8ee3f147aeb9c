package barrier

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// RootKeyPath stores the root key inside the barrier. That is safe: whoever can read it already has the keyring.
// It is encrypted with the oldest key, which a node has however many rotations it missed (docs/adr/0008).
const RootKeyPath = "core/root-key"

// RootKey returns the root key for rewrapping. The caller must zero it.
func (b *Barrier) RootKey(ctx context.Context) (secret.Bytes, error) {
	e, err := b.Get(ctx, RootKeyPath)
	if err != nil {
		return nil, err
	}
	if len(e.Value) != secret.KeySize {
		return nil, fmt.Errorf("%w: %s", ErrCorrupt, RootKeyPath)
	}
	return e.Value, nil
}

// Rotate adds a new active key in one batch, and returns its term. Older keys remain for decryption.
// One of two concurrent rotations fails with storage.ErrConflict.
func (b *Barrier) Rotate(ctx context.Context) (uint32, error) {
	tx := storage.Begin(b.store)
	k, root, err := b.readStoredKeys(ctx, tx)
	if err != nil {
		return 0, err
	}
	defer root.Zero()
	defer k.zero()

	k.add()
	box, err := k.box(root)
	if err != nil {
		return 0, err
	}

	tx.Put(KeyringPath, box)
	if err := tx.Commit(ctx); err != nil {
		return 0, fmt.Errorf("barrier: rotate: %w", err)
	}
	return k.Active, b.Refresh(ctx)
}

// Rekey writes newRoot, and the keyring encrypted with it, to tx, a transaction on the underlying store.
// The commit fails if either record has changed. The caller calls Refresh after the commit.
func (b *Barrier) Rekey(ctx context.Context, tx *storage.Tx, newRoot secret.Bytes) error {
	k, root, err := b.readStoredKeys(ctx, tx)
	if err != nil {
		return err
	}
	defer root.Zero()
	defer k.zero()

	box, err := k.box(newRoot)
	if err != nil {
		return err
	}
	r, err := k.open(0, nil)
	if err != nil {
		return err
	}

	tx.Put(KeyringPath, box)
	tx.Put(RootKeyPath, r.sealUnder(r.first, RootKeyPath, newRoot))
	return nil
}

// readStoredKeys returns the keyring and the root key. The caller must zero both.
func (b *Barrier) readStoredKeys(ctx context.Context, tx *storage.Tx) (*keyring, secret.Bytes, error) {
	r, err := b.refresh(ctx)
	if err != nil {
		return nil, nil, err
	}

	ring, k, root, err := b.decryptStoredKeys(ctx, tx, r)
	if err != nil {
		return nil, nil, err
	}
	if ring.version != r.version {
		k.zero()
		root.Zero()
		return nil, nil, storage.ErrConflict
	}
	return k, root, nil
}
