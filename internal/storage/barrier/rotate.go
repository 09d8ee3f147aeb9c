package barrier

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// RootKeyPath is where, inside the barrier, the root key is: whoever reads it there
// has the keyring anyway. It is boxed under the oldest key of the keyring, which every
// node has, however many rotations it has missed (docs/adr/0008).
const RootKeyPath = "core/root-key"

// RootKey is the root key, for whoever wraps it anew. The caller owns and zeroes it.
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

// Rotate makes a new active key, in one batch, and returns its term. Of two
// rotations at once one gets storage.ErrConflict. Everything stays readable: older
// keys go on opening what they sealed.
func (b *Barrier) Rotate(ctx context.Context) (uint32, error) {
	tx := storage.Begin(b.store)
	k, root, err := readStoredKeys(ctx, b, tx)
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

// Rekey adds to tx, a transaction on the store below, what puts the keyring under
// newRoot: the keyring and the root key inside the barrier, and checks that neither
// has changed. After the commit the caller calls Refresh.
func (b *Barrier) Rekey(ctx context.Context, tx *storage.Tx, newRoot secret.Bytes) error {
	k, root, err := readStoredKeys(ctx, b, tx)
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

// readStoredKeys reads the keyring and the root key of b in tx. The caller zeroes both.
func readStoredKeys(ctx context.Context, b *Barrier, tx *storage.Tx) (*keyring, secret.Bytes, error) {
	r, err := b.refresh(ctx)
	if err != nil {
		return nil, nil, err
	}
	ring, k, root, err := b.read(ctx, tx, r)
	switch {
	case err != nil:
		return nil, nil, err
	case ring.version != r.version:
		k.zero()
		root.Zero()
		return nil, nil, storage.ErrConflict
	}
	return k, root, nil
}
