package schedule

import (
	"context"
	"path"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
)

// forkCheckEvery is how often an idle plan lists its snapshots. Providers charge for listings.
const forkCheckEvery = time.Hour

// watchForFork makes a snapshot due if the volumes were reverted, or another copy of the cluster has uploaded.
// Until that snapshot is stored, a restore may choose the other history without asking.
func (w *worker) watchForFork(ctx context.Context, st Status) error {
	if st.Bucket.Writer == "" || st.ConsecutiveErrors > 0 {
		return nil // the next attempt checks
	}

	var i installation
	if _, err := storage.GetJSON(ctx, storage.Begin(w.Raw()), InstallationKey, &i); err != nil {
		return err
	}
	if i.ID != "" && i.ID != offsite.InstallationOf(st.Bucket.Writer) { // another plan has noticed a fork
		return w.markDue(ctx)
	}

	verdict, polled := w.pollVerdict(ctx)
	if !polled {
		return nil
	}
	hasNewRival := verdict.Rival != nil && !verdict.Rival.Covers(st.Bucket.Rival)
	if verdict.Fork != offsite.NoFork || hasNewRival {
		return w.markDue(ctx)
	}

	// A known rival may have replaced its snapshot, or be gone.
	current := st.Bucket
	current.setRival(verdict, i)
	if current.Rival == st.Bucket.Rival && st.Bucket.Unchecked == "" {
		return nil
	}

	return w.update(ctx, func(st *Status) {
		// Replace LastError only if it is the old warning. It may show a failed deletion instead.
		var showsWarning bool
		if st.Bucket.Rival == "" {
			showsWarning = st.LastError == st.Bucket.warning(w.name)
		} else {
			showsWarning = strings.Contains(st.LastError, path.Base(st.Bucket.Rival))
		}

		st.Bucket.setRival(verdict, i)
		if showsWarning {
			st.LastError = st.Bucket.warning(w.name)
		}
	})
}

func (w *worker) markDue(ctx context.Context) error {
	w.backlog.add()
	return w.update(ctx, func(st *Status) { st.Due = true })
}

// RecheckRivals updates each status that names a rival, so that a report offers a snapshot that still exists.
// It does not wait long for a plan that is busy.
func (s *Scheduler) RecheckRivals(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, rehearsalWait)
	defer cancel()

	// A node that has just become active has no workers yet.
	select {
	case <-s.started:
	case <-s.stopped:
	case <-ctx.Done():
	}

	for name, w := range *s.workers.Load() {
		st, err := w.plan.loadStatus(ctx, storage.Begin(w.Store), name)
		if err != nil || st.Bucket.Rival == "" {
			continue
		}

		w.forkSuspected.Store(true)
		for range 2 { // the second send waits for the tick that the first one starts
			select {
			case w.wake <- struct{}{}:
			case <-ctx.Done():
			}
		}
	}
}

// pollVerdict returns false if no listing is due, or if it fails.
func (w *worker) pollVerdict(ctx context.Context) (offsite.Verdict, bool) {
	suspected := w.forkSuspected.Swap(false)
	if !suspected && time.Now().Before(w.nextForkCheck) {
		return offsite.Verdict{}, false
	}

	verdict, err := w.currentVerdict(ctx)
	if ctx.Err() != nil {
		return offsite.Verdict{}, false
	}
	if err != nil {
		w.Logger.Warn("cannot list the stored snapshots; trying again later", "name", w.name, "error", err)
		w.nextForkCheck = time.Now().Add(longestRetry)
		return offsite.Verdict{}, false
	}

	w.nextForkCheck = time.Now().Add(forkCheckEvery)
	return verdict, true
}

func (w *worker) currentVerdict(ctx context.Context) (offsite.Verdict, error) {
	catalog, err := w.plan.openObserved(w.peers.add)
	if err != nil {
		return offsite.Verdict{}, err
	}
	defer catalog.Close()

	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()

	a := w.newAttempt()
	a.catalog = catalog
	if err := a.listAndLoadSelf(ctx); err != nil {
		return offsite.Verdict{}, err
	}

	err = a.readLineage(ctx)
	return a.judge(), err
}
