package schedule

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/offsite"
)

const (
	// anchorKey is written once, in a batch of its own. A restore gives all keys one version, so a key has the anchor's
	// version exactly if it was restored and has not been written since. No restore has to report itself, whichever release ran it.
	anchorKey = keyPrefix + "anchor"
	writerKey = keyPrefix + "writer"
)

// writer identifies this cluster in buckets, from its creation or its last restore on.
type writer struct {
	ID       string    `json:"id"`
	Parent   string    `json:"parent,omitempty"`  // the writer whose state was restored
	Restored time.Time `json:"restored,omitzero"` // when the restored cluster first used a bucket
	// Uploads has, by plan name, the Raft index of the last snapshot whose upload began.
	// It is not in the status, because it must outlive a move or deletion of the plan.
	Uploads map[string]uint64 `json:"uploads,omitempty"`
}

// forPlan is the identity under which the plan called name uploads.
func (w writer) forPlan(clusterID, name string) offsite.Writer {
	out := offsite.Writer{ClusterID: clusterID, ID: w.ID, Schedule: name}
	if w.Parent != "" {
		out.Origin = &offsite.Origin{Writer: w.Parent, Restored: w.Restored}
	}
	return out
}

func isRestored(ctx context.Context, tx *storage.Tx, key string) (bool, error) {
	anchor, err := tx.Version(ctx, anchorKey)
	if err != nil || anchor == 0 {
		return false, err
	}
	version, err := tx.Version(ctx, key)
	return version == anchor, err
}

func ensureAnchor(ctx context.Context, store storage.Store) error {
	return transact(ctx, store, func(tx *storage.Tx) error {
		version, err := tx.Version(ctx, anchorKey)
		if err == nil && version == 0 {
			tx.Put(anchorKey, nil)
		}
		return err
	})
}

// loadWriter returns this cluster's writer. Its ID is empty if the cluster has not been given one since it was created or restored.
func loadWriter(ctx context.Context, tx *storage.Tx) (w writer, err error) {
	if _, err := storage.GetJSON(ctx, tx, writerKey, &w); err != nil {
		return w, err
	}
	restored, err := isRestored(ctx, tx, writerKey)
	if restored {
		w = writer{Parent: w.ID}
	}
	return w, err
}

// ensureWriter returns this cluster's writer. It generates one if there is none, or if the stored one has the ID stale.
// The anchor must exist.
func ensureWriter(ctx context.Context, store storage.Store, stale string) (w writer, err error) {
	err = transact(ctx, store, func(tx *storage.Tx) error {
		if w, err = loadWriter(ctx, tx); err != nil || w.ID != "" && w.ID != stale {
			return err
		}
		if w.ID != "" {
			w.Parent = w.ID
		}
		if w.Parent != "" {
			w.Restored = time.Now().UTC()
		}
		w.ID, w.Uploads = offsite.NewWriterID(), nil
		return storage.PutJSON(tx, writerKey, w)
	})
	return w, err
}

// recordUpload must commit before the upload begins. It does nothing if another plan has replaced the writer meanwhile.
func recordUpload(ctx context.Context, store storage.Store, by offsite.Writer, index uint64) error {
	return transact(ctx, store, func(tx *storage.Tx) error {
		w, err := loadWriter(ctx, tx)
		if err != nil || w.ID != by.ID {
			return err
		}
		if w.Uploads == nil {
			w.Uploads = map[string]uint64{}
		}
		w.Uploads[by.Schedule] = max(w.Uploads[by.Schedule], index)
		return storage.PutJSON(tx, writerKey, w)
	})
}

// transact runs do until its transaction commits without a conflict.
func transact(ctx context.Context, store storage.Store, do func(*storage.Tx) error) error {
	for ctx.Err() == nil {
		tx := storage.Begin(store)
		err := do(tx)
		if err == nil {
			err = tx.Commit(ctx)
		}
		if !errors.Is(err, storage.ErrConflict) {
			return err
		}
	}
	return ctx.Err()
}
