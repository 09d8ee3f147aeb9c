package templatelimit

import (
	"testing"
	"time"
)

func TestStopwatchIgnoresOtherGoroutines(t *testing.T) {
	const work = 200 * time.Millisecond
	idle := StartStopwatch()
	defer idle.Stop()

	used := make(chan time.Duration)
	go func() {
		busy := StartStopwatch()
		for !busy.Exceeds(work) {
			continue
		}
		used <- busy.Stop()
	}()

	if got := <-used; got < work {
		t.Errorf("the busy goroutine used only %s", got)
	}
	if idle.Exceeds(work) {
		t.Error("the idle goroutine is charged for waiting")
	}
}
