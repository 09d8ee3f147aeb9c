package schedule

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// lastRestoreKey is outside the barrier, because a restore may leave the cluster sealed.
const lastRestoreKey = "core/last-restore"

// LastRestore describes the latest restore or rollback.
type LastRestore struct {
	Taken    time.Time `json:"taken"` // of the snapshot
	Restored time.Time `json:"restored"`
}

// RecordLastRestore records in the unencrypted store that a snapshot from that time has just replaced the data.
func RecordLastRestore(ctx context.Context, raw storage.Store, taken time.Time) error {
	return storage.Transact(ctx, raw, func(tx *storage.Tx) error {
		tx.MarkRoutine()
		return storage.PutJSON(tx, lastRestoreKey, LastRestore{Taken: taken.UTC(), Restored: time.Now().UTC()})
	})
}

// LoadLastRestore returns the zero value if no restore is recorded.
func LoadLastRestore(ctx context.Context, raw storage.Store) (r LastRestore, err error) {
	_, err = storage.GetJSON(ctx, storage.Begin(raw), lastRestoreKey, &r)
	return r, err
}
