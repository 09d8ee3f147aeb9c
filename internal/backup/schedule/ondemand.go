package schedule

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

var ErrNoPlan = errors.New("the schedule does not exist")

// snapshotRequest asks a worker for a snapshot that starts after the request.
type snapshotRequest struct {
	ifPending bool                // skip the snapshot if no changes are pending by then
	reply     chan snapshotResult // buffered, because the caller may have given up
}

type snapshotResult struct {
	status Status
	err    error
}

// SnapshotNow takes a snapshot for a plan, and returns the new status. The snapshot has every write acknowledged before the call.
// It continues if ctx is canceled. If the Scheduler stops, the error is storage.ErrNotLeader.
func (s *Scheduler) SnapshotNow(ctx context.Context, name string) (Status, error) {
	for {
		w, err := s.awaitWorker(ctx, name)
		if err != nil {
			return Status{}, err
		}

		st, err := w.submit(ctx, w.requests, snapshotRequest{})
		if !errors.Is(err, errWorkerStopped) { // otherwise try the plan's next worker
			return st, err
		}
	}
}

// errWorkerStopped means that the plan was changed or deleted, or that the Scheduler is stopping.
var errWorkerStopped = errors.New("the snapshot was interrupted")

// awaitWorker returns the running worker of the stored version of a plan.
func (s *Scheduler) awaitWorker(ctx context.Context, name string) (*worker, error) {
	for {
		version, err := planVersion(ctx, storage.Begin(s.config.Store), name)
		if err != nil {
			return nil, err
		}
		if version == 0 {
			return nil, ErrNoPlan
		}
		if w := s.worker(name); w != nil && w.version == version && !w.exited() {
			return w, nil
		}

		select {
		case s.wake <- struct{}{}:
		default:
		}

		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-s.stopped:
			return nil, storage.ErrNotLeader
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func (w *worker) exited() bool {
	select {
	case <-w.done:
		return true
	default:
		return false
	}
}

// submit passes r to the worker's goroutine, and waits for the result.
func (w *worker) submit(ctx context.Context, to chan<- snapshotRequest, r snapshotRequest) (Status, error) {
	r.reply = make(chan snapshotResult, 1)
	select {
	case to <- r:
	case <-w.done:
		return Status{}, errWorkerStopped
	case <-ctx.Done():
		return Status{}, ctx.Err()
	}

	select {
	case result := <-r.reply:
		return result.status, result.err
	case <-w.done:
		return Status{}, errWorkerStopped
	case <-ctx.Done():
		return Status{}, ctx.Err()
	}
}

// serve takes one snapshot for first and for all requests that are queued behind it.
func (w *worker) serve(ctx context.Context, first snapshotRequest) {
	batch := []snapshotRequest{first}
	for queued := true; queued; {
		select {
		case r := <-w.requests:
			batch = append(batch, r)
		default:
			queued = false
		}
	}

	var result snapshotResult
	isUnconditional := func(r snapshotRequest) bool { return !r.ifPending }
	if w.hasPending() || slices.ContainsFunc(batch, isUnconditional) {
		result.status, result.err = w.snapshotNow(ctx)
	}
	if ctx.Err() != nil || errors.Is(result.err, errPlanChanged) {
		result.err = errWorkerStopped
	}

	for _, r := range batch {
		r.reply <- result
	}
}

// snapshotNow ignores the backoff and the budget, but not a pause. It succeeds only if the status records the snapshot.
func (w *worker) snapshotNow(ctx context.Context) (Status, error) {
	st, err := w.status(ctx)
	if err != nil {
		return st, err
	}

	start := time.Now()
	if paused := w.plan.next(st, time.Time{}, start).IsZero(); paused {
		return st, errors.New(st.LastError)
	}
	if err := w.snapshot(ctx, st, start); err != nil {
		return st, err
	}

	// snapshot reports its outcome only in the status, where the start time identifies this attempt.
	st, err = w.plan.loadStatus(ctx, storage.Begin(w.Store), w.name)
	if err != nil {
		return st, err
	}
	if st.Start.Equal(start) && st.ConsecutiveErrors > 0 {
		return st, errors.New(st.LastError)
	}
	if !st.LastStart.Equal(start) {
		return st, errPlanChanged
	}
	return st.withWarning(w.name), nil
}
