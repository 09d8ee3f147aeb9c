package schedule

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

func TestUnpauseEndsThePauseOfAnEarlierRelease(t *testing.T) {
	store, plan := storage.NewMem(), Plan{Interval: time.Hour, Retain: 1, PathPrefix: "/snapshots"}
	save(t, store, "local", plan)

	tx := storage.Begin(store)
	paused := Status{LastError: "paused", ConsecutiveErrors: 1, Bucket: history{Paused: true}}
	if err := storage.PutJSON(tx, basicKeys.status+"local", paused); err != nil {
		t.Fatal(err)
	}
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}

	err := storage.Transact(t.Context(), store, func(tx *storage.Tx) error { return Unpause(t.Context(), tx, "local") })
	if err != nil {
		t.Fatal(err)
	}

	st, err := plan.loadStatus(t.Context(), storage.Begin(store), "local")
	if err != nil || st.Bucket.Paused || !st.Due {
		t.Errorf("got %+v, %v, want a snapshot to be due", st, err)
	}
}
