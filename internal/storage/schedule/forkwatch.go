package schedule

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/offsite"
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
	forked := i.ID != "" && i.ID != offsite.InstallationOf(st.Bucket.Writer) // another plan has noticed it
	if !forked {
		forked = w.pollForFork(ctx, st)
	}
	if !forked {
		return nil
	}

	w.backlog.add()
	return w.update(ctx, func(st *Status) { st.Due = true })
}

// pollForFork reports whether a listing is due and shows a copy that the last attempt did not see.
func (w *worker) pollForFork(ctx context.Context, st Status) bool {
	suspected := w.forkSuspected.Swap(false)
	if !suspected && time.Now().Before(w.nextForkCheck) {
		return false
	}

	verdict, err := w.currentVerdict(ctx)
	if ctx.Err() != nil {
		return false
	}
	if err != nil {
		w.Logger.Warn("cannot list the stored snapshots; trying again later", "name", w.name, "error", err)
		w.nextForkCheck = time.Now().Add(longestRetry)
		return false
	}

	w.nextForkCheck = time.Now().Add(forkCheckEvery)
	hasNewRival := verdict.Rival != nil && st.Bucket.Rival == ""
	return verdict.Fork != offsite.NoFork || hasNewRival
}

func (w *worker) currentVerdict(ctx context.Context) (offsite.Verdict, error) {
	catalog, err := w.plan.openCatalog()
	if err != nil {
		return offsite.Verdict{}, err
	}
	defer catalog.Close()

	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()

	a := w.newAttempt()
	a.catalog = catalog
	if err := a.survey(ctx); err != nil {
		return offsite.Verdict{}, err
	}
	err = a.readLineage(ctx)
	return a.judge(), err
}
