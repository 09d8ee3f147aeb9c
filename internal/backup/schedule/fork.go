package schedule

import (
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
)

// errForked means that another plan has replaced the writer, so the attempt must start again.
var errForked = errors.New("the cluster's volumes were reverted or cloned, so the snapshot must be taken again")

// resolveWriter lists the snapshots, makes sure that no other cluster has this writer, and records the rivals.
func (a *attempt) resolveWriter(ctx context.Context) error {
	if err := a.list(ctx); err != nil {
		return err
	}
	if err := a.ensureOwnWriter(ctx); err != nil {
		return err
	}

	if a.history.Writer != a.writer.ID {
		a.history.Writer = a.writer.ID
		a.history.Extra = nil
	}
	if len(a.judge().Rivals) > 0 { // a rival counts until an upload has made it obsolete
		a.recordVerdict()
	}
	return nil
}

func (a *attempt) list(ctx context.Context) (err error) {
	a.listing, err = a.catalog.List(ctx)
	if err != nil {
		return err
	}
	return a.compare(ctx)
}

// compare reads the cluster's records, and the receipts of the listed snapshots that are not its own.
func (a *attempt) compare(ctx context.Context) error {
	clusterID, err := a.ClusterID(ctx)
	if err != nil {
		return err
	}
	w, err := ensureWriter(ctx, a.Store)
	if err != nil {
		return err
	}
	a.writer = w.forPlan(clusterID, a.name)
	a.writer.Obsolete = w.ForLocation(a.listing, a.history.Obsolete)
	a.uploads = w.ledger(a.name)

	a.unrecorded, err = unrecorded(ctx, a.Store, a.listing.Uploads()...)
	if err != nil {
		return err
	}
	a.changes, err = changes.Load(ctx, a.Raw())
	if err != nil {
		return err
	}

	a.history.Unchecked = ""
	*a.lineage, err = a.catalog.Lineage(ctx, a.listing, a.self(), *a.lineage)
	if err != nil { // an unreadable receipt must not stop backups
		a.history.Unchecked = err.Error()
	}
	return nil
}

// self returns the writer for comparisons. It has no ID if another cluster has uploaded with that.
func (a *attempt) self() offsite.Writer {
	w := a.writer
	if len(a.unrecorded) > 0 {
		w.ID = ""
	}
	return w
}

// unrecorded returns the snapshots that carry this installation's ID, although it has no record of them. They prove that
// the Raft log has forked: the volumes were reverted or cloned. An upload is recorded first, so a failover leaves none.
func unrecorded(ctx context.Context, store storage.Store, snapshots ...offsite.Snapshot) (found []offsite.Snapshot, err error) {
	err = storage.Transact(ctx, store, func(tx *storage.Tx) error {
		w, err := loadWriter(ctx, tx)
		if err != nil {
			return err
		}
		lastRestore, err := tx.Version(ctx, anchorKey)
		if err != nil {
			return err
		}

		found = slices.DeleteFunc(slices.Clone(snapshots), func(s offsite.Snapshot) bool { return !w.isUnrecorded(s, lastRestore) })
		return nil
	})
	return found, err
}

// sharesWriter reports whether another cluster has used this one's writer.
func (a *attempt) sharesWriter() bool { return len(a.unrecorded) > 0 || a.lineage.HasForkOf(a.writer) }

// ensureOwnWriter replaces a writer that is shared. The other side does so too, so retention spares all snapshots of the old one.
func (a *attempt) ensureOwnWriter(ctx context.Context) error {
	if !a.sharesWriter() {
		return nil
	}
	a.Logger.Warn("this cluster's volumes were reverted or cloned; the snapshots that are stored so far will not be deleted",
		"name", a.name)

	if a.lineage.UsesBranch(a.unrecorded, a.branch.ID()) {
		if err := a.branch.Leave(ctx, a.Raw(), a.history.Last); err != nil {
			return err
		}
	}

	_, err := updateWriter(ctx, a.Store, func(w *writer) {
		if w.ID == a.writer.ID { // otherwise another plan has already replaced it
			*w = writer{ID: offsite.NewWriterID(), ForkedFrom: w.ID, Obsolete: w.Obsolete}
		}
	})
	if err != nil {
		return err
	}
	return a.compare(ctx)
}
