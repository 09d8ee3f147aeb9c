package schedule

import (
	"errors"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// runClone lets a copy of the store change something and take one snapshot, and returns its URL.
func runClone(t *testing.T, store storage.Store) string {
	t.Helper()
	clone := &fakeCluster{taken: 100, elections: 1}
	volume := cloneStore(t, store)
	changeData(t, volume)
	clone.start(t, volume)
	defer clone.stop()

	st, err := clone.scheduler.SnapshotNow(t.Context(), "local")
	if err != nil {
		t.Fatal(err)
	}
	return st.LastURL
}

func TestIdlePlanNoticesAFork(t *testing.T) {
	triggers := map[string]func(*testing.T, *fakeCluster, storage.Store){
		"at its start": func(t *testing.T, c *fakeCluster, store storage.Store) {
			c.stop()
			c.start(t, store)
		},
		"within an hour": func(*testing.T, *fakeCluster, storage.Store) { time.Sleep(time.Hour) },
		"in a rehearsal": func(t *testing.T, c *fakeCluster, _ storage.Store) {
			if r := c.scheduler.Rehearse(t.Context(), "local", time.Minute); !r.Unrestorable() {
				t.Errorf("the rehearsal accepts the clone's snapshot: %+v", r)
			}
		},
	}
	daily := func(p *Plan) { p.Interval = day }

	for name, trigger := range triggers {
		t.Run(name, func(t *testing.T) {
			planned(t, daily, func(t *testing.T, dir string, c *fakeCluster, store storage.Store, status func() Status) {
				time.Sleep(time.Minute)
				cloned := runClone(t, store)
				changeData(t, store)

				trigger(t, c, store)
				time.Sleep(5 * time.Second)

				st := status()
				if !strings.Contains(st.LastError, path.Base(cloned)) || !strings.Contains(st.LastError, "resume/local") {
					t.Errorf("no warning: %+v", st)
				}
				if s, err := offsite.OpenDirectory(dir).Select(t.Context(), offsite.Query{}); !errors.Is(err, offsite.ErrAmbiguous) {
					t.Errorf("a restore chooses %s, %v", s.Key, err)
				}
			})
		})
	}
}

// A receipt names at most 100 installations, so another upload would prove no more.
func TestManyInstallationsCauseNoUploads(t *testing.T) {
	race.SkipSlow(t)
	planned(t, dailyKeepingOne, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, _ func() Status) {
		asRestored := func(w *writer) { *w = writer{Obsolete: w.Obsolete} }
		for range 103 {
			if _, err := updateWriter(t.Context(), store, asRestored); err != nil {
				t.Fatal(err)
			}
			c.backUp(t)
		}

		c.restart(t, store)
		uploads := c.count()
		time.Sleep(2 * forkCheckEvery)
		if c.count() != uploads {
			t.Errorf("%d further uploads", c.count()-uploads)
		}
	})
}

// Each upload of one copy would be news to the other.
func TestIdleCopiesSettleBesideAnUnreadableReceipt(t *testing.T) {
	monitored(t, func(t *testing.T, c *monitoredCluster) {
		plan := c.report(t).Plan
		plan.Interval = day
		save(t, c.store, "local", plan)
		c.poll(time.Minute)

		ofClone := runClone(t, c.store)
		c.inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Get, Suffix: path.Base(ofClone) + ".json"})
		c.poll(forkCheckEvery + time.Minute)

		idleCopy := boot(t, cloneStore(t, c.store))
		defer idleCopy.stop()
		idleCopy.backUp(t)
		c.poll(2 * forkCheckEvery)

		uploads := c.count()
		c.poll(2 * forkCheckEvery)
		if st := c.report(t).Status; st.Bucket.Unchecked == "" || c.count() != uploads {
			t.Errorf("%d further uploads, with the history %+v", c.count()-uploads, st.Bucket)
		}
	})
}
