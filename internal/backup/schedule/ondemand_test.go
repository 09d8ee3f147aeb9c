package schedule

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
)

// A snapshot in flight may lack a write that precedes the request, so it does not count. Queued requests share the next one.
func TestSnapshotNowStartsAfterTheRequest(t *testing.T) {
	planned(t, nil, func(t *testing.T, _ string, c *fakeCluster, _ storage.Store, _ func() Status) {
		c.slow(time.Minute)
		time.Sleep(10 * time.Second)
		asked := time.Now()
		var requests sync.WaitGroup
		for range 3 {
			requests.Go(func() {
				if st, err := c.scheduler.SnapshotNow(t.Context(), "local"); err != nil || st.LastStart.Before(asked) {
					t.Errorf("%+v, %v", st, err)
				}
			})
		}
		requests.Wait()
		c.wantAfter(t, 0, 2, 0)
	})
}

func TestSnapshotNowWhenInterrupted(t *testing.T) {
	planned(t, nil, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, _ func() Status) {
		time.Sleep(2 * time.Second)
		p, asked := c.report(t).Plan, time.Now()
		c.slow(time.Minute)
		time.AfterFunc(time.Second, func() { save(t, store, "local", p) })
		if st, err := c.scheduler.SnapshotNow(t.Context(), "local"); err != nil || !st.LastStart.After(asked) {
			t.Errorf("after a change of the plan: %+v, %v", st, err)
		}
		time.AfterFunc(time.Second, c.stop)
		if _, err := c.scheduler.SnapshotNow(t.Context(), "local"); !errors.Is(err, storage.ErrNotLeader) {
			t.Errorf("after a stop: %v", err)
		}
	})
}

func TestExtraSnapshotsKeepIntervalSnapshots(t *testing.T) {
	race.SkipSlow(t)
	planned(t, nil, func(t *testing.T, dir string, c *fakeCluster, store storage.Store, status func() Status) {
		time.Sleep(2*time.Hour + time.Minute)
		next, history := c.report(t).Next, namesIn(t, dir)
		for range 7 {
			time.Sleep(time.Minute)
			c.stop()
			c.start(t, store)
			if _, err := c.scheduler.SnapshotNow(t.Context(), "local"); err != nil {
				t.Fatal(err)
			}
		}
		if r, names := c.report(t), namesIn(t, dir); len(names) != 6 || !slices.Equal(names[:3], history) || !r.Next.Equal(next) {
			t.Fatalf("kept %q of %q; next at %v, want %v", names, history, r.Next, next)
		}
		time.Sleep(3 * time.Hour)
		if st, names := status(), namesIn(t, dir); len(names) != 3 {
			t.Fatalf("kept %q: %+v", names, st)
		}

		// Snapshots of a shorter interval are no extra ones.
		p := c.report(t).Plan
		p.Interval = day
		save(t, store, "local", p)
		time.Sleep(day)
		if st, names := status(), namesIn(t, dir); len(names) != 3 {
			t.Fatalf("kept %q: %+v", names, st)
		}
	})
}

// A store with room for retain+1 snapshots is enough. With room for one more, extra snapshots displace only each other.
func TestExtraSnapshotsMakeRoom(t *testing.T) {
	race.SkipSlow(t)
	const size = fakeSnapshotSize
	for _, tc := range []struct{ retain, room int }{{1, 2}, {1, 3}, {3, 4}, {3, 5}} {
		change := func(p *Plan) { p.Retain, p.LocalMaxSpace = tc.retain, int64(tc.room)*size+size/2 }
		planned(t, change, func(t *testing.T, dir string, c *fakeCluster, store storage.Store, status func() Status) {
			time.Sleep(2*time.Hour + time.Minute)
			history := namesIn(t, dir)
			for i := range 4 {
				url := c.extraSnapshot(t)
				if i == 1 && tc.room == tc.retain+1 {
					history = history[1:]
				}
				if names := namesIn(t, dir); !slices.Equal(names[:len(history)], history) || names[len(names)-1] != filepath.Base(url) {
					t.Fatalf("%+v: kept %q of %q", tc, names, history)
				}
			}
			time.Sleep(3 * time.Hour)
			if st, names := status(), namesIn(t, dir); st.ConsecutiveErrors != 0 || len(names) != tc.retain || len(st.Bucket.Extra) != 0 {
				t.Fatalf("%+v: kept %q: %+v", tc, names, st)
			}

			// If nothing fits, the newest snapshot remains.
			newest := filepath.Base(c.extraSnapshot(t))
			p := c.report(t).Plan
			p.LocalMaxSpace = 1
			save(t, store, "local", p)
			_, err := c.scheduler.SnapshotNow(t.Context(), "local")
			if names := namesIn(t, dir); err == nil || len(names) != tc.retain || !slices.Contains(names, newest) {
				t.Fatalf("%+v: kept %q, want %s among them: %v", tc, names, newest, err)
			}
		})
	}
}

