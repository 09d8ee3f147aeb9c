package schedule

import (
	"context"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
)

// forkCheckEvery is how often an idle plan lists its snapshots. Providers charge for listings.
const forkCheckEvery = time.Hour

// watchForFork updates the rivals of an idle plan. It makes a snapshot due if the stored ones no longer speak for this cluster.
func (w *worker) watchForFork(ctx context.Context, st Status) error {
	if st.Bucket.Writer == "" || st.ConsecutiveErrors > 0 {
		return nil // the next attempt checks
	}

	suspected := w.forkSuspected.Swap(false)
	if !suspected && time.Now().Before(w.nextForkCheck) {
		return nil
	}

	h := st.Bucket
	var isDue bool
	err := w.withListing(ctx, &h, func(_ context.Context, a *attempt) error {
		a.recordVerdict()
		isDue = a.needsSnapshot(st.LastURL)
		return nil
	})
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		w.Logger.Warn("cannot list the stored snapshots; trying again later", "name", w.name, "error", err)
		w.nextForkCheck = time.Now().Add(longestRetry)
		return nil
	}
	w.nextForkCheck = time.Now().Add(forkCheckEvery)

	isSame := slices.Equal(h.Rivals, st.Bucket.Rivals) && h.Behind == st.Bucket.Behind && h.Unchecked == st.Bucket.Unchecked
	if isSame && !isDue {
		return nil
	}
	if isDue {
		w.backlog.add()
	}
	return w.update(ctx, func(st *Status) {
		st.Bucket = h
		st.Due = st.Due || isDue
	})
}

// withListing calls f with an attempt that has listed the snapshots, and uploads none.
func (w *worker) withListing(ctx context.Context, h *history, f func(context.Context, *attempt) error) (err error) {
	a := w.newAttempt()
	a.history = h
	a.catalog, err = w.plan.openObserved(w.peers.add)
	if err != nil {
		return err
	}
	defer a.catalog.Close()

	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	if err := a.list(ctx); err != nil {
		return err
	}
	return f(ctx, a)
}

func (a *attempt) needsSnapshot(lastURL string) bool {
	h := a.history

	// The last snapshot of a local plan may be on another node. That matters only if other installations have snapshots here.
	isListed := slices.ContainsFunc(a.listing.Snapshots, func(s offsite.Snapshot) bool { return s.URL == lastURL })
	mustBeListed := a.plan.S3 != nil || len(*a.lineage) > 0
	isGone := mustBeListed && !isListed

	// A restore that meets another copy must know this cluster's changes.
	hidesChange := a.lineage.HasNews(h.Obsolete) && !h.hasStored(a.changes)

	return a.sharesWriter() || isGone || hidesChange || a.lacksProof()
}

// lacksProof reports whether a new receipt would prove a snapshot obsolete that the last receipt in this location does not.
func (a *attempt) lacksProof() bool {
	verdict := a.judge()
	if verdict.Obsolete.Equal(a.history.Obsolete) {
		return false // it would name the same snapshots, even if it has no room for all
	}

	asStored := a.self()
	asStored.Obsolete = a.history.Obsolete
	byReceipt := a.lineage.Judge(asStored, a.changes.Newest(offsite.MaxReceiptChanges))
	return len(byReceipt.Rivals) > len(verdict.Rivals)
}

// RecheckRivals updates each status that names a rival, or whose rehearsal has failed, so that a report offers current snapshots.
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
		mayHaveRival := len(st.Bucket.Rivals) > 0 || w.forkSuspected.Load()
		if err != nil || !mayHaveRival {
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
