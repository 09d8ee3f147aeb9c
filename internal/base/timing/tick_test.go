package timing

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLoopsWakeTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now() // midnight
		for _, step := range []struct{ period, at time.Duration }{{250, 250}, {250, 500}, {1000, 1000}, {2000, 2000}, {1000, 3000}} {
			if got := (<-NextTick(step.period * time.Millisecond)).Sub(start); got != step.at*time.Millisecond {
				t.Errorf("a period of %d ms woke after %v, want %d ms", step.period, got, step.at)
			}
		}
	})
}
