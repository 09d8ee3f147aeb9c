package schedule

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/strongroom/strongroom/internal/storage"
)

// Flush takes a snapshot for every plan with pending changes, and gives up when ctx is done. Its error names each plan
// that is still behind. If nothing is pending, it succeeds even after ctx is done or the Scheduler has stopped.
func (s *Scheduler) Flush(ctx context.Context) error {
	names, err := Names(context.WithoutCancel(ctx), storage.Begin(s.config.Store))
	if err != nil {
		return err
	}

	errs := make([]error, len(names))
	var plans sync.WaitGroup
	for i, name := range names {
		plans.Go(func() {
			if err := s.flushPlan(ctx, name); err != nil && !errors.Is(err, ErrNoPlan) {
				errs[i] = fmt.Errorf("schedule %q: %w", name, err)
			}
		})
	}

	plans.Wait()
	return errors.Join(errs...)
}

func (s *Scheduler) flushPlan(ctx context.Context, name string) error {
	for {
		err := s.snapshotIfPending(ctx, name)
		if err == nil {
			return nil
		}
		if errors.Is(err, errWorkerStopped) {
			continue // a changed plan gets a new worker
		}

		if !s.HasPending(name) { // the snapshot may be stored although pruning timed out
			return nil
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return err
	}
}

func (s *Scheduler) snapshotIfPending(ctx context.Context, name string) error {
	w, err := s.awaitWorker(ctx, name)
	if err != nil {
		return err
	}
	if !w.hasPending() {
		return nil
	}

	_, err = w.submit(ctx, w.requests, snapshotRequest{ifPending: true})
	return err
}

// HasPending reports whether Flush would take a snapshot for the plan called name. It is true until the plan has a worker.
func (s *Scheduler) HasPending(name string) bool {
	w := s.worker(name)
	return w == nil || w.hasPending()
}

// hasPending ignores assumed changes unless the plan has on_change. Other plans may retain only a few snapshots,
// and each restart of an idle server would replace one with a duplicate. They rely on the marks.
func (w *worker) hasPending() bool {
	if w.plan.OnChange > 0 {
		return !w.backlog.oldest().IsZero()
	}
	return !w.backlog.oldestSeen().IsZero()
}
