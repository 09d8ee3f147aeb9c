package schedule

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// Report is the state of a plan at one moment.
type Report struct {
	Name string
	Plan Plan
	Status
	Next   time.Time     // start of the next attempt; zero if the plan is paused
	Behind time.Duration // age of the oldest change that no good snapshot has, rounded up to seconds; 0 if there is none
	Age    time.Duration // of the last good snapshot, or of the plan if it has none
	// Delay is how long the cost limits can make a change wait. It is 0 unless a pending or recent wait is far beyond OnChange.
	Delay time.Duration
}

// Report returns a plan's state, or false if the plan does not exist.
func (s *Scheduler) Report(ctx context.Context, name string) (r Report, ok bool, err error) {
	// The backlog is read before the status, because the worker writes them in the opposite order.
	w := s.worker(name)
	var changed time.Time
	if w != nil {
		changed = w.backlog.oldest()
	}

	tx := storage.Begin(s.config.Store)
	r.Plan, ok, err = LoadPlan(ctx, tx, name)
	if err != nil {
		return r, false, err
	}
	if !ok {
		return r, false, nil
	}

	r.Status, err = r.Plan.loadStatus(ctx, tx, name)
	if err != nil {
		return r, false, err
	}
	version, err := planVersion(ctx, tx, name)
	if err != nil {
		return r, false, err
	}

	now := time.Now()
	st := r.Status
	var recentDelay time.Duration
	if w != nil && w.version == version {
		st = w.throttle.waiveDebt(st, now)
		recentDelay = w.throttle.recentDelay(now)
	} else {
		changed = cmp.Or(r.Changed, now) // as its worker will assume
	}

	r.Name = name
	r.Status = r.withWarning(name)
	r.Next = r.Plan.next(st, changed, now).UTC()
	if delay := max(r.Plan.excessiveDelay(st, changed), recentDelay); delay > 0 {
		longestWait := min(r.lastCost(), r.Plan.Interval) // see charge
		r.Delay = max(delay, longestWait)
	}
	if !changed.IsZero() {
		r.Behind = max(now.Sub(changed), 0).Truncate(time.Second) + time.Second
	}

	since := r.LastStart
	if since.IsZero() {
		since = r.Since
	}
	if !since.IsZero() {
		r.Age = max(now.Sub(since), 0)
	}
	return r, true, nil
}

// Reports returns the state of all plans, sorted by name.
func (s *Scheduler) Reports(ctx context.Context) ([]Report, error) {
	names, err := Names(ctx, storage.Begin(s.config.Store))
	if err != nil {
		return nil, err
	}

	var reports []Report
	for _, name := range names {
		r, ok, err := s.Report(ctx, name)
		if err != nil {
			return nil, err
		}
		if ok {
			reports = append(reports, r)
		}
	}
	return reports, nil
}

// Overdue reports whether the plan has missed a whole interval.
func (r Report) Overdue() bool { return r.Age-r.Plan.Interval > max(r.Plan.Interval, time.Minute) }

// Lagging reports whether a change has waited much longer than OnChange and the cost limits explain.
func (r Report) Lagging() bool {
	return r.Plan.OnChange > 0 && r.Behind-r.Plan.OnChange > minBurst+2*r.lastCost()
}

// Late reports whether a snapshot should have been stored by now, for the interval or for a change.
func (r Report) Late() bool { return r.Overdue() || r.Lagging() }

// Problem explains why the plan has no current backup, or is "" if it has one.
func (r Report) Problem() string {
	switch {
	case r.Bucket.Paused:
		return fmt.Sprintf("The schedule %q is %s", r.Name, r.LastError)
	case r.ConsecutiveErrors > 0:
		return fmt.Sprintf("The last snapshot of the schedule %q failed: %s", r.Name, r.LastError)
	case len(r.Bucket.Rivals) > 0 || r.Bucket.Unchecked != "":
		return fmt.Sprintf("The schedule %q has a warning: %s", r.Name, r.Bucket.Warning(r.Name))
	case r.LastStart.IsZero():
		return fmt.Sprintf("The schedule %q has not stored a snapshot yet.", r.Name)
	case r.Overdue():
		return fmt.Sprintf("The last snapshot of the schedule %q is %s old.", r.Name, r.Age.Round(time.Second))
	case r.Lagging():
		return fmt.Sprintf("A change has waited %s for a snapshot of the schedule %q.", r.Behind, r.Name)
	}
	return ""
}
