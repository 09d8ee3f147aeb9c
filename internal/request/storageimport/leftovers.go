package storageimport

import (
	"context"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// journalKey marks an unfinished import in old data. An import was once written directly to the cluster's
// storage, without staging it.
const journalKey = "core/import"

type journal struct {
	Mounts    []string `json:"mounts"`    // UUIDs
	Namespace string   `json:"namespace"` // ID of the destination namespace
}

// handleLeftovers rejects a destination namespace that contains such a partial import. It cannot clean up
// there, because the imported tokens and policies cannot be distinguished from the cluster's own. If the partial import is in a
// namespace other than the destination, handleLeftovers deletes the data of that import's mounts. It skips mounts that are enabled
// or still being disabled.
func handleLeftovers(ctx context.Context, store storage.Store, dest *destination, dryRun bool) error {
	unfinished := journal{Namespace: namespace.RootID}
	found, err := storage.GetJSON(ctx, store, journalKey, &unfinished)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	if unfinished.Namespace == dest.ID {
		return engine.Invalidf("nothing was imported: an earlier release left a partial import in %s, "+
			"and that import's tokens and policies may be active; import into a new cluster or namespace", dest.displayName())
	}

	for _, uuid := range unfinished.Mounts {
		if _, mounted := dest.mounts[uuid]; mounted || dryRun {
			continue
		}
		disabled, err := mount.Disabled(ctx, store, uuid)
		if err != nil {
			return err
		}
		if disabled { // the disabled mount's leases may still need the data
			continue
		}

		if err := mount.Erase(ctx, store, uuid); err != nil {
			return err
		}
	}
	return nil
}
