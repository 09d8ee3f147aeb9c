package schedule

import (
	"context"
	"errors"
	"sync"
	"time"
)

// listEvery is how often one listing confirms a good selection. It is below the heartbeat's default interval,
// so an emptied bucket shows in the second heartbeat at the latest, even if a scrape has just caused a listing.
const listEvery = 4*time.Minute + 30*time.Second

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
		refresh := r.selectAgain
		if last != nil && !last.stale(st, maxAge) {
			if last.Err != nil || time.Since(last.Listed) < listEvery {
				return last
			}
			refresh = r.confirmSelection
		}

		done, started := r.selector.start(ctx, refresh)
		select {
		case <-done:
			if started { // another caller's selection may already be stale, so the loop checks it
				return r.selected.Load()
			}
		case <-ctx.Done():
			if last != nil && last.Err != nil {
				return last
			}
			return &outcome{Err: errSelecting}
		}
	}
}

// confirmSelection selects again only if the plan's snapshot is gone or not the newest, because a selection takes at least three requests.
func (r *rehearser) confirmSelection(ctx context.Context) {
	confirmed := *r.selected.Load()
	confirmed.Listed = time.Now()

	if confirmed.Err == nil && r.listsNewest(ctx) {
		r.selected.Store(&confirmed)
		return
	}
	r.selectAgain(ctx)
}

// listsNewest is false after any error.
func (r *rehearser) listsNewest(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()

	st, err := r.status(ctx)
	if err != nil {
		return false
	}
	catalog, err := r.worker.plan.openObserved(r.worker.peers.add)
	if err != nil {
		return false
	}
	defer catalog.Close()

	listing, err := catalog.List(ctx)
	return err == nil && listing.Offers(st.LastURL, st.LastSize)
}

func (r *rehearser) selectAgain(ctx context.Context) {
	next := r.fetchSnapshot(ctx, false)
	next.Listed = next.At
	if last := r.selected.Load(); last != nil && last.failed() {
		next.continueFailure(last)
	}
	r.selected.Store(next)
}
