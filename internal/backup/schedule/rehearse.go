package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/shirou/gopsutil/v4/disk"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/base/tempfile"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// MonitorMaxAge is the maxAge of Rehearse for callers that poll. It keeps an idle plan within providers' free requests.
const MonitorMaxAge = 30 * time.Minute

const (
	rehearseEvery = 24 * time.Hour
	// The wait after a failure doubles from rehearsalRetry to longestRehearsalRetry.
	rehearsalRetry        = 45 * time.Second
	longestRehearsalRetry = time.Hour
	// rehearsalRate limits the extra downloads that reports and failures cause, in bytes per second.
	rehearsalRate = 10_000
	// rehearsalWait is how long a report waits for a download, before it uses the previous result.
	rehearsalWait = 3 * time.Second
)

// Rehearsal says whether a restore from a plan's bucket would work.
type Rehearsal struct {
	At           time.Time // of the last download
	Listed       time.Time // of the last selection, or of the listing that confirmed it
	Err          error
	RestoreBlock error // why the restore block would not restore the plan's newest snapshot
}

// Unrestorable reports whether Err proves that a restore would fail or lose data. After other errors that is unknown.
func (r Rehearsal) Unrestorable() bool {
	if _, ok := errors.AsType[unrestorableError](r.Err); ok {
		return true
	}

	kinds := []error{offsite.ErrEmpty, offsite.ErrNoMatch, offsite.ErrAmbiguous, offsite.ErrDamaged, bucket.ErrNotFound}
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(r.Err, kind) })
}

type unrestorableError struct{ error }

var (
	// ErrRehearsing means that there is no result yet.
	ErrRehearsing = errors.New("the rehearsal has not finished yet")
	// ErrOldKeys means that a snapshot needs other keys than the cluster has now.
	ErrOldKeys = errors.New("the newest snapshot predates the last change of keys or seals, so keep the old ones")
)

// rehearser downloads and verifies a plan's newest snapshot. It runs beside the worker, so that a slow download delays no snapshot.
// Its results stay in memory: a new active node or a changed plan rehearses again.
type rehearser struct {
	worker               *worker
	requests             chan chan struct{} // each is closed after a download, if one was due
	selected, downloaded atomic.Pointer[outcome]
	selector             selector
}

// outcome is the result of a selection or download, and the plan's status before it.
type outcome struct {
	Rehearsal
	status        Status
	bytesRead     int64
	earlierFailed bool // an earlier snapshot failed too, so a new one is unlikely to help

	blockDownloadErr error // why the restore block cannot download the snapshot that it chooses

	failingFor time.Duration // from the first of the consecutive failures to this one
}

// Rehearse checks that a restore would choose the plan's newest snapshot, and adds the result of the last download.
// It reuses a selection up to maxAge old, unless there is a reason to doubt it. See also listEvery.
// A maxAge of 0 also repeats the download, within rehearsalRate.
func (s *Scheduler) Rehearse(ctx context.Context, name string, maxAge time.Duration) Rehearsal {
	w := s.worker(name)
	version, err := planVersion(ctx, storage.Begin(s.config.Store), name)
	if err != nil {
		return Rehearsal{Err: err}
	}
	if w == nil || w.version != version {
		return Rehearsal{Err: ErrRehearsing}
	}

	r := &w.rehearser
	if maxAge == 0 {
		r.request(ctx)
	}

	st, err := r.status(ctx)
	if err != nil {
		return Rehearsal{Err: err}
	}
	sealVersion, err := w.Store.Version(ctx, sealKey)
	if err != nil {
		return Rehearsal{Err: err}
	}
	if sealVersion != st.SealVersion {
		return Rehearsal{Err: unrestorableError{ErrOldKeys}}
	}

	selected := r.selection(ctx, st, maxAge)
	if selected.Err != nil {
		return selected.Rehearsal
	}

	const maxDownloadAge = rehearseEvery + 2*time.Hour // leaves time for the next download to finish
	last := r.downloaded.Load()
	if last == nil || last.status.SealVersion != sealVersion || time.Since(last.At) > maxDownloadAge {
		return Rehearsal{Err: ErrRehearsing}
	}
	return Rehearsal{At: last.At, Listed: selected.Listed, Err: last.Err, RestoreBlock: cmp.Or(selected.RestoreBlock, last.blockDownloadErr)}
}

// request asks run for a download, and waits for it for at most rehearsalWait.
func (r *rehearser) request(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, rehearsalWait)
	defer cancel()

	done := make(chan struct{})
	select {
	case r.requests <- done:
	case <-ctx.Done():
	}

	select {
	case <-done:
	case <-ctx.Done():
	}
}

