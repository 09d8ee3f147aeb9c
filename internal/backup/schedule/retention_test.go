package schedule

import (
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/race"
)

// shelf simulates a plan's storage: it holds the times of the snapshots that retention has kept.
type shelf struct {
	plan Plan
	all  []Snapshot
}

func (s *shelf) add(at time.Time) {
	s.all = append(s.all, Snapshot{Created: at, Own: true})
	newestFirst := slices.Clone(s.all)
	slices.Reverse(newestFirst)
	expired := s.plan.expired(newestFirst, routine)
	s.all = slices.DeleteFunc(s.all, func(one Snapshot) bool { return slices.Contains(expired, one) })
}

// fill adds n snapshots, the first one step after from, and returns the time of the last.
func (s *shelf) fill(from time.Time, step time.Duration, n int) time.Time {
	for range n {
		from = from.Add(step)
		s.add(from)
	}
	return from
}

func (s *shelf) before(t time.Time) (n int) {
	for _, one := range s.all {
		if one.Created.Before(t) {
			n++
		}
	}
	return n
}

var monday = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

const day = 24 * time.Hour

func TestRetainAloneIsVaults(t *testing.T) {
	s := shelf{plan: Plan{Interval: time.Hour, Retain: 3}}
	last := s.fill(monday, time.Hour, 100)
	if len(s.all) != 3 || s.before(last.Add(-2*time.Hour)) != 0 {
		t.Errorf("%v", s.all)
	}
}

func TestThinning(t *testing.T) {
	race.SkipSlow(t)
	s := shelf{}
	onChange(&s.plan)
	last := s.fill(monday.Add(-time.Minute), 5*time.Minute, 100*24*12) // ends on a Tuesday at 23:59
	// 12 of the last hour, 23 more hours, 6 more days, and 6 more weeks.
	if len(s.all) != 47 || last.Sub(s.all[0].Created) != 44*day {
		t.Errorf("%d snapshots from %v to %v", len(s.all), s.all[0].Created, last)
	}

	// A burst of bad writes with retain=1 leaves the last good snapshot, and the history.
	s.fill(last, time.Second, 300)
	if n := s.before(last.Add(time.Second)); n < 44 || !slices.Contains(s.all, Snapshot{Created: last, Own: true}) {
		t.Errorf("%d older snapshots are left", n)
	}
}

func TestRetainReachesBackWithOnChange(t *testing.T) {
	s := shelf{plan: Plan{Interval: day, Retain: 90, OnChange: time.Second, Thinning: Thinning{Recent: MinRecent}}}
	last := s.fill(monday, time.Hour, 200*24)
	if age := last.Sub(s.all[0].Created); age < 88*day || age > 90*day {
		t.Errorf("the oldest is %v old", age)
	}
}

func TestTurningOnChangeOffKeepsHistory(t *testing.T) {
	s := shelf{plan: Plan{Interval: day, Retain: 30, OnChange: time.Second, Thinning: Thinning{Recent: time.Hour, Hourly: 24}}}
	last := s.fill(monday, time.Hour, 40*24)
	s.plan.OnChange = 0
	s.add(last.Add(time.Hour))
	if age := last.Sub(s.all[0].Created); age < 28*day {
		t.Errorf("the oldest is %v old", age)
	}
}

func TestClockJumpKeepsHistory(t *testing.T) {
	for _, jump := range []time.Duration{3650 * day, -3650 * day} {
		s := shelf{}
		onChange(&s.plan)
		last := s.fill(monday, time.Hour, 100*24)
		had := len(s.all)
		s.fill(last.Add(jump), 10*time.Second, 100)
		s.add(last.Add(time.Hour)) // the clock is right again
		if n := s.before(last.Add(time.Second)) - s.before(monday); n < had-6 {
			t.Errorf("after a jump of %v, %d of %d snapshots are left", jump, n, had)
		}
	}
}

// Each wrong date is one boot of a machine without a hardware clock. Nothing is pruned until its clock is right again.
func TestWrongDatesEvictNothing(t *testing.T) {
	for _, plan := range []Plan{{Retain: 3, Interval: time.Hour}, {Retain: 1, Interval: time.Hour, OnChange: 1, Thinning: DefaultThinning()}} {
		for _, jump := range []time.Duration{-20000 * day, -2 * day, 365 * day} {
			right, wrong := shelf{plan: plan}, shelf{plan: plan}
			now := right.fill(monday, time.Hour, 70*24)
			wrong.all = slices.Clone(right.all)

			for range 20 {
				wrong.all = append(wrong.all, Snapshot{Created: now.Add(jump), Own: true})
				now = now.Add(time.Hour)
				right.add(now)
				wrong.add(now)

				if i := slices.IndexFunc(right.all, func(s Snapshot) bool { return !slices.Contains(wrong.all, s) }); i >= 0 {
					t.Fatalf("retain=%d: a clock that was off by %v has evicted %v", plan.Retain, jump, right.all[i].Created)
				}
			}

			right.fill(now, time.Hour, 70*24)
			wrong.fill(now, time.Hour, 70*24)
			if !slices.Equal(right.all, wrong.all) {
				t.Errorf("retain=%d: after a jump of %v, %d snapshots remain, want %d", plan.Retain, jump, len(wrong.all), len(right.all))
			}
		}
	}
}

// The oldest snapshot was taken while the clock was ahead.
func TestOnlyOwnOlderSnapshotsExpire(t *testing.T) {
	all := []Snapshot{
		{Created: monday.Add(2 * day), Own: true},
		{Created: monday},
		{Created: monday.Add(day), Own: true},
		{Created: monday, Own: true},
		{Created: monday.Add(9 * day), Own: true},
	}
	if got := (Plan{Retain: 2}).expired(all, routine); !slices.Equal(got, []Snapshot{all[4], all[3]}) {
		t.Errorf("%v", got)
	}
}

// The clock stays wrong for longer than anything doubts it.
func TestClockThatStaysBehindEvictsNothing(t *testing.T) {
	s := shelf{plan: Plan{Retain: 2, Interval: time.Hour, Thinning: Thinning{Daily: 7, Weekly: 8}}}
	s.fill(monday, day, 6)
	s.fill(monday.Add(-100*day), time.Hour, 3*24)
	if n := len(s.all) - s.before(monday); n != 6 {
		t.Errorf("%d of 6 daily snapshots are left", n)
	}
}

func TestTakenSince(t *testing.T) {
	at := func(hours ...int) (all []Snapshot) {
		for _, h := range hours {
			all = append(all, Snapshot{Created: monday.Add(time.Duration(h) * time.Hour), Own: true})
		}
		return all
	}

	for name, all := range map[string][]Snapshot{"forward": at(2, 1, -99, -100), "back": at(2, 1, 24, 23, 1)} {
		if got := takenSince(all, monday); !slices.Equal(got, at(2, 1)) {
			t.Errorf("after a jump %s: %v", name, got)
		}
	}
}
