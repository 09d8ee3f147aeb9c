package schedule

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
)

// changeData records a change.
func changeData(t *testing.T, store storage.Store) {
	t.Helper()
	if err := changes.Add(t.Context(), store, nil); err != nil {
		t.Fatal(err)
	}
}

// boot starts a new process on a volume.
func boot(t *testing.T, volume storage.Store) *fakeCluster {
	time.Sleep(time.Minute)
	c := &fakeCluster{taken: 100, elections: 1}
	c.start(t, volume)
	return c
}

func (f *fakeCluster) restart(t *testing.T, volume storage.Store) {
	f.stop()
	f.elections++
	f.start(t, volume)
}

func (f *fakeCluster) backUp(t *testing.T) Status {
	t.Helper()
	time.Sleep(time.Minute)
	st, err := f.scheduler.SnapshotNow(t.Context(), "local")
	if err != nil {
		t.Fatal(err)
	}
	return st
}

// wantRestore checks what a restore chooses. An empty url means that it must refuse.
func wantRestore(t *testing.T, dir, url string) {
	t.Helper()
	s, err := offsite.OpenDirectory(dir).Select(t.Context(), offsite.Query{})
	if s.URL != url || errors.Is(err, offsite.ErrAmbiguous) != (url == "") {
		t.Errorf("a restore chooses %q, %v; want %q", s.URL, err, url)
	}
}

func dailyKeepingOne(p *Plan) {
	p.Interval = day
	p.Retain = 1
}

func TestFreshCloneCountsOnlyAfterAChange(t *testing.T) {
	planned(t, dailyKeepingOne, func(t *testing.T, dir string, production *fakeCluster, store storage.Store, _ func() Status) {
		time.Sleep(time.Minute)
		newest := production.report(t).LastURL
		volume := cloneStore(t, store)
		clone := boot(t, volume)
		defer func() { clone.stop() }()

		// Without the interval snapshot's protection, retention keeps only the clone's upload.
		save(t, volume, "local", Plan{Interval: time.Minute, Retain: 1, PathPrefix: dir, FilePrefix: "nightly[1]"})
		time.Sleep(3 * time.Minute)
		clone.restart(t, volume)
		time.Sleep(3 * time.Minute)
		if _, err := os.Stat(strings.TrimPrefix(newest, offsite.FileScheme)); err != nil {
			t.Errorf("the clone deleted production's newest snapshot: %v", err)
		}

		changeData(t, store)
		save(t, store, "local", production.report(t).Plan) // replaces the worker
		st := production.backUp(t)
		clone.backUp(t)
		wantRestore(t, dir, st.LastURL)

		changeData(t, volume)
		clone.backUp(t)
		wantRestore(t, dir, "")
	})
}

func TestRestartAfterADrill(t *testing.T) {
	planned(t, dailyKeepingOne, func(t *testing.T, dir string, production *fakeCluster, store storage.Store, _ func() Status) {
		production.backUp(t)
		changeData(t, store) // the clone has a change that no snapshot has yet
		clone := boot(t, cloneStore(t, store))
		clone.backUp(t)
		clone.stop()

		changeData(t, store)
		production.restart(t, store)
		wantRestore(t, dir, production.backUp(t).LastURL)
	})
}

func TestPlanWithOlderDataNoticesTheClone(t *testing.T) {
	planned(t, dailyKeepingOne, func(t *testing.T, dir string, production *fakeCluster, store storage.Store, _ func() Status) {
		production.backUp(t)
		changeData(t, store)
		save(t, store, "other", Plan{Interval: day, Retain: 1, PathPrefix: dir + "-other", FilePrefix: "p"})
		time.Sleep(time.Minute)

		clone := boot(t, cloneStore(t, store))
		clone.backUp(t)
		clone.stop()

		changeData(t, store)
		wantRestore(t, dir, production.backUp(t).LastURL)
	})
}

