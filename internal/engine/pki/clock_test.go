package pki

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
)

func TestAutoTidyWaitsAfterJump(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := enginetest.New(t, storage.NewMem(), "pki/", Factory, nil)
		if _, err := m.Do(engine.Update, "config/auto-tidy", map[string]any{"enabled": true, "tidy_revoked_certs": true}); err != nil {
			t.Fatal(err)
		}

		hasStartedAfter := func(d time.Duration) bool {
			time.Sleep(d)
			m.Expire(time.Now())

			resp, err := m.Do(engine.Read, "tidy-status", nil)
			if err != nil {
				t.Fatal(err)
			}
			return resp.Data.(map[string]any)["state"] != "Inactive"
		}

		const day = 24 * time.Hour
		if hasStartedAfter(365*day) || hasStartedAfter(6*day) {
			t.Error("a tidy started within a week of the jump")
		}
		if !hasStartedAfter(day) {
			t.Error("no tidy started after a week")
		}
	})
}
