package schedule

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/storage"
)

// worker takes the snapshots for one version of a plan. While that version is stored, only the worker and Unpause write its status.
type worker struct {
	Config
	branch    *changes.Branch
	name      string
	plan      Plan
	version   uint64
	backlog   backlog
	throttle  throttle
	rehearser rehearser
	peers     peerSet
	requests  chan snapshotRequest
	resumes   chan snapshotRequest
	wake      chan struct{} // unbuffered; starts a tick
	cancel    context.CancelFunc
	done      chan struct{}

	lineage offsite.Lineage // from the last listing, so that no receipt is read twice

	nextForkCheck time.Time   // zero at first, because a revert restarts the node
	forkSuspected atomic.Bool // makes a listing due
}

// sealKey is written by every rekey and seal change, and when the unseal key is rewrapped.
const sealKey = "core/seal"

var errPlanChanged = errors.New("the schedule was changed or deleted")

// stop cancels the worker, and reports whether it has exited. It does not wait long: the worker may hang on a disk.
func (w *worker) stop() bool {
	w.cancel()
	select {
	case <-w.done:
		return true
	case <-time.After(100 * time.Millisecond):
		return false
	}
}

func (w *worker) run(ctx context.Context) {
	defer close(w.done)

	if w.plan.S3 != nil && w.Verify != nil {
		var rehearsals sync.WaitGroup
		defer rehearsals.Wait()
		rehearsals.Go(func() { w.rehearser.run(ctx) })
	}

	for {
		err := w.tick(ctx)
		if err != nil && ctx.Err() == nil && !errors.Is(err, errPlanChanged) {
			w.Logger.Error("cannot update the status of a snapshot schedule; trying again", "name", w.name, "error", err)
		}

		select {
		case <-ctx.Done():
			return
		case r := <-w.requests:
			w.serve(ctx, r)
		case r := <-w.resumes:
			w.serveResume(ctx, r)
		case <-w.wake:
		case <-timing.NextTick(time.Second):
		}
	}
}

func (w *worker) status(ctx context.Context) (st Status, err error) {
	err = storage.Retry(ctx, func() error {
		st, err = w.plan.loadStatus(ctx, storage.Begin(w.Store), w.name)
		return err
	})
	return st, err
}

// tick takes a snapshot if one is due. Snapshot errors go to the status, so tick returns only storage errors.
func (w *worker) tick(ctx context.Context) error {
	st, err := w.status(ctx)
	if err != nil {
		return err
	}
	version, err := planVersion(ctx, storage.Begin(w.Store), w.name)
	if err != nil {
		return err
	}
	if version != w.version {
		return nil // the status belongs to another version of the plan
	}

	now := time.Now()
	changed := w.backlog.oldest()
	if st.URL != "" { // an attempt announced its upload, but recorded no outcome
		return w.update(ctx, func(st *Status) {
			st.fail(now.UTC(), 0, "the snapshot was interrupted: the active node stopped, was sealed or stepped down")
		})
	}

	// After a rekey or a seal change, the operator may discard the keys that open the last snapshot.
	sealVersion, err := w.Store.Version(ctx, sealKey)
	if err != nil {
		return err
	}
	if sealVersion != st.SealVersion && st.ConsecutiveErrors == 0 {
		st.Due = true
	}

	next := w.plan.next(w.throttle.waiveDebt(st, now), changed, now)
	if isPaused := next.IsZero(); !isPaused && !now.Before(next) {
		return w.snapshot(ctx, st, now)
	}

	hasUnrecordedChange := st.Changed.IsZero() && !w.backlog.oldestSeen().IsZero()
	if st.Since.IsZero() || hasUnrecordedChange {
		return w.update(ctx, func(*Status) {}) // every update sets Since and Changed
	}
	return w.watchForFork(ctx, st)
}

func (w *worker) newAttempt() *attempt {
	return &attempt{Config: w.Config, name: w.name, plan: w.plan, peers: &w.peers, branch: w.branch, lineage: &w.lineage}
}

