package schedule

import (
	"cmp"
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/storage"
)

// Status is the stored state of a plan.
type Status struct {
	Start             time.Time `json:"start"` // of the latest attempt
	URL               string    `json:"url"`   // of the attempt in flight, or ""
	LastStart         time.Time `json:"last_start"`
	LastEnd           time.Time `json:"last_end"`
	LastURL           string    `json:"last_url"` // of the last good snapshot
	LastError         string    `json:"last_error"`
	ConsecutiveErrors int       `json:"consecutive_errors"`

	Since     time.Time `json:"since,omitzero"`      // when the plan was created, moved or restored
	Due       bool      `json:"due,omitempty"`       // the next attempt starts at once
	RetryAt   time.Time `json:"retry_at,omitzero"`   // after a failed attempt
	Changed   time.Time `json:"changed,omitzero"`    // the oldest change that no good snapshot has
	PaidUntil time.Time `json:"paid_until,omitzero"` // see charge
	LastSize  int64     `json:"last_size,omitempty"` // of the last good snapshot, bytes
	Bucket    history   `json:"bucket,omitzero"`

	Reach Reach `json:"reach,omitzero"` // at the last attempt that could list the snapshots

	SealVersion uint64 `json:"seal_version,omitempty"` // of sealKey in the last good snapshot
	// IntervalStart is the start of the last interval snapshot, if extra snapshots have followed it.
	IntervalStart time.Time `json:"interval_start,omitzero"`
}

// loadStatus discards a status that came from a restore. It describes another time, and perhaps another cluster:
// its upload is not running, and its last snapshot may be gone.
func (p Plan) loadStatus(ctx context.Context, tx *storage.Tx, name string) (st Status, err error) {
	key := p.keys().status + name
	if _, err := storage.GetJSON(ctx, tx, key, &st); err != nil {
		return st, err
	}

	restored, err := isRestored(ctx, tx, key)
	if err != nil {
		return st, err
	}
	if restored {
		st = Status{}
	}
	return p.withPause(st, name), nil
}

// MarkAllDue makes every plan take a snapshot as soon as it runs. Call it before changing data while no Scheduler is running.
func MarkAllDue(ctx context.Context, store storage.Store) error {
	return storage.Transact(ctx, store, func(tx *storage.Tx) error {
		names, err := Names(ctx, tx)
		if err != nil {
			return err
		}

		for _, name := range names {
			p, _, err := LoadPlan(ctx, tx, name)
			if err != nil {
				return err
			}
			st, err := p.loadStatus(ctx, tx, name)
			if err != nil {
				return err
			}

			st.Due = true
			if err := storage.PutJSON(tx, p.keys().status+name, st); err != nil {
				return err
			}
		}
		return nil
	})
}

const (
	firstRetry   = 5 * time.Second
	longestRetry = 5 * time.Minute
	// After lastingFailure attempts, a plan with no change to back up waits idleRetry. Providers count failed requests too.
	lastingFailure = 20
	idleRetry      = 30 * time.Minute
)

// fail records a failed attempt of cost c, and schedules the next one.
func (st *Status) fail(now time.Time, c time.Duration, cause string) {
	wait := timing.Backoff(min(st.ConsecutiveErrors, 16), firstRetry, max(longestRetry, c))
	st.RetryAt = now.Add(wait)

	st.URL = ""
	st.Due = false
	st.LastError = cause
	st.ConsecutiveErrors++
}

// next returns the start of the next attempt, or zero if the plan is paused.
// changed is the time of the oldest change that is not backed up, or zero.
func (p Plan) next(st Status, changed, now time.Time) time.Time {
	afterInterval := st.Start.Add(p.Interval)
	hasChange := !changed.IsZero()

	// The first match applies, so the backoff after a failure takes precedence over a change.
	switch {
	case st.Bucket.Paused:
		return time.Time{}
	case st.Due || st.Start.IsZero() || st.Start.After(now): // a start in the future: the clock was set back
		return now
	case st.ConsecutiveErrors >= lastingFailure && !hasChange:
		return earliest(afterInterval, latest(st.RetryAt, st.Start.Add(idleRetry)))
	case st.ConsecutiveErrors > 0 && !st.RetryAt.IsZero():
		return earliest(afterInterval, st.RetryAt)
	case p.OnChange > 0 && hasChange:
		return earliest(afterInterval, p.changeDue(st, changed))
	case st.ConsecutiveErrors == 0 && !st.IntervalStart.IsZero(): // extra snapshots do not postpone it
		return st.IntervalStart.Add(p.Interval)
	}
	return afterInterval
}

// extraAfter returns the start of the last interval snapshot if a snapshot at now would be an extra one, and otherwise zero.
// A plan with OnChange has no extra snapshots, because its retention is time-based.
func (p Plan) extraAfter(st Status, now time.Time) time.Time {
	last := cmp.Or(st.IntervalStart, st.LastStart)
	isWithinInterval := !now.Before(last) && now.Before(last.Add(p.Interval))
	if p.OnChange > 0 || !isWithinInterval {
		return time.Time{}
	}
	return last
}

func earliest(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
