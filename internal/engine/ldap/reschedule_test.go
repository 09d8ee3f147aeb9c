package ldap

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/engine/rotation"
	"github.com/strongroom/strongroom/internal/storage"
)

func TestRotationPlannedByClockThatWasAhead(t *testing.T) {
	m := enginetest.New(t, storage.NewMem(), "ldap/", Factory, nil)
	const name = "app"
	ahead := time.Now().AddDate(1, 0, 0).Unix()

	for tries, want := range []time.Duration{time.Hour, rotation.MaxBackoff} {
		err := m.Committer().Commit(t.Context(), func(ctx context.Context, req *engine.Request) error {
			stored := &role{name: name, Period: 3600, Planned: ahead, Tries: tries}
			if err := errors.Join(stored.save(req, ahead), m.Engine.(engine.Rescheduler).Reschedule(ctx, req, ahead, rolePrefix+name)); err != nil {
				return err
			}

			got, err := loadRole(ctx, req, name)
			if err != nil {
				return err
			}
			if wait := time.Until(time.Unix(got.Next, 0)); wait > want || wait < want-time.Minute {
				t.Errorf("after %d failures, the next attempt is in %v, want %v", tries, wait, want)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