func (r *rehearser) status(ctx context.Context) (Status, error) {
	return r.worker.plan.loadStatus(ctx, storage.Begin(r.worker.Store), r.worker.name)
}

func (r *rehearser) run(ctx context.Context) {
	defer r.selector.stop()

	for {
		var done chan struct{}
		select {
		case <-ctx.Done():
			return
		case done = <-r.requests:
		case <-timing.NextTick(10 * time.Second):
		}

		last := r.downloaded.Load()
		requested := done != nil
		if st, err := r.status(ctx); err == nil && last.isDownloadDue(st, requested) {
			next := r.fetchSnapshot(ctx, true)
			if ctx.Err() != nil {
				return
			}
			r.recordDownload(last, next)
		}

		if requested {
			close(done)
		}
	}
}

// recordDownload stores next, the outcome that follows last. last is nil for the first download.
func (r *rehearser) recordDownload(last, next *outcome) {
	next.earlierFailed = last.failedBefore(next)
	if last != nil && last.downloadFailed() {
		next.continueFailure(last)
	}
	r.downloaded.Store(next)

	if next.Err != nil {
		r.worker.Logger.Warn("the rehearsal of a restore failed", "name", r.worker.name, "error", next.Err)
	}
}

func (t *outcome) failed() bool { return t.Err != nil || t.RestoreBlock != nil }

func (t *outcome) downloadFailed() bool { return t.Err != nil || t.blockDownloadErr != nil }

// continueFailure lengthens the backoff of t, which follows the failure last.
func (t *outcome) continueFailure(last *outcome) {
	t.failingFor = last.failingFor + t.At.Sub(last.At)
}

// retryDue reports whether the backoff after the failure t has passed. A new snapshot shortens it, because it may be the repair.
func (t *outcome) retryDue(st Status) bool {
	// Waiting as long as the failures have lasted doubles the wait each time.
	wait := min(max(t.failingFor, rehearsalRetry), longestRehearsalRetry)
	if t.status.LastURL != st.LastURL {
		wait = min(t.failingFor, longestRetry)
	}
	return time.Since(t.At) >= wait
}

// stale reports whether the selection t must be repeated. A good upload is no reason, because it lists and verifies too.
func (t *outcome) stale(st Status, maxAge time.Duration) bool {
	uploadHealthChanged := (t.status.ConsecutiveErrors > 0) != (st.ConsecutiveErrors > 0)
	rivalryChanged := len(t.status.Bucket.Rivals) != len(st.Bucket.Rivals)
	writerChanged := t.status.Bucket.Writer != st.Bucket.Writer
	uploadUnchecked := st.Bucket.Unchecked != "" && t.status.LastURL != st.LastURL && !t.failed()
	if time.Since(t.At) >= maxAge || uploadHealthChanged || rivalryChanged || writerChanged || uploadUnchecked {
		return true
	}
	return t.failed() && t.retryDue(st)
}

// failedBefore reports whether a snapshot other than next's has failed, with no success since. t may be nil.
func (t *outcome) failedBefore(next *outcome) bool {
	failedAfterReading := t != nil && t.Err != nil && t.bytesRead > 0
	if !failedAfterReading {
		return false
	}
	return t.earlierFailed || t.status.LastURL != next.status.LastURL
}

// isDownloadDue reports whether a download should follow t, which is nil before the first.
func (t *outcome) isDownloadDue(st Status, requested bool) bool {
	if st.LastURL == "" {
		return false
	}
	if t == nil || t.status.SealVersion != st.SealVersion {
		return true
	}

	age := time.Since(t.At)
	badSnapshotReplaced := t.Err != nil && t.bytesRead > 0 && !t.earlierFailed && t.status.LastURL != st.LastURL
	if age >= rehearseEvery || badSnapshotReplaced {
		return true
	}
	if pause := time.Duration(t.bytesRead/rehearsalRate) * time.Second; age < pause {
		return false
	}

	retry := t.downloadFailed() && t.retryDue(st)
	return requested || retry
}

// fetchSnapshot selects the snapshot, and optionally downloads it. If a newer snapshot was stored meanwhile, retention may have caused
// a failure, so it tries again.
func (r *rehearser) fetchSnapshot(ctx context.Context, download bool) *outcome {
	t := new(outcome)
	for attempt := range 3 {
		st, err := r.status(ctx)
		if attempt > 0 {
			hasNewSnapshot := err == nil && st.LastURL != t.status.LastURL
			if !t.downloadFailed() || !hasNewSnapshot {
				break
			}
		}

		t = &outcome{At: time.Now(), Err: err, status: st}
		if err == nil {
			t.Err = r.dryRunRestore(ctx, t, download)
		}
	}
	return t
}

