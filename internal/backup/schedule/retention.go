package schedule

import (
	"slices"
	"time"
)

// Thinning says which snapshots a plan keeps besides its Retain newest.
type Thinning struct {
	Recent time.Duration `json:"recent,omitempty" param:"retain_recent" help:"Keep every snapshot for at least this long. If on_change is set, the default is 1h."`
	Hourly int64         `json:"hourly,omitempty" param:"retain_hourly" help:"Keep the last snapshot of each hour for this many hours. If on_change is set, the default is 24."`
	Daily  int64         `json:"daily,omitempty" param:"retain_daily" help:"Keep the last snapshot of each day for this many days. If on_change is set, the default is 7."`
	Weekly int64         `json:"weekly,omitempty" param:"retain_weekly" help:"Keep the last snapshot of each week for this many weeks. If on_change is set, the default is 8."`
}

// DefaultThinning applies to a plan with OnChange.
func DefaultThinning() Thinning { return Thinning{Recent: time.Hour, Hourly: 24, Daily: 7, Weekly: 8} }

const (
	// MinRecent is the minimum Thinning.Recent with OnChange. Otherwise a few bad writes would evict every good snapshot in seconds.
	MinRecent = 10 * time.Minute
	// minKeptOnChange keeps the last changes of a quiet cluster for longer than Thinning.Recent does.
	minKeptOnChange = 10
)

// pruning selects how much retention deletes. Levels above routine are for a full store. All spare what Thinning keeps.
type pruning int

const (
	routine     pruning = iota // keeps the Retain newest snapshots, and the Retain newest interval snapshots
	olderExtras                // keeps the newest snapshot, and the Retain newest interval snapshots
	toRetain                   // keeps Retain snapshots: the newest, and the interval snapshots before it
)

// expired returns the snapshots to delete, oldest first. all is in Raft log order, newest first, so a wrong clock cannot
// evict a newer snapshot. The newest always remains, because the status has reported its changes as backed up.
//
// It reads no clock. Snapshots with a wrong date are thinned among themselves, so that they evict no others.
func (p Plan) expired(all []Snapshot, how pruning) []Snapshot {
	all = slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return !s.Own })
	if how == toRetain { // the last resort, in which the plan must fit into the space of Retain snapshots
		expired, _ := p.thin(all, how)
		return expired
	}

	inOrder, misdated := splitByDate(all)
	expired, isComplete := p.thin(inOrder, how)

	var obsolete []Snapshot // they are older than a history that already has all that the plan asks for
	if isComplete {
		obsolete = slices.Clone(all[slices.Index(all, inOrder[len(inOrder)-1])+1:])
		misdated = misdated[:len(misdated)-len(obsolete)]
		slices.Reverse(obsolete)
	}

	expiredMisdated, _ := p.thin(misdated, how)
	return slices.Concat(obsolete, expiredMisdated, expired)
}

// takenSince returns the newest of a plan's own snapshots, back to a jump of the clock that ended at since.
func takenSince(all []Snapshot, since time.Time) []Snapshot {
	own := slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return !s.Own })
	for i, s := range own {
		isOutOfOrder := i > 0 && s.Created.After(own[i-1].Created)
		if isOutOfOrder || s.Created.Before(since) {
			return own[:i]
		}
	}
	return own
}

// splitByDate separates the snapshots whose dates contradict the log: those dated after the newest, or before an older one.
func splitByDate(all []Snapshot) (inOrder, misdated []Snapshot) {
	const maxSkew = 30 * time.Minute // between two nodes that S3 accepts

	var reached time.Time
	for _, s := range slices.Backward(all) {
		isFuture := s.Created.After(all[0].Created.Add(maxSkew))
		if isFuture || s.Created.Before(reached.Add(-maxSkew)) {
			misdated = append(misdated, s)
			continue
		}

		inOrder = append(inOrder, s)
		reached = latest(reached, s.Created)
	}

	slices.Reverse(inOrder)
	slices.Reverse(misdated)
	return inOrder, misdated
}

// thin applies the plan's rules. They count only periods that have a snapshot, so an outage costs each rule one period.
// isComplete means that every rule has all its snapshots before the oldest.
func (p Plan) thin(all []Snapshot, how pruning) (expired []Snapshot, isComplete bool) {
	rules := []periodRule{
		{length: time.Hour, left: p.Thinning.Hourly},
		{length: 24 * time.Hour, left: p.Thinning.Daily},
		{length: 7 * 24 * time.Hour, left: p.Thinning.Weekly},
	}
	if p.OnChange > 0 || p.Thinning != (Thinning{}) {
		// Keep Retain intervals of history. Snapshots after changes must not shorten it, even once on_change is off.
		rules = append(rules, periodRule{length: p.Interval, left: int64(p.Retain)})
	}

	keepLast := max(p.Retain, 1)
	if p.OnChange > 0 {
		keepLast = max(keepLast, minKeptOnChange)
	}
	if how != routine {
		keepLast = 1
	}
	if how == toRetain && len(all) > 0 {
		all[0].extra = false // the newest is one of the Retain snapshots
	}

	intervals := 0
	for i, s := range all {
		isRecent := all[0].Created.Sub(s.Created).Abs() < p.Thinning.Recent
		keep := i < keepLast || isRecent
		if !s.extra {
			intervals++
			keep = keep || intervals <= p.Retain
		}
		for r := range rules {
			keptByRule := rules[r].claimPeriod(s.Created) // every rule must see every snapshot, to count its periods
			keep = keep || keptByRule
		}

		if !keep {
			expired = append(expired, s)
		}
		isComplete = !keep && !s.extra && !slices.ContainsFunc(rules, func(r periodRule) bool { return r.left > 0 })
	}

	slices.Reverse(expired)
	return expired, isComplete
}

// periodRule keeps the last snapshot of each of several periods. Days start at midnight UTC, and weeks on Monday.
type periodRule struct {
	length time.Duration
	left   int64
	period time.Time // of the snapshot that it kept last
}

// claimPeriod uses up one of the rule's periods, and reports true, if created is in a new one. Call it in order, newest first.
func (r *periodRule) claimPeriod(created time.Time) bool {
	period := created.Truncate(r.length)
	if r.left <= 0 || period.Equal(r.period) {
		return false
	}

	r.left--
	r.period = period
	return true
}
