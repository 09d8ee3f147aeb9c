package schedule

import (
	"context"
	"errors"
	"sync"
	"time"
)

var errSelecting = errors.New("the bucket has not responded yet")

// selector runs one selection at a time. A selection outlives its caller, whose cancellation says nothing about the bucket.
type selector struct {
	mu     sync.Mutex
	done   chan struct{} // of the selection in flight, or nil
	cancel context.CancelFunc
}

// start runs f unless a selection is in flight. The channel is closed when that or f has finished.
func (s *selector) start(ctx context.Context, f func(context.Context)) (done <-chan struct{}, started bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.done != nil {
		return s.done, false
	}

	ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	s.done = make(chan struct{})
	go func() {
		f(ctx)

		s.mu.Lock()
		defer s.mu.Unlock()
		s.cancel()
		close(s.done)
		s.done = nil
	}()
	return s.done, true
}

// stop cancels the selection in flight, and waits for it.
func (s *selector) stop() {
	s.mu.Lock()
	done, cancel := s.done, s.cancel
	s.mu.Unlock()

	if done != nil {
		cancel()
		<-done
	}
}

// selection returns the last selection, or a new one if that is stale.
func (r *rehearser) selection(ctx context.Context, st Status, maxAge time.Duration) *outcome {
	for {
		last := r.selected.Load()
		if last != nil && !last.stale(st, maxAge) {
			return last
		}

		done, started := r.selector.start(ctx, r.selectAgain)
		select {
		case <-done:
			if started { // another caller's selection may already be stale, so the loop checks it
				return r.selected.Load()
			}
		case <-ctx.Done():
			if last != nil && last.Err != nil {
				return last
			}
			return &outcome{Rehearsal: Rehearsal{Err: errSelecting}}
		}
	}
}

func (r *rehearser) selectAgain(ctx context.Context) {
	next := r.fetchSnapshot(ctx, false)
	if last := r.selected.Load(); last != nil && last.failed() {
		next.continueFailure(last)
	}
	r.selected.Store(next)
}
