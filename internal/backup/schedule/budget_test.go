package schedule

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
)

// A snapshot that takes 100 seconds costs as much as one of 100 MB.
const largeSnapshot = 100 * time.Second

// wantPromptBackup makes one change, and waits until it is stored.
func (f *fakeCluster) wantPromptBackup(t *testing.T, takes time.Duration) {
	t.Helper()
	f.scheduler.recordChange(0)
	if wait := time.Until(f.report(t).Next); wait > 10*time.Second {
		t.Fatalf("the next snapshot starts in %v", wait)
	}

	time.Sleep(takes + 12*time.Second)
	if r := f.report(t); r.Behind != 0 {
		t.Fatalf("the change is not stored: %+v", r)
	}
}

// changeFor makes a change every ten seconds.
func (f *fakeCluster) changeFor(d time.Duration) {
	for range d / (10 * time.Second) {
		f.scheduler.recordChange(0)
		time.Sleep(10 * time.Second)
	}
}

func TestOtherSnapshotsDoNotDelayChanges(t *testing.T) {
	triggers := map[string]func(*testing.T, *fakeCluster, storage.Store){
		"interval": func(*testing.T, *fakeCluster, storage.Store) { time.Sleep(time.Hour) },
		"manual": func(t *testing.T, c *fakeCluster, _ storage.Store) {
			c.scheduler.recordChange(0)
			if _, err := c.scheduler.SnapshotNow(t.Context(), "local"); err != nil {
				t.Fatal(err)
			}
		},
		"start-up": func(t *testing.T, c *fakeCluster, store storage.Store) {
			c.stop()
			c.start(t, store)
			time.Sleep(2 * time.Minute)
		},
	}
	hourly := func(p *Plan) {
		onChange(p)
		p.Interval = time.Hour
	}

	for name, trigger := range triggers {
		t.Run(name, func(t *testing.T) {
			planned(t, hourly, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, _ func() Status) {
				c.slow(largeSnapshot)
				time.Sleep(2 * time.Minute)
				trigger(t, c, store)
				c.wantAfter(t, 0, 2, 0)

				for range 3 {
					c.wantPromptBackup(t, largeSnapshot)
				}
				if delay := c.report(t).Delay; delay != 0 {
					t.Errorf("reports a delay of %v", delay)
				}
			})
		})
	}
}

func TestChangeAfterQuietPeriodIgnoresTheBudget(t *testing.T) {
	planned(t, onChange, func(t *testing.T, _ string, c *fakeCluster, _ storage.Store, _ func() Status) {
		const takes = 10 * largeSnapshot
		c.slow(takes)
		c.changeFor(5 * takes)
		time.Sleep(quietPeriod)
		if r := c.report(t); time.Until(r.Next) < quietPeriod {
			t.Fatalf("the budget is not exhausted: %+v", r)
		}

		c.wantPromptBackup(t, takes)

		taken := c.count()
		c.changeFor(2 * quietPeriod)
		if c.count() != taken {
			t.Error("later changes ignored the budget too")
		}
	})
}

func TestDelayIsReportedWithoutFlapping(t *testing.T) {
	race.SkipSlow(t)
	planned(t, onChange, func(t *testing.T, _ string, c *fakeCluster, _ storage.Store, _ func() Status) {
		c.slow(largeSnapshot)
		c.changeFor(10 * time.Minute)

		taken := c.count()
		for minute := range 100 {
			if minute%7 == 0 {
				c.scheduler.recordChange(0)
			}
			if r := c.report(t); r.Delay == 0 || r.Late() {
				t.Fatalf("after %d minutes: %+v", minute, r)
			}
			time.Sleep(time.Minute)
		}
		synctest.Wait()
		if got := c.count() - taken; got != 6 {
			t.Errorf("%d snapshots in 100 minutes, want 6", got)
		}

		time.Sleep(reportDelayFor + 20*time.Minute)
		if delay := c.report(t).Delay; delay != 0 {
			t.Errorf("an idle plan reports a delay of %v", delay)
		}
	})
}

func TestDoctorsFixesClearTheDelay(t *testing.T) {
	race.SkipSlow(t)
	now := time.Now()
	st := Status{LastStart: now, LastEnd: now, LastSize: 96e6}
	for range 10 {
		st.charge(true)
	}

	for p, want := range map[Plan]time.Duration{
		{Interval: time.Hour, OnChange: 10 * time.Second}:       16 * time.Minute,
		{Interval: time.Hour, OnChange: 16 * time.Minute}:       0,
		{Interval: 2 * time.Minute, OnChange: 10 * time.Second}: 0,
		{Interval: time.Hour}:                                   0,
	} {
		if got := p.excessiveDelay(st, now); got != want {
			t.Errorf("interval %v, on_change %v: %v, want %v", p.Interval, p.OnChange, got, want)
		}
	}
}

// Such a snapshot starts at once, so the doctor must not report a wait.
func TestClockSetBackIsNoDelay(t *testing.T) {
	now := time.Now()
	before := now.Add(14 * time.Minute)
	st := Status{Start: before, LastStart: before, LastEnd: before, PaidUntil: before}

	var limits throttle
	limits.begin(Plan{Interval: time.Hour, OnChange: time.Second}, st, now, now)
	if delay := limits.recentDelay(now); delay != 0 {
		t.Errorf("reports a delay of %v", delay)
	}
}
