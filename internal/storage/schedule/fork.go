package schedule

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/offsite"
)

// errForked means that a restore would not choose the attempt's snapshot, so the attempt must start again.
var errForked = errors.New("the cluster's volumes were reverted or cloned, so the snapshot must be taken again")

// unrecorded returns the snapshots that carry this installation's ID, although it has no record of them. They prove that
// the Raft log has forked: the volumes were reverted or cloned. An upload is recorded first, so a failover leaves none.
func unrecorded(ctx context.Context, store storage.Store, snapshots ...offsite.Snapshot) (found []offsite.Snapshot, err error) {
	err = transact(ctx, store, func(tx *storage.Tx) error {
		w, err := loadWriter(ctx, tx)
		if err != nil {
			return err
		}
		lastRestore, err := tx.Version(ctx, anchorKey)
		if err != nil {
			return err
		}

		found = slices.DeleteFunc(slices.Clone(snapshots), func(s offsite.Snapshot) bool { return !w.forgot(s, lastRestore) })
		return nil
	})
	return found, err
}

// fork replaces the installation called id, so that retention spares all its snapshots. The new installation supersedes
// only those from before the foreign snapshots. A restore therefore refuses to choose until a Resume.
func (a *attempt) fork(ctx context.Context, id string, foreign []offsite.Snapshot) error {
	w, _, err := ensureWriter(ctx, a.Store, a.Raw())
	if err != nil {
		return err
	}
	lastRestore, err := a.Store.Version(ctx, anchorKey)
	if err != nil {
		return err
	}

	shared := slices.Max(append(slices.Collect(maps.Values(w.Uploads)), lastRestore))
	for _, s := range foreign {
		shared = min(shared, s.Index-1)
	}

	a.Logger.Warn("this cluster's volumes were reverted or cloned; the snapshots that are stored so far will not be deleted", "name", a.name)
	_, err = updateInstallation(ctx, a.Raw(), func(i *installation) {
		if i.ID == id { // otherwise another plan has already replaced it
			*i = installation{ID: offsite.NewID(), Index: shared, Copy: true}
		}
	})
	return err
}

// checkSuperseded returns errForked if another installation had declared index obsolete before this one stored it.
func (a *attempt) checkSuperseded(ctx context.Context, index uint64) error {
	obsolete, err := a.catalog.SupersededUpTo(ctx, a.writer, a.listing)
	if err != nil {
		return err
	}
	if index > obsolete {
		return nil
	}

	// An equal index does not prove a fork, and the next snapshot has a higher one.
	if index < obsolete {
		if err := a.fork(ctx, offsite.InstallationOf(a.writer.ID), nil); err != nil {
			return err
		}
	}
	return errForked
}
