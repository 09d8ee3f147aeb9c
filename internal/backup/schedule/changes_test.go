package schedule

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
)

func onChange(p *Plan) {
	p.Interval, p.Retain, p.OnChange, p.Thinning = 24*time.Hour, 1, 10*time.Second, DefaultThinning()
}

// wantAfter sleeps, and checks the number of snapshots so far and how far they are behind.
func (f *fakeCluster) wantAfter(t *testing.T, sleep time.Duration, taken int, behind time.Duration) {
	t.Helper()
	time.Sleep(sleep)
	if r := f.report(t); f.count() != taken || r.Behind != behind {
		t.Fatalf("%d snapshots, %v behind; want %d and %v: %+v", f.count(), r.Behind, taken, behind, r)
	}
}

func TestOnChange(t *testing.T) {
	planned(t, onChange, func(t *testing.T, _ string, c *fakeCluster, _ storage.Store, _ func() Status) {
		c.wantAfter(t, time.Hour+time.Second/2, 1, 0) // idle
		for i := range 10 {                           // further changes do not postpone it
			c.scheduler.recordChange(0)
			c.wantAfter(t, 0, 1, time.Duration(i+1)*time.Second)
			time.Sleep(time.Second)
		}
		c.wantAfter(t, time.Second, 2, 0)

		// A change during a snapshot is left for the next one.
		c.slow(5 * time.Second)
		c.scheduler.recordChange(0)
		c.wantAfter(t, 12*time.Second, 3, 13*time.Second)
		c.scheduler.recordChange(0)
		c.wantAfter(t, 5*time.Second, 3, 6*time.Second)
		c.wantAfter(t, time.Minute, 4, 0)

		// A failed snapshot covers nothing.
		c.slow(0)
		c.set(errors.New("full"), false)
		c.scheduler.recordChange(0)
		c.wantAfter(t, 12*time.Second, 5, 13*time.Second)
		c.set(nil, false)
		c.wantAfter(t, 5*time.Second, 6, 0)
		c.wantAfter(t, 23*time.Hour, 6, 0)
		c.wantAfter(t, time.Hour, 7, 0)
	})
}

func TestChangeSurvivesRestart(t *testing.T) {
	planned(t, onChange, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, status func() Status) {
		c.wantAfter(t, time.Minute+time.Second/2, 1, 0)
		c.scheduler.recordChange(0)
		c.stop() // before the change is in the status
		c.start(t, store)
		c.wantAfter(t, 12*time.Second, 2, 0)

		// Its age survives too, and an interrupted snapshot is repeated.
		c.slow(time.Hour)
		c.scheduler.recordChange(0)
		c.wantAfter(t, time.Minute, 3, 61*time.Second)
		c.stop()
		c.slow(5 * time.Second)
		c.start(t, store)
		c.wantAfter(t, time.Second, 4, 62*time.Second)
		c.wantAfter(t, 10*time.Second, 4, 0)
	})
}

func TestBusyStoreBacksOff(t *testing.T) {
	race.SkipSlow(t)
	for takes, most := range map[time.Duration]int{0: 120, 30 * time.Second: 10} {
		planned(t, func(p *Plan) { onChange(p); p.OnChange = time.Second }, func(t *testing.T, _ string, c *fakeCluster, _ storage.Store, _ func() Status) {
			c.slow(takes)
			for range 1800 {
				c.scheduler.recordChange(0)
				time.Sleep(time.Second)
			}
			if c.report(t); c.count() > most+1 || c.count() < most-2 {
				t.Errorf("%d snapshots of %v each in half an hour, want about %d", c.count(), takes, most)
			}
		})
	}
	if got := cost(time.Second, 100e6); got != 1000*time.Second {
		t.Errorf("100 MB cost %v", got)
	}
}

// A snapshot that hangs delays no other plan, and is canceled when its plan changes.
func TestHangingSnapshot(t *testing.T) {
	planned(t, nil, func(t *testing.T, dir string, c *fakeCluster, store storage.Store, status func() Status) {
		c.slow(100 * time.Hour)
		time.Sleep(2 * time.Second)
		p := c.report(t).Plan
		c.slow(0)
		other := p
		other.FilePrefix += "-2"
		save(t, store, "other", other)
		time.Sleep(2 * time.Second)
		status()
		if files := namesIn(t, dir); len(files) != 1 || status().LastURL != "" {
			t.Fatalf("%v %+v", files, status())
		}
		theirs := filepath.Join(dir, "."+namesIn(t, dir)[0]+".123.tmp")
		if err := os.WriteFile(theirs, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		save(t, store, "local", p)
		time.Sleep(2 * time.Second)
		if st := status(); st.URL != "" || st.LastURL == "" || st.ConsecutiveErrors != 0 {
			t.Fatalf("%+v", st)
		}
		if _, err := os.Stat(theirs); err != nil {
			t.Error(err)
		}
	})
}

// The previous release derives the same keys from a plan's settings.
func TestOnlyBasicPlansHaveBasicKeys(t *testing.T) {
	store, basic := storage.NewMem(), Plan{Interval: time.Hour, Retain: 1, PathPrefix: "/x"}
	for _, extend := range []func(*Plan){onChange, func(p *Plan) { p.S3 = &S3{Bucket: "b"} }, func(p *Plan) { p.Thinning.Daily = 1 }} {
		extended := basic
		extend(&extended)
		for _, p := range []Plan{basic, extended} {
			save(t, store, "one", p)
			if version, err := store.Version(t.Context(), "core/snapshot-auto/config/one"); err != nil || (version != 0) != (p == basic) {
				t.Errorf("%+v: version %d, %v", p, version, err)
			}
		}
	}
}

// Every restored cluster replaces its CA, and may record a newer version. No restore needs either.
func TestWhatARestoredClusterWritesIsRoutine(t *testing.T) {
	for _, key := range []string{"core/cluster-ca", "core/cluster-ca-next", "core/cluster-trust", "core/versions/1.0.0"} {
		if warrantsSnapshot(storage.Batch{Writes: []storage.Write{{Key: key}}}) {
			t.Errorf("%s counts as a change", key)
		}
	}
}
