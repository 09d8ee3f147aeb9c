package server

import (
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

func TestGCPercent(t *testing.T) {
	for live, want := range map[uint64]int{0: 1600, 1 << 20: 1600, 8 << 20: 400, 32 << 20: 100, 1 << 30: 100} {
		if busy, quiet := gcPercent(live, busyRate), gcPercent(live, busyRate-1); busy != want || quiet != 50 {
			t.Errorf("%d live bytes: got %d and %d, want %d and 50", live, busy, quiet, want)
		}
	}
}

var garbage []byte

func TestGCFollowsTheLoad(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(77))
	stop := tuneGC()
	for _, load := range []int{0, 2 * busyRate, 0} {
		err := poll.Wait(t.Context(), func(context.Context) error {
			garbage = make([]byte, load)
			runtime.GC()
			sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
			metrics.Read(sample)
			if got := sample[0].Value.Uint64(); load == 0 && got != quietPercent || load > 0 && got < 100 {
				return fmt.Errorf("GOGC is %d with %d bytes per collection", got, load)
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	}
	stop()
	if got := debug.SetGCPercent(77); got != 77 {
		t.Errorf("stop left GOGC at %d", got)
	}
}
