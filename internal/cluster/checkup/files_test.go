package checkup

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

func TestVerifierRunsDailyAndSparesALargeStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var passes atomic.Int64
		v := newVerifier(func(ctx context.Context) error {
			passes.Add(1)
			timing.Sleep(ctx, time.Minute)
			return nil
		})
		go v.run(t.Context())

		if last := v.result(t.Context(), true); last != nil {
			t.Errorf("a pass that is still running has the result %+v", last)
		}

		time.Sleep(2 * time.Minute)
		if last := v.result(t.Context(), true); last == nil || passes.Load() != 1 {
			t.Errorf("a report got %+v after %d passes, want the first", last, passes.Load())
		}

		time.Sleep(72 * time.Hour)
		if age := time.Since(v.last.Load().ended); age > 24*time.Hour {
			t.Errorf("the last pass is %s old", age)
		}
	})
}
