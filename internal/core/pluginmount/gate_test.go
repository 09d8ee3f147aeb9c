package pluginmount

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

func TestDrainWaitsForCallsUntilItsTimeout(t *testing.T) {
	for _, call := range []time.Duration{time.Second, time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			var g Gate
			leave, err := g.Enter(t.Context(), "a")
			if err != nil || g.idle("a") || !g.idle("b") {
				t.Fatalf("the calls are %v: %v", g.calls, err)
			}
			time.AfterFunc(call, leave)
			start := time.Now()
			g.Drain(t.Context())
			g.Drain(t.Context())
			if took, want := time.Since(start), min(call, drainTimeout); took != want {
				t.Errorf("two drains took %s, want %s", took, want)
			}
		})
	}
}

func TestDrainHoldsNewCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		enter := func(wait time.Duration, want error) {
			t.Helper()
			start := time.Now()
			if _, err := g.Enter(t.Context(), "a"); !errors.Is(err, want) || time.Since(start) != wait {
				t.Errorf("got %v after %s, want %v after %s", err, time.Since(start), want, wait)
			}
		}
		time.AfterFunc(time.Second, g.Drain(t.Context()))
		time.AfterFunc(2*time.Second, g.Drain(t.Context()))
		enter(2*time.Second, storage.ErrNotLeader)
		enter(0, nil)

		stopping := errors.New("stopping")
		g.Drain(t.Context())
		time.AfterFunc(time.Second, func() { g.close(stopping) })
		enter(time.Second, stopping)
		enter(0, stopping)
	})
}
