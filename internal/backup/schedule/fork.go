package schedule

import (
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
)

// errForked means that a restore would not choose the attempt's snapshot, so the attempt must start again.
var errForked = errors.New("the cluster's volumes were reverted or cloned, so the snapshot must be taken again")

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

// fork starts a new installation, so that retention spares all snapshots of the old one.
// It supersedes only those from before the unrecorded snapshots.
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

	// shared is the last index that both sides of the fork have.
	shared := lastRestore
	for _, index := range w.Uploads {
		shared = max(shared, index)
	}
	for _, s := range a.self.Unrecorded {
		shared = min(shared, s.Index-1)
	}

	next := installation{ID: offsite.NewID(), Index: shared, Copy: true}
	switch side {
	case offsite.ForkOriginal:
		next.Copy = a.installation.Copy
		next.Cloned = w.lastRevisions()
	case offsite.ForkCopy:
		// Only an upload from before the restart proves that the other side has this revision too.
		next.Provisional = revision != "" && w.uploadedRevision(revision, a.self.LastTerm)
		next.Taken = a.uploads.last().created()
	case offsite.ForkUnknown:
		next.Taken = a.uploads.last().created()
	}

	a.Logger.Warn("this cluster's volumes were reverted or cloned; the snapshots that are stored so far will not be deleted",
		"name", a.name)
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

// maxCloned keeps a receipt below its size limit.
const maxCloned = 100

// lastRevisions returns the revisions of each plan's last two uploads. A clone that uploads as w has seen all uploads,
// except one that ran at the same time as its own.
func (w writer) lastRevisions() []string {
	var revisions []string
	for _, uploads := range w.Ledgers {
		for _, p := range uploads[max(0, len(uploads)-2):] {
			if p.Revision != "" {
				revisions = append(revisions, p.Revision)
			}
		}
	}

	slices.Sort(revisions)
	revisions = slices.Compact(revisions)
	return revisions[:min(len(revisions), maxCloned)]
}

// uploadedRevision reports whether any plan uploaded the revision in the Raft term, or earlier.
func (w writer) uploadedRevision(revision string, term uint64) bool {
	for _, uploads := range w.Ledgers {
		if slices.ContainsFunc(uploads, func(p span) bool { return p.Revision == revision && p.Term <= term }) {
			return true
		}
	}
	return false
}
