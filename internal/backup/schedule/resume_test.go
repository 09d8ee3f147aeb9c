package schedule

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

func resume(t *testing.T, store storage.Store) {
	t.Helper()
	err := storage.Transact(t.Context(), store, func(tx *storage.Tx) error {
		_, err := Resume(t.Context(), tx, "local")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestResumeDuringAnAttemptTakesAnotherSnapshot(t *testing.T) {
	planned(t, nil, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, _ func() Status) {
		c.slow(10 * time.Second)
		time.Sleep(5 * time.Second)
		if c.count() != 1 {
			t.Fatalf("%d snapshots have begun, want 1", c.count())
		}

		resume(t, store)

		c.wantAfter(t, 30*time.Minute, 2, 0)
	})
}

// pauseAfterResume stores what an attempt does if it found the original running just before a Resume.
func pauseAfterResume(t *testing.T, c *fakeCluster, store storage.Store) {
	t.Helper()
	c.wantAfter(t, time.Minute+time.Second/2, 1, 0)
	resume(t, store)

	worker := (*c.scheduler.workers.Load())["local"]
	err := worker.update(t.Context(), func(st *Status) {
		st.Bucket.Paused = true
		st.fail(time.Now(), 0, "paused")
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestResumeOutlastsAPauseAndAFailover(t *testing.T) {
	planned(t, nil, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, status func() Status) {
		pauseAfterResume(t, c, store)
		c.slow(10 * time.Second)
		time.Sleep(5 * time.Second)

		c.stop()
		c.start(t, store)

		c.wantAfter(t, time.Minute, 3, 0)
		if st := status(); st.Bucket.Paused || st.LastError != "" {
			t.Errorf("after the snapshot: %+v", st)
		}
	})
}

func TestResumeOutlastsAPauseForASnapshotOnDemand(t *testing.T) {
	planned(t, nil, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, _ func() Status) {
		pauseAfterResume(t, c, store)

		if _, err := c.scheduler.SnapshotNow(t.Context(), "local"); err != nil {
			t.Error(err)
		}
	})
}

func TestResumeThatFailsBacksOff(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	unusable := func(p *Plan) { p.PathPrefix = filepath.Join(file, "snapshots") }

	planned(t, unusable, func(t *testing.T, _ string, _ *fakeCluster, store storage.Store, status func() Status) {
		resume(t, store)
		time.Sleep(time.Minute)

		if st := status(); st.ConsecutiveErrors != 4 { // after 1, 6, 16 and 36 seconds
			t.Errorf("%d attempts in a minute, want 4: %s", st.ConsecutiveErrors, st.LastError)
		}
	})
}

// Otherwise it would supersede the snapshots in a location that nobody resumed it for.
func TestPendingResumeDoesNotFollowAPlanElsewhere(t *testing.T) {
	tests := map[string]struct {
		deleted bool
		prefix  string
		pending bool
	}{
		"edited":    {prefix: "/copy", pending: true},
		"moved":     {prefix: "/production"},
		"recreated": {prefix: "/production", deleted: true},
	}
	for name, test := range tests {
		store := storage.NewMem()
		save(t, store, "local", Plan{Interval: time.Hour, Retain: 1, PathPrefix: "/copy"})
		resume(t, store)

		if test.deleted {
			tx := storage.Begin(store)
			Delete(tx, "local")
			if err := tx.Commit(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		save(t, store, "local", Plan{Interval: time.Hour, Retain: 2, PathPrefix: test.prefix})

		w, err := loadWriter(t.Context(), storage.Begin(store))
		if err != nil {
			t.Fatal(err)
		}
		if pending := len(w.Resumed) > 0; pending != test.pending {
			t.Errorf("%s: the pending resumes are %q", name, w.Resumed)
		}
	}
}
