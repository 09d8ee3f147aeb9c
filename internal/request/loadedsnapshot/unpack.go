package loadedsnapshot

import (
	"cmp"
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

const (
	diskReserve   = 128 << 20 // bytes that a load leaves free for the live data
	diskCheckStep = 8 << 20   // bytes written between two checks
)

var errNoRoom = engine.Invalidf("the snapshot does not fit on the active node's disk, so nothing was loaded. "+
	"The data directory needs free space for the snapshot plus %d MiB", diskReserve>>20)

// unpack copies the snapshot in r into t, still encrypted. If this cluster's keys signed it, unpack returns a decrypting store.
func (c Config) unpack(ctx context.Context, r io.Reader, t *table) (storage.Store, snapshot.Meta, error) {
	var nextCheck uint64
	checked, err := snapshot.Scan(r, func(key string, value []byte) error {
		if t.size >= nextCheck {
			nextCheck = t.size + diskCheckStep
			if !c.hasRoom() {
				return errNoRoom
			}
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		return t.add(key, value)
	})
	if errors.Is(err, snapshot.ErrDamaged) {
		return nil, snapshot.Meta{}, engine.Invalidf("%v; nothing was loaded", err)
	}
	if err != nil {
		return nil, snapshot.Meta{}, err
	}

	if err := t.flush(); err != nil {
		return nil, snapshot.Meta{}, err
	}
	if err := c.checkSignature(checked); err != nil {
		return nil, snapshot.Meta{}, err
	}

	opened, err := c.unseal(ctx, store{t})
	return opened, checked.Meta, err
}

// hasRoom reports whether the disk has room for another step. It assumes so if it cannot measure the disk.
func (c Config) hasRoom() bool {
	usage, err := vfs.Default.GetDiskUsage(cmp.Or(c.Dir, os.TempDir()))
	return err != nil || usage.AvailBytes >= diskReserve+diskCheckStep
}

func (c Config) checkSignature(checked *snapshot.Checked) error {
	sums, err := c.Decrypt(snapshot.SealPath, checked.Sealed)
	if errors.Is(err, barrier.ErrCorrupt) {
		return engine.Invalidf("this cluster's keys did not sign the snapshot, so nothing was loaded. " +
			"Restore the snapshot on another server, and read its data there")
	}
	if err != nil {
		return err
	}

	if subtle.ConstantTimeCompare(sums, checked.Sums) != 1 {
		return engine.Invalidf("the snapshot was altered after it was taken; nothing was loaded")
	}
	return nil
}

// unseal opens the snapshot's own keyring: after a restore, the live one may lack its newer keys.
// The snapshot's root key is encrypted with the cluster's oldest key, which every keyring has.
func (c Config) unseal(ctx context.Context, s store) (storage.Store, error) {
	box, err := s.Get(ctx, barrier.RootKeyPath)
	if err != nil {
		return nil, err
	}

	root, err := c.Decrypt(barrier.RootKeyPath, box.Value)
	if err != nil {
		return nil, fmt.Errorf("loaded: decrypt the snapshot's root key: %w", err)
	}
	defer clear(root)

	b := barrier.New(s)
	return b, b.Unseal(ctx, root)
}
