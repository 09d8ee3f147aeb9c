//go:build integration

package interrupt

import (
	"sync"
	"syscall"
	"time"
)

// killPoint is a moment in a change of seals. A phase is one request of a key holder. Its steps are the calls to seals, and then its response.
type killPoint struct {
	phase, step int
	delay       time.Duration // 0: before the server gets the seal's response
}

// tripwire kills a server at a killPoint, or at the end of its phase if that has fewer steps.
type tripwire struct {
	mu      sync.Mutex
	pid     int // 0: not armed
	target  killPoint
	now     killPoint
	tripped string // the name of the step
	delayed sync.WaitGroup
}

const endOfPhase = "the response"

func (w *tripwire) arm(pid int, target killPoint) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pid, w.target, w.now, w.tripped = pid, target, killPoint{}, ""
}

// disarm returns the step at which the server was killed.
func (w *tripwire) disarm() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.delayed.Wait()
	w.pid = 0
	return w.tripped
}

func (w *tripwire) pass(step string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	pid, delay := w.pid, w.target.delay
	hit := pid != 0 && w.now.phase == w.target.phase && (w.now.step == w.target.step || step == endOfPhase)
	if w.now.step++; step == endOfPhase {
		w.now = killPoint{phase: w.now.phase + 1}
	}
	if !hit {
		return
	}
	w.pid, w.tripped = 0, step
	w.delayed.Go(func() {
		time.Sleep(delay)
		syscall.Kill(pid, syscall.SIGKILL)
	})
	if delay == 0 {
		w.delayed.Wait()
	}
}
