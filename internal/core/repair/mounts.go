package repair

import (
	"context"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/storage"
)

// addSystemMounts adds the built-in mounts that the root namespace lacks. Their paths are reserved, so no other mount is in the way.
func addSystemMounts(ctx context.Context, store storage.Store) error {
	return storage.Transact(ctx, store, func(tx *storage.Tx) error {
		table, err := mount.Load(ctx, tx, namespace.RootID)
		if err != nil {
			return err
		}

		stored := len(table.Entries)
		for _, e := range mount.System().Entries {
			if _, ok := table.Find(e.Path); !ok {
				table.Entries = append(table.Entries, e)
			}
		}

		if len(table.Entries) == stored {
			return nil
		}
		return table.Save(tx, namespace.RootID)
	})
}
