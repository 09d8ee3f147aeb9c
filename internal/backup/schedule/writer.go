package schedule

import (
	"context"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// anchorKey is written once, in its own batch. A restore gives all keys the same version, so a key with the anchor's version
	// was restored and not written since. This detects every restore.
	anchorKey = keyPrefix + "anchor"
	writerKey = keyPrefix + "writer"
)

// writer identifies this cluster in buckets and directories since its creation, or its last restore or fork.
type writer struct {
	ID         string `json:"id"`
	ForkedFrom string `json:"forked_from,omitempty"` // see offsite.Writer
	// Uploads maps each plan's name to the Raft index of its last started upload.
	// It is not in the status, because it must outlive a move or deletion of the plan.
	Uploads map[string]uint64 `json:"uploads,omitempty"`
	// Ledgers identifies those uploads. Old records have none.
	Ledgers          map[string]ledger `json:"ledgers,omitempty"`
	offsite.Obsolete                   // in any location
}

// forPlan is the identity under which the plan called name uploads.
func (w writer) forPlan(clusterID, name string) offsite.Writer {
	return offsite.Writer{ClusterID: clusterID, ID: w.ID, Schedule: name, Obsolete: w.Obsolete, ForkedFrom: w.ForkedFrom}
}

// isUnrecorded reports whether w's installation took s, but has no record of that. lastRestore is the anchor's version.
func (w writer) isUnrecorded(s offsite.Snapshot, lastRestore uint64) bool {
	if s.WriterID != w.ID { // in old backups, a rollback kept the installation, whose earlier writers stopped then
		return s.Installation() == offsite.InstallationOf(w.ID) && s.Index > lastRestore
	}

	for name := range w.Uploads {
		if s.OfSchedule(name) {
			return !w.ledger(name).has(s)
		}
	}
	return true // no upload of that plan is recorded
}

// ledger returns the uploads of the plan called name. An old record has only the last index.
func (w writer) ledger(name string) ledger {
	if index, ok := w.Uploads[name]; ok && w.Ledgers[name] == nil {
		return ledgerUpTo(index)
	}
	return w.Ledgers[name]
}

// isRestored reports whether key has not been written since a restore. See anchorKey.
func isRestored(ctx context.Context, tx *storage.Tx, key string) (bool, error) {
	anchor, err := tx.Version(ctx, anchorKey)
	if err != nil {
		return false, err
	}
	if anchor == 0 {
		return false, nil
	}

	version, err := tx.Version(ctx, key)
	return version == anchor, err
}

func ensureAnchor(ctx context.Context, store storage.Store) error {
	return storage.Transact(ctx, store, func(tx *storage.Tx) error {
		version, err := tx.Version(ctx, anchorKey)
		if err != nil {
			return err
		}
		if version == 0 {
			tx.Put(anchorKey, nil)
		}
		return nil
	})
}

// loadWriter returns this cluster's writer. After cluster creation or a restore, its ID is empty until ensureWriter runs.
func loadWriter(ctx context.Context, tx *storage.Tx) (w writer, err error) {
	if _, err := storage.GetJSON(ctx, tx, writerKey, &w); err != nil {
		return w, err
	}

	restored, err := isRestored(ctx, tx, writerKey)
	if restored {
		w = writer{Obsolete: w.Obsolete}
	}
	return w, err
}

// ensureWriter returns this cluster's writer, and gives it an ID if it has none. The anchor must exist.
func ensureWriter(ctx context.Context, store storage.Store) (w writer, err error) {
	err = storage.Transact(ctx, store, func(tx *storage.Tx) error {
		w, err = loadWriter(ctx, tx)
		if err != nil {
			return err
		}
		if w.ID != "" {
			return nil
		}

		w.ID = offsite.NewWriterID()
		return storage.PutJSON(tx, writerKey, w)
	})
	return w, err
}

func updateWriter(ctx context.Context, store storage.Store, change func(*writer)) (w writer, err error) {
	err = storage.Transact(ctx, store, func(tx *storage.Tx) error {
		w, err = loadWriter(ctx, tx)
		if err != nil {
			return err
		}

		change(&w)
		return storage.PutJSON(tx, writerKey, w)
	})
	return w, err
}

// recordUpload must commit before the upload begins. It returns errForked if another plan has replaced the writer meanwhile.
func recordUpload(ctx context.Context, store storage.Store, u offsite.Upload, sum string) error {
	return storage.Transact(ctx, store, func(tx *storage.Tx) error {
		w, err := loadWriter(ctx, tx)
		if err != nil {
			return err
		}
		if w.ID != u.Writer.ID {
			return errForked
		}

		name := u.Writer.Schedule
		if w.Ledgers == nil {
			w.Ledgers = map[string]ledger{}
		}
		if w.Uploads == nil {
			w.Uploads = map[string]uint64{}
		}
		w.Ledgers[name] = w.ledger(name).add(u, sum)
		w.Uploads[name] = max(w.Uploads[name], u.Index)
		w.Obsolete = w.Obsolete.Merge(u.Writer.Obsolete)
		return storage.PutJSON(tx, writerKey, w)
	})
}