// extraSnapshot requests a snapshot a minute from now, and returns its URL.
func (f *fakeCluster) extraSnapshot(t *testing.T) string {
	t.Helper()
	time.Sleep(time.Minute)
	if _, err := f.scheduler.SnapshotNow(t.Context(), "local"); err != nil {
		t.Fatal(err)
	}
	return f.report(t).LastURL
}

// Each node has its own directory, and the active node changes from A to B and back.
func TestExtraSnapshotsAfterFailover(t *testing.T) {
	race.SkipSlow(t)
	planned(t, func(p *Plan) { p.Retain = 1 }, func(t *testing.T, dir string, c *fakeCluster, _ storage.Store, status func() Status) {
		time.Sleep(time.Minute)
		interval := status().LastURL
		c.extraSnapshot(t)
		if err := os.Rename(dir, dir+"A"); err != nil {
			t.Fatal(err)
		}
		c.extraSnapshot(t)
		if err := errors.Join(os.Rename(dir, dir+"B"), os.Rename(dir+"A", dir)); err != nil {
			t.Fatal(err)
		}
		want := []string{filepath.Base(interval), filepath.Base(c.extraSnapshot(t))}
		if names := namesIn(t, dir); !slices.Equal(names, want) {
			t.Errorf("kept %q, want %q", names, want)
		}
	})
}

func TestAdviceForFullStoreWorksWithOnChange(t *testing.T) {
	const size = fakeSnapshotSize
	planned(t, func(p *Plan) { onChange(p); p.LocalMaxSpace = 4*size + size/2 }, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, status func() Status) {
		for range 5 {
			c.scheduler.recordChange(0)
			time.Sleep(6 * time.Minute)
		}
		if st := status(); !strings.Contains(st.LastError, "lower retain and the retain_* parameters") {
			t.Fatalf("%+v", st)
		}
		p := c.report(t).Plan
		p.Thinning = Thinning{Recent: MinRecent}
		save(t, store, "local", p)
		time.Sleep(2 * time.Second)
		if st := status(); st.ConsecutiveErrors != 0 {
			t.Fatalf("%+v", st)
		}
	})
}

// observedStore calls beforeApply before each commit.
type observedStore struct {
	storage.Store
	beforeApply func()
}

func (s observedStore) Apply(ctx context.Context, b storage.Batch) error {
	s.beforeApply()
	return s.Store.Apply(ctx, b)
}

func TestReportIsBehindUntilItNamesTheSnapshot(t *testing.T) {
	dir, cluster := t.TempDir(), &fakeCluster{}
	synctest.Test(t, func(t *testing.T) {
		store := storage.NewMem()
		save(t, store, "local", Plan{Interval: time.Hour, Retain: 1, PathPrefix: dir, FilePrefix: "x"})
		cluster.start(t, observedStore{store, func() {
			if r, _, err := cluster.scheduler.Report(t.Context(), "local"); err == nil && r.Behind == 0 && r.LastURL == "" {
				t.Error("the report says that nothing is missing, but names no snapshot")
			}
		}})
		defer cluster.stop()
		time.Sleep(5 * time.Second)
		if r := cluster.report(t); r.Behind != 0 || r.LastURL == "" || !r.Changed.IsZero() {
			t.Errorf("after the snapshot: %+v", r)
		}
	})
}
