package schedule

import (
	"sync/atomic"
	"time"
)

// Cost limits. They apply only to snapshots that a change triggers.
const (
	// minCost allows 130,000 snapshots a month. At three requests each, that fits the million free requests of Cloudflare R2.
	minCost = 20 * time.Second
	// timeFactor limits snapshots to a tenth of a node's time.
	timeFactor = 10
	// bytesPerSecond limits the average write rate to 8.6 GB a day.
	bytesPerSecond = 100_000
	// minBurst is the cost that any plan can accumulate before it must wait.
	minBurst = 10 * time.Minute
	// quietPeriod without changes exempts the next change from the limits. That adds at most 48 snapshots a day.
	quietPeriod = 30 * time.Minute
)

const (
	// toleratedDelay is how far the limits may postpone a snapshot beyond OnChange without a warning.
	toleratedDelay = 2 * time.Minute
	// reportDelayFor keeps that warning from clearing with each snapshot.
	reportDelayFor = time.Hour
)

// cost is the time that a snapshot takes from its plan's budget.
func cost(took time.Duration, size int64) time.Duration {
	return max(minCost, timeFactor*took, time.Duration(size/bytesPerSecond)*time.Second)
}

func (st *Status) lastCost() time.Duration { return cost(st.LastEnd.Sub(st.LastStart), st.LastSize) }

// burst is the cost that the plan can accumulate before it must wait. It allows three snapshots in a row at any size.
func (st *Status) burst() time.Duration { return max(minBurst, 2*st.lastCost()) }

// affordableAt is when the budget allows the next snapshot.
func (st *Status) affordableAt() time.Time { return st.PaidUntil.Add(-st.burst()) }

// charge updates the budget, a token bucket, after a good snapshot. The wait for the next never exceeds that snapshot's cost.
func (st *Status) charge(triggeredByChange bool) {
	if triggeredByChange {
		st.PaidUntil = latest(st.PaidUntil, st.LastEnd).Add(st.lastCost())
	}
	st.PaidUntil = earliest(st.PaidUntil, st.LastEnd.Add(st.burst()+st.lastCost()))
}

// changeDue returns when a change triggers a snapshot. The plan must have OnChange.
func (p Plan) changeDue(st Status, changed time.Time) time.Time {
	return latest(changed.Add(p.OnChange), st.affordableAt())
}

// excessiveDelay returns how long the cost limits make a change wait, or 0 unless that is far beyond OnChange.
func (p Plan) excessiveDelay(st Status, changed time.Time) time.Duration {
	if p.OnChange == 0 || changed.IsZero() {
		return 0
	}

	wait := min(p.changeDue(st, changed).Sub(changed), p.Interval) // an interval snapshot ignores the limits
	if excess := wait - p.OnChange; excess <= max(p.OnChange, toleratedDelay) {
		return 0
	}
	return wait
}

// throttle is the part of a plan's budget that stays in memory. Safe for concurrent use.
type throttle struct {
	lastChange atomic.Int64 // Unix nanoseconds
	quietEnded atomic.Int64 // the latest change that followed a quietPeriod, or the worker's first
	lastDelay  atomic.Pointer[delay]
}

// delay is an excessive wait for a snapshot.
type delay struct {
	length time.Duration
	ended  time.Time
}

func (t *throttle) recordChange() {
	now := time.Now().UnixNano()
	previous := t.lastChange.Swap(now)
	if time.Duration(now-previous) >= quietPeriod {
		t.quietEnded.Store(now)
	}
}

// waiveDebt returns st with a full budget while the first change after a quietPeriod waits for its snapshot.
// It also waives a debt from before the clock was set back.
func (t *throttle) waiveDebt(st Status, now time.Time) Status {
	if st.LastStart.After(now) {
		st.PaidUntil = time.Time{}
		return st
	}

	changed := time.Unix(0, t.quietEnded.Load())
	clockWentBack := changed.After(now)
	awaitsSnapshot := !changed.Before(st.LastStart)
	if awaitsSnapshot && !clockWentBack {
		st.PaidUntil = time.Time{}
	}
	return st
}

// begin records the delay of a snapshot that starts now, and reports whether a change triggered it.
// changed is the time of the oldest change that is not backed up, or zero.
func (t *throttle) begin(p Plan, st Status, changed, now time.Time) (triggeredByChange bool) {
	if p.OnChange == 0 || changed.IsZero() {
		return false
	}

	st = t.waiveDebt(st, now)
	if length := p.excessiveDelay(st, changed); length > 0 {
		t.lastDelay.Store(&delay{length: length, ended: now})
	}
	return !now.Before(p.changeDue(st, changed))
}

// recentDelay returns the last excessive delay within reportDelayFor, or 0.
func (t *throttle) recentDelay(now time.Time) time.Duration {
	last := t.lastDelay.Load()
	if last == nil || now.Sub(last.ended) >= reportDelayFor {
		return 0
	}
	return last.length
}
