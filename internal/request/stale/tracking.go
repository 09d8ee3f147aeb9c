package stale

import (
	"context"
	"maps"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// trackingKey is not exported, so tracking of an imported mount starts at the import.
const trackingKey = "core/kv-tracking"

// tracking is the period for which the stored reads are complete.
type tracking struct {
	Through engine.Day            `json:"through"`
	Since   map[string]engine.Day `json:"since"` // by mount UUID
}

func loadTracking(ctx context.Context, tx *storage.Tx) (t tracking, err error) {
	_, err = storage.GetJSON(ctx, tx, trackingKey, &t)
	return t, err
}

// start returns the day since which a mount's reads are complete. If tracking skipped a day, the data may be
// an old copy or the clock was wrong, so tracking restarts today.
func (t tracking) start(uuid string, today engine.Day) engine.Day {
	since, ok := t.Since[uuid]
	skippedDay := today > t.Through+1 || today < t.Through-1
	if !ok || skippedDay {
		return today
	}
	return since
}

// extendTracking records that these mounts are tracked today. It writes once a day, and when the set of mounts changes.
func (m *Monitor) extendTracking(ctx context.Context, mounts []mountRef) (next tracking, err error) {
	today := engine.DayOf(time.Now())
	err = commit(ctx, m.Store, func(tx *storage.Tx) error {
		stored, err := loadTracking(ctx, tx)
		if err != nil {
			return err
		}

		next = tracking{today, map[string]engine.Day{}}
		for _, ref := range mounts {
			next.Since[ref.uuid] = stored.start(ref.uuid, today)
		}

		isCurrent := stored.Through == today || len(mounts) == 0
		if isCurrent && maps.Equal(next.Since, stored.Since) {
			return nil
		}
		return storage.PutJSON(tx, trackingKey, next)
	})
	return next, err
}

// RestartTracking records that reads were lost, so no day up to today counts as unread.
func RestartTracking(ctx context.Context, store storage.Store) error {
	return commit(ctx, store, func(tx *storage.Tx) error {
		version, err := tx.Version(ctx, trackingKey)
		if err != nil {
			return err
		}
		if version != 0 {
			tx.Delete(trackingKey)
		}
		return nil
	})
}