// snapshot runs one attempt and records its outcome.
func (w *worker) snapshot(ctx context.Context, before Status, start time.Time) error {
	h := before.Bucket
	intervalStart := w.plan.extraAfter(before, start)
	a := w.newAttempt()
	a.extra = !intervalStart.IsZero()

	sealVersion, err := w.Store.Version(ctx, sealKey)
	if err != nil {
		return err
	}

	triggeredByChange := w.throttle.begin(w.plan, before, w.backlog.oldestSeen(), start)
	w.backlog.begin()

	var url string
	announce := func(announced string) error {
		url = announced
		return w.update(ctx, func(st *Status) {
			st.Start = start.UTC()
			st.URL = url
			st.Due = false
			st.Bucket = h
		})
	}
	size, failure := a.store(ctx, &h, announce)
	if ctx.Err() != nil || errors.Is(failure, errPlanChanged) {
		return nil
	}

	end := time.Now().UTC()
	attemptCost := cost(time.Since(start), size)
	reach := a.reach(ctx)
	if failure != nil {
		w.observe(start, true)
		w.Logger.Error("a scheduled snapshot failed", "name", w.name, "error", failure)
		return w.update(ctx, func(st *Status) {
			st.Start = start.UTC()
			st.Bucket = h
			st.Reach = cmp.Or(reach, st.Reach)
			st.fail(end, attemptCost, failure.Error())
		})
	}

	if err := w.recordLocation(ctx, url); err != nil {
		return err
	}

	// This commit also proves that the node still leads and the plan is unchanged, before anything is deleted.
	err = w.update(ctx, func(st *Status) {
		st.URL = ""
		st.LastStart = start.UTC()
		st.LastEnd = end
		st.LastURL = url
		st.LastSize = size
		st.Reach = reach

		st.LastError = ""
		st.ConsecutiveErrors = 0
		st.RetryAt = time.Time{}

		st.Bucket = h
		st.SealVersion = sealVersion
		st.IntervalStart = intervalStart
		st.Changed = w.backlog.oldestWaiting().UTC()
		if w.plan.OnChange > 0 {
			st.charge(triggeredByChange)
		}
	})
	if err != nil {
		return err
	}

	w.backlog.succeed() // only now, so that no Report says "up to date" with the previous snapshot's URL
	w.nextForkCheck = time.Now().Add(forkCheckEvery)
	w.observe(start, false)
	w.Logger.Info("took a scheduled snapshot", "name", w.name, "file", url)
	return w.prune(ctx, a)
}

func (w *worker) prune(ctx context.Context, a *attempt) error {
	extras := len(a.history.Extra)
	err := a.prune(ctx, routine)
	if ctx.Err() != nil {
		return nil
	}
	if err == nil && len(a.history.Extra) == extras {
		return nil // the status is still correct
	}

	if err != nil {
		w.Logger.Warn("cannot delete old snapshots", "name", w.name, "error", err)
	}
	return w.update(ctx, func(st *Status) {
		st.Bucket.Extra = a.history.Extra
		if err != nil {
			st.LastError = "the snapshot was stored, but older snapshots could not be deleted: " + err.Error()
		}
	})
}

func (w *worker) observe(start time.Time, failed bool) {
	if w.Observe != nil {
		w.Observe(w.name, w.plan.StorageType(), time.Since(start), failed)
	}
}

// update changes the status, unless the plan has changed. It also stores the age of the backlog for the next active node.
func (w *worker) update(ctx context.Context, change func(*Status)) error {
	return storage.Transact(ctx, w.Store, func(tx *storage.Tx) error {
		version, err := planVersion(ctx, tx, w.name)
		if err != nil {
			return err
		}
		if version != w.version {
			return errPlanChanged
		}

		st, err := w.plan.loadStatus(ctx, tx, w.name)
		if err != nil {
			return err
		}

		st.Changed = w.backlog.oldestSeen().UTC()
		if st.Since.IsZero() {
			st.Since = time.Now().UTC()
		}

		change(&st)
		return storage.PutJSON(tx, w.plan.keys().status+w.name, st)
	})
}
