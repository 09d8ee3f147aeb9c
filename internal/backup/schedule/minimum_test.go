package schedule

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
)

const week = 7 * day

// minimumShelf holds, newest first, what a minimum of a week keeps for a plan that keeps nothing.
type minimumShelf []Snapshot

func (s *minimumShelf) fill(from time.Time, step time.Duration, n int, how pruning) time.Time {
	for range n {
		from = from.Add(step)
		*s = slices.Insert(*s, 0, Snapshot{URL: from.String(), Created: from, Own: true})
		kept := protected(*s, week, how)
		*s = slices.DeleteFunc(*s, func(one Snapshot) bool { return !kept[one.URL] && one.Created != from })
	}
	return from
}

// wantBefore fails unless a snapshot is at most limit older than damage.
func (s minimumShelf) wantBefore(t *testing.T, damage time.Time, limit time.Duration) {
	t.Helper()
	if !slices.ContainsFunc(s, func(one Snapshot) bool { return !one.Created.After(damage) && damage.Sub(one.Created) <= limit }) {
		t.Fatalf("none of %d snapshots is from the %v before %v", len(s), limit, damage)
	}
}

func TestMinimumIsThinned(t *testing.T) {
	race.SkipSlow(t)
	for _, how := range []pruning{routine, toRetain} {
		var s minimumShelf
		damage := s.fill(monday, 7*time.Minute, 2000, how)

		now := s.fill(damage, time.Second, 600, how)
		s.wantBefore(t, damage, 0)
		if how != routine && len(s) > 90 {
			t.Errorf("a flood leaves %d snapshots in a full store", len(s))
		}

		now = s.fill(now, 5*time.Minute, 46*12, how)
		s.wantBefore(t, damage, time.Hour)
		now = s.fill(now, 5*time.Minute, 121*12, how)
		s.wantBefore(t, damage, 6*time.Hour)

		reach := now.Sub(s[len(s)-1].Created)
		if len(s) > 70+12 || reach < week || reach > week+7*time.Hour {
			t.Errorf("%d snapshots reach back %v", len(s), reach)
		}
	}
}

func TestWrongClockCostsTheMinimumADay(t *testing.T) {
	for _, jump := range []time.Duration{3650 * day, 8 * day, -2 * day, -20000 * day} {
		var s minimumShelf
		start := s.fill(monday, time.Hour, 10*24, toRetain)

		now := start
		for range 10 { // each wrong date is one boot
			s.fill(now.Add(jump), time.Minute, 3, toRetain)
			s.wantBefore(t, start.Add(-5*day), 6*time.Hour)
			now = s.fill(now, time.Hour, 1, toRetain)
		}
		s.wantBefore(t, start.Add(-5*day), 6*time.Hour)

		s.fill(now, time.Hour, 8*24, toRetain)
		if len(s) > 70 {
			t.Errorf("a week after a jump of %v, %d snapshots remain", jump, len(s))
		}
	}
}

func (f *fakeCluster) restartWithMinimum(t *testing.T, store storage.Store) {
	f.stop()
	f.minRetention = week
	f.start(t, store)
}

func TestNoPlanErasesTheMinimum(t *testing.T) {
	race.SkipSlow(t)
	for name, weaken := range map[string]func(*testing.T, *fakeCluster, storage.Store, Plan){
		"short interval": func(t *testing.T, _ *fakeCluster, store storage.Store, p Plan) {
			p.Interval = time.Second
			save(t, store, "local", p)
		},
		"on demand": func(t *testing.T, c *fakeCluster, store storage.Store, p Plan) {
			save(t, store, "local", p)
			for range 5 {
				c.extraSnapshot(t)
			}
		},
		"recreated": func(t *testing.T, _ *fakeCluster, store storage.Store, p Plan) {
			err := storage.Transact(t.Context(), store, func(tx *storage.Tx) error {
				Delete(tx, "local")
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Minute)
			save(t, store, "local", p)
		},
		"second schedule": func(t *testing.T, _ *fakeCluster, store storage.Store, p Plan) {
			p.Interval = time.Second
			save(t, store, "second", p)
		},
		"full": func(t *testing.T, c *fakeCluster, store storage.Store, p Plan) {
			p.Interval, p.LocalMaxSpace = time.Second, 1
			save(t, store, "local", p)
			time.Sleep(time.Minute)
			if advice := c.report(t).LastError; !strings.Contains(advice, "snapshot_min_retention") || strings.Contains(advice, "lower") {
				t.Error(advice)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			planned(t, nil, func(t *testing.T, dir string, c *fakeCluster, store storage.Store, _ func() Status) {
				c.restartWithMinimum(t, store)
				time.Sleep(2*time.Hour + time.Minute)
				p, before := c.report(t).Plan, namesIn(t, dir)

				p.Retain = 1
				weaken(t, c, store, p)
				time.Sleep(15 * time.Second)

				c.report(t)
				for _, name := range before {
					if _, err := os.Stat(dir + "/" + name); err != nil {
						t.Error(err)
					}
				}
			})
		})
	}
}

func TestFullStoreAdviceAtTheLowestRetention(t *testing.T) {
	const size = fakeSnapshotSize
	lowest := func(p *Plan) {
		onChange(p)
		p.Retain = 1
		p.Thinning = Thinning{Recent: MinRecent}
		p.LocalMaxSpace = 4*size + size/2
	}

	for minimum, want := range map[time.Duration]string{0: "retain_recent cannot", week: "snapshot_min_retention"} {
		planned(t, lowest, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, status func() Status) {
			if minimum > 0 {
				c.restartWithMinimum(t, store)
			}
			for range 8 {
				time.Sleep(15 * time.Second)
				c.scheduler.recordChange(0)
			}
			if advice := status().LastError; !strings.Contains(advice, want) || strings.Contains(advice, "lower") {
				t.Errorf("a minimum of %v: %s", minimum, advice)
			}
		})
	}
}

func TestFullStoreAdviceKeepsOnChange(t *testing.T) {
	const size = fakeSnapshotSize
	small := func(p *Plan) { onChange(p); p.LocalMaxSpace = 2*size + size/2 }
	planned(t, small, func(t *testing.T, _ string, c *fakeCluster, _ storage.Store, status func() Status) {
		for range 4 {
			time.Sleep(MinRecent + time.Minute)
			c.scheduler.recordChange(0)
		}
		if advice := status().LastError; !strings.Contains(advice, "Add space") || !strings.Contains(advice, "Leave on_change on") {
			t.Error(advice)
		}
	})
}

func TestReachIsWhatPruningLeaves(t *testing.T) {
	planned(t, nil, func(t *testing.T, dir string, _ *fakeCluster, _ storage.Store, status func() Status) {
		time.Sleep(5*time.Hour + time.Minute)
		st := status()
		if st.Reach.Snapshots != len(namesIn(t, dir)) || st.LastStart.Sub(st.Reach.Oldest) != 2*time.Hour {
			t.Errorf("%+v", st)
		}
	})
}

func TestShortfallLowersNothing(t *testing.T) {
	p := Plan{Interval: time.Minute, OnChange: time.Minute, Thinning: Thinning{Recent: day, Hourly: 24, Daily: 1, Weekly: 52}}
	if got := strings.Join(p.Shortfall().Settings, " "); got != "on_change=10s retain_daily=7" {
		t.Error(got)
	}
}