func TestOldVolumeCountsOnlyAfterAChange(t *testing.T) {
	planned(t, dailyKeepingOne, func(t *testing.T, dir string, production *fakeCluster, store storage.Store, _ func() Status) {
		shared := production.backUp(t)
		volume := cloneStore(t, store)
		changeData(t, store)
		production.backUp(t)

		// Retention deletes every snapshot of the volume's Raft term.
		production.restart(t, store)
		save(t, store, "local", Plan{Interval: time.Hour, Retain: 1, PathPrefix: dir, FilePrefix: "nightly[1]"})
		production.backUp(t)
		production.stop()
		time.Sleep(cloneGrace + time.Minute)
		production.start(t, store)
		newest := production.backUp(t)

		clone := boot(t, volume)
		defer clone.stop()
		warning := clone.backUp(t).LastError
		wantRestore(t, dir, newest.LastURL)
		missing := offsite.FormatTime(shared.Bucket.Last.Time) + ", last change there: " + offsite.FormatTime(newest.Bucket.Last.Time)
		if !strings.Contains(warning, "behind") || !strings.Contains(warning, missing) || strings.Contains(warning, "resume") {
			t.Errorf("want a cluster that is behind since %s: %s", missing, warning)
		}

		changeData(t, volume)
		clone.backUp(t)
		wantRestore(t, dir, "")

		production.backUp(t)
		want := clone.backUp(t).LastURL
		production.stop()
		production.start(t, store) // its workers have not started yet
		production.scheduler.RecheckRivals(t.Context())
		if got := production.report(t).Bucket.Rivals; len(got) != 1 || got[0].URL != want {
			t.Errorf("the status names %v, but the rival's newest snapshot is %s", got, want)
		}
	})
}

// A receipt lists only the newest branches.
func TestVeryOldVolumeBlocksNoRestore(t *testing.T) {
	t.Run("one plan", func(t *testing.T) { testVeryOldVolume(t, false) })
	t.Run("another plan has found it", func(t *testing.T) { testVeryOldVolume(t, true) })
}

func testVeryOldVolume(t *testing.T, isKnownElsewhere bool) {
	planned(t, dailyKeepingOne, func(t *testing.T, dir string, production *fakeCluster, store storage.Store, status func() Status) {
		production.backUp(t)
		volume := cloneStore(t, store)
		if _, err := updateWriter(t.Context(), volume, func(w *writer) { *w = writer{} }); err != nil { // as after a restore
			t.Fatal(err)
		}
		for range 2 * offsite.MaxReceiptChanges {
			changeData(t, store)
		}
		production.restart(t, store)
		production.backUp(t)

		clone := boot(t, volume)
		clone.backUp(t)
		clone.stop()

		if isKnownElsewhere { // a restore from here cannot see that plan's receipt
			listing, err := offsite.OpenDirectory(dir).List(t.Context())
			if err != nil {
				t.Fatal(err)
			}

			supersede := func(w *writer) { w.Record(listing.Snapshots[0]) }
			if _, err := updateWriter(t.Context(), store, supersede); err != nil {
				t.Fatal(err)
			}
		}

		time.Sleep(forkCheckEvery + time.Minute)
		wantRestore(t, dir, status().LastURL)
	})
}

func TestOnlyAResumeSettlesTwoHistories(t *testing.T) {
	planned(t, dailyKeepingOne, func(t *testing.T, dir string, production *fakeCluster, store storage.Store, status func() Status) {
		production.backUp(t)
		runClone(t, store)

		for range 3 { // TestSelectRefusesConcurrentInstallations covers waiting
			changeData(t, store)
			production.backUp(t)
		}
		wantRestore(t, dir, "")
		if st := status(); !strings.Contains(st.LastError, "resume/local") {
			t.Errorf("no warning: %+v", st)
		}

		if err := production.scheduler.Resume(t.Context(), "local"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		wantRestore(t, dir, status().LastURL)
	})
}

func TestNextActiveNodeKnowsWhetherAChangeIsPending(t *testing.T) {
	planned(t, dailyKeepingOne, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, _ func() Status) {
		c.backUp(t)

		for _, changed := range []bool{false, true, false} {
			c.stop()
			if changed {
				changeData(t, store)
			}
			c.start(t, store)

			before := c.count()
			if err := c.scheduler.Flush(t.Context()); err != nil {
				t.Fatal(err)
			}
			if took := c.count() > before; took != changed {
				t.Errorf("changed: %t, but took a final snapshot: %t", changed, took)
			}
		}
	})
}

func TestRehearsalRefusesOtherContentUnderTheSameName(t *testing.T) {
	planned(t, dailyKeepingOne, func(t *testing.T, dir string, c *fakeCluster, _ storage.Store, _ func() Status) {
		file := receiptFile(filepath.Join(dir, filepath.Base(c.backUp(t).LastURL)))
		sum := sha256.Sum256(c.latest())

		receipt, readErr := os.ReadFile(file)
		replaced := strings.Replace(string(receipt), hex.EncodeToString(sum[:]), strings.Repeat("0", 64), 1)
		if err := errors.Join(readErr, os.WriteFile(file, []byte(replaced), 0o600)); err != nil {
			t.Fatal(err)
		}

		if r := c.scheduler.Rehearse(t.Context(), "local", time.Minute); !r.Unrestorable() {
			t.Errorf("the rehearsal trusts the name: %+v", r)
		}
	})
}