// dryRunRestore selects a snapshot, and optionally downloads and verifies it.
// It records the bytes read and the restore block's errors in t.
func (r *rehearser) dryRunRestore(ctx context.Context, t *outcome, download bool) error {
	w := r.worker
	ctx, cancel := context.WithTimeout(ctx, transferLimit(t.status.LastSize))
	defer cancel()

	catalog, err := w.plan.openObserved(w.peers.add)
	if err != nil {
		return err
	}
	defer catalog.Close()

	chosen, err := r.choose(ctx, catalog, t)
	if err != nil {
		return err
	}
	if !download {
		return nil
	}

	// An upload may need as much again, and Raft must not run out.
	if usage, err := disk.Usage(w.DataDir()); err == nil && usage.Free < uint64(3*chosen.Size) {
		return errors.New("the data directory needs three times the snapshot's size in free space")
	}
	file, err := tempfile.Unlinked(w.DataDir(), ".snapshot-*")
	if err != nil {
		return err
	}
	defer file.Close()

	if err := catalog.Download(ctx, chosen, file, func(done, _ int64) { t.bytesRead = done }); err != nil {
		return err
	}
	if err := w.Verify(ctx, file); err != nil && ctx.Err() == nil {
		return unrestorableError{err}
	}

	if noBlockError := t.RestoreBlock == nil; noBlockError {
		read, err := w.RestoreBlock.checkDownload(ctx, w.plan, chosen)
		t.bytesRead += read
		t.blockDownloadErr = err
	}
	return ctx.Err()
}

// requireOwnData fails unless s has the data of the plan's last snapshot, or later data of this cluster.
// It may be from an unchanged copy, which differs only in its logins.
func (r *rehearser) requireOwnData(ctx context.Context, s offsite.Snapshot, st Status) error {
	foreign, err := unrecorded(ctx, r.worker.Store, s)
	if err != nil {
		return err
	}
	if s.Covers(st.LastURL) && len(foreign) == 0 {
		return nil
	}

	if len(foreign) > 0 {
		r.worker.forkSuspected.Store(true)
	}

	own, err := changes.Load(ctx, r.worker.Raw())
	if err != nil {
		return err
	}
	isUnchangedCopy := s.URL != st.LastURL && s.Changes().Has(st.Bucket.Last) && own.Has(s.Changes().Last())
	if isUnchangedCopy && s.Receipt.Branch != r.worker.branch.ID() {
		return nil
	}

	if len(foreign) > 0 {
		return unrestorableError{fmt.Errorf("a restore would choose %s, but this cluster did not upload that content. "+
			"It may be from a clone, or from before the volumes were reverted", s.URL)}
	}
	return otherChoiceError(s)
}

func otherChoiceError(s offsite.Snapshot) error {
	return unrestorableError{fmt.Errorf("a restore would choose %s instead of this cluster's newest snapshot", s.URL)}
}

// choose returns the snapshot that a restore would use. The restore block goes first, because its cluster_id can resolve
// a prefix that several clusters share.
func (r *rehearser) choose(ctx context.Context, catalog *offsite.Catalog, t *outcome) (offsite.Snapshot, error) {
	requireNewest := func(s offsite.Snapshot, err error) (offsite.Snapshot, error) {
		if err != nil {
			return s, err
		}

		switch {
		case !strings.HasPrefix(s.URL, catalog.URL()):
			return s, otherChoiceError(s)
		case s.Receipt != nil && s.Size != s.Receipt.Size:
			return s, unrestorableError{fmt.Errorf("%s no longer has the size that it had at upload", s.URL)}
		case s.Deleted():
			return s, unrestorableError{fmt.Errorf("%s was deleted, and only the bucket's versioning keeps it", s.URL)}
		}
		return s, r.requireOwnData(ctx, s, t.status)
	}

	var query offsite.Query
	if selectRestore := r.worker.SelectRestore; selectRestore != nil {
		s, err := requireNewest(selectRestore(ctx))
		t.RestoreBlock = err
		if err == nil {
			if !r.worker.RestoreBlock.usesOtherEndpoint(r.worker.plan) {
				return s, nil
			}
			query.ClusterID = s.ClusterID
		}
	}

	s, err := requireNewest(catalog.Select(ctx, query))
	if (Rehearsal{Err: err}).Unrestorable() && len(t.status.Bucket.Rivals) == 0 {
		r.worker.forkSuspected.Store(true)
	}
	return s, err
}
