package schedule

import (
	"context"

	"github.com/strongroom/strongroom/internal/storage"
)

// RevisionKey names the current data; see offsite.Receipt.Revision. A schedule sets it before a snapshot, and every change
// that matters deletes it in the same commit. It is outside the barrier, because a restore sets it before the unseal.
const RevisionKey = "core/revision"

// loadRevision returns "" if the data has changed since the last snapshot began.
func loadRevision(ctx context.Context, raw storage.Store) (revision string, err error) {
	_, err = storage.GetJSON(ctx, storage.Begin(raw), RevisionKey, &revision)
	return revision, err
}

// ensureRevision returns the data's revision. If it has none, it gets the proposed one.
func ensureRevision(ctx context.Context, raw storage.Store, proposed string) (revision string, err error) {
	err = storage.Transact(ctx, raw, func(tx *storage.Tx) error {
		exists, err := storage.GetJSON(ctx, tx, RevisionKey, &revision)
		if err != nil {
			return err
		}
		if exists {
			return nil
		}

		revision = proposed
		return storage.PutJSON(tx, RevisionKey, revision)
	})
	return revision, err
}

// dropRevision records a change that the Scheduler did not watch.
func dropRevision(ctx context.Context, raw storage.Store) error {
	return raw.Apply(ctx, storage.Batch{Writes: []storage.Write{{Key: RevisionKey, Delete: true}}})
}
