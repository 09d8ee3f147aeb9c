package schedule

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/storage"
)

// ErrNotDiscarded means that Resume could not list the stored snapshots.
var ErrNotDiscarded = errors.New("no snapshot of another copy was discarded")

// Resume unpauses a plan, discards what other copies of the cluster have stored so far, and makes a snapshot due.
// It never postpones the discarding: by then, another copy may have become production.
func (s *Scheduler) Resume(ctx context.Context, name string) error {
	err := storage.Transact(ctx, s.config.Store, func(tx *storage.Tx) error { return Unpause(ctx, tx, name) })
	if err != nil {
		return err
	}

	defer s.suspectForks() // the other plans may have snapshots of the discarded copies
	for {
		w, err := s.awaitWorker(ctx, name)
		if err != nil {
			return err
		}

		_, err = w.submit(ctx, w.resumes, snapshotRequest{})
		if !errors.Is(err, errWorkerStopped) { // otherwise try the plan's next worker
			return err
		}
	}
}

// suspectForks makes a listing due for every plan.
func (s *Scheduler) suspectForks() {
	for _, w := range *s.workers.Load() {
		w.forkSuspected.Store(true)
	}
}

// serveResume runs on the worker's goroutine.
func (w *worker) serveResume(ctx context.Context, r snapshotRequest) {
	err := w.resume(ctx)
	if ctx.Err() != nil || errors.Is(err, errPlanChanged) {
		err = errWorkerStopped
	}
	r.reply <- snapshotResult{err: err}
}

func (w *worker) resume(ctx context.Context) error {
	st, err := w.status(ctx)
	if err != nil {
		return err
	}

	discardErr := w.withListing(ctx, &st.Bucket, func(ctx context.Context, a *attempt) error { return a.discardRivals(ctx) })

	w.backlog.add()
	if err := w.update(ctx, func(st *Status) { st.Due = true }); err != nil {
		return err
	}
	if discardErr != nil {
		return fmt.Errorf("%w: %v", ErrNotDiscarded, discardErr)
	}
	return nil
}

// discardRivals adds the changes of all listed snapshots to the cluster's own.
func (a *attempt) discardRivals(ctx context.Context) error {
	if err := a.ensureOwnWriter(ctx); err != nil {
		return err
	}

	discarded, obsolete := a.lineage.All()
	if len(a.judge().Rivals) > 0 {
		if err := changes.Add(ctx, a.Raw(), discarded); err != nil {
			return err
		}
	}

	_, err := updateWriter(ctx, a.Store, func(w *writer) { w.Obsolete = w.Obsolete.Merge(obsolete) })
	return err
}
