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

// fork starts a new installation, so that retention spares all snapshots of the old one.
// It supersedes only those whose data it has.
func (a *attempt) fork(ctx context.Context, side offsite.Fork) error {
	w, _, err := ensureWriter(ctx, a.Store, a.Raw())
	if err != nil {
		return err
	}
	lastRestore, err := a.Store.Version(ctx, anchorKey)
	if err != nil {
		return err
	}
	revision, err := loadRevision(ctx, a.Raw())
	if err != nil {
		return err
	}

	shared := slices.Max(append(slices.Collect(maps.Values(w.Uploads)), lastRestore))
	for _, s := range a.self.Unrecorded {
		shared = min(shared, s.Index-1)
	}

	next := installation{ID: offsite.NewID(), Index: max(shared, a.judge().RedundantUpTo), Copy: true}
	switch side {
	case offsite.ForkOriginal:
		next.Copy = a.installation.Copy
		next.Cloned = a.uploads.lastRevisions()
	case offsite.ForkCopy:
		// Only a stored snapshot proves that the other side has this revision too.
		next.Provisional = revision != "" && revision == a.history.Revision
		next.Taken = a.uploads.last().created()
	case offsite.ForkUnknown:
		next.Taken = a.uploads.last().created()
	}

	a.Logger.Warn("this cluster's volumes were reverted or cloned; the snapshots that are stored so far will not be deleted", "name", a.name)
	_, err = updateInstallation(ctx, a.Raw(), func(i *installation) {
		if i.ID == a.installation.ID { // otherwise another plan has already replaced it
			*i = next
		}
	})
	if err != nil {
		return err
	}
	return a.loadSelf(ctx)
}
