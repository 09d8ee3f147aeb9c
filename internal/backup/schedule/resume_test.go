package schedule

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestResumeDuringAnAttemptTakesAnotherSnapshot(t *testing.T) {
	planned(t, nil, func(t *testing.T, _ string, c *fakeCluster, _ storage.Store, _ func() Status) {
		c.slow(10 * time.Second)
		time.Sleep(5 * time.Second)
		if c.count() != 1 {
			t.Fatalf("%d snapshots have begun, want 1", c.count())
		}

		if err := c.scheduler.Resume(t.Context(), "local"); err != nil {
			t.Fatal(err)
		}
		c.wantAfter(t, 30*time.Minute, 2, 0)
	})
}

// When the bucket responds again, the other copy may be production.
func TestResumeIsNotPostponed(t *testing.T) {
	monitored(t, func(t *testing.T, c *monitoredCluster) {
		c.inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.List, Times: 1})
		if err := c.scheduler.Resume(t.Context(), "local"); !errors.Is(err, ErrNotDiscarded) {
			t.Fatalf("got %v", err)
		}

		c.poll(time.Minute)
		runClone(t, c.store)
		if st := c.backUp(t); !st.Bucket.Behind {
			t.Errorf("the later copy was discarded: %+v", st.Bucket)
		}
	})
}

// withCloneInTwoPlans runs f after a changed clone has uploaded to "local", and then, at a higher index, to "other".
func withCloneInTwoPlans(t *testing.T, f func(t *testing.T, dir string, production *fakeCluster, store storage.Store)) {
	planned(t, func(p *Plan) { p.Interval = day }, func(t *testing.T, dir string, production *fakeCluster, store storage.Store, _ func() Status) {
		save(t, store, "other", Plan{Interval: day, Retain: 3, PathPrefix: dir + "-other", FilePrefix: "p"})
		time.Sleep(time.Minute)

		volume := cloneStore(t, store)
		changeData(t, volume)
		clone := boot(t, volume)
		clone.backUp(t)
		if _, err := clone.scheduler.SnapshotNow(t.Context(), "other"); err != nil {
			t.Fatal(err)
		}
		clone.stop()

		changeData(t, store)
		f(t, dir, production, store)
	})
}

// Otherwise a restore from the first plan's location would take the discarded snapshot, or ask again.
func TestResumeOfOnePlanReachesTheOthers(t *testing.T) {
	for name, hasStoredChange := range map[string]bool{"behind": false, "split": true} {
		t.Run(name, func(t *testing.T) {
			withCloneInTwoPlans(t, func(t *testing.T, dir string, production *fakeCluster, _ storage.Store) {
				if hasStoredChange {
					production.backUp(t)
				}
				if err := production.scheduler.Resume(t.Context(), "other"); err != nil {
					t.Fatal(err)
				}

				time.Sleep(time.Minute)
				wantRestore(t, dir, production.report(t).Status.LastURL)
			})
		})
	}
}

func TestDiscardedSnapshotsCauseNoFurtherUploads(t *testing.T) {
	withCloneInTwoPlans(t, func(t *testing.T, _ string, production *fakeCluster, store storage.Store) {
		if err := production.scheduler.Resume(t.Context(), "other"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)

		uploads := production.count()
		changeData(t, store)
		production.wantAfter(t, 2*forkCheckEvery, uploads, 0)
	})
}

// The writer keeps one index for each copy, although each location has its own.
func TestVeryOldCopyCausesNoUploadsOfAnIdleCluster(t *testing.T) {
	withCloneInTwoPlans(t, func(t *testing.T, dir string, production *fakeCluster, store storage.Store) {
		if err := production.scheduler.Resume(t.Context(), "other"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)

		for range 2 * offsite.MaxReceiptChanges {
			changeData(t, store)
		}
		newest := production.backUp(t).LastURL

		production.wantAfter(t, 2*forkCheckEvery, production.count(), 0)
		wantRestore(t, dir, newest)
	})
}

// afterMark calls a function after the next commit that has only a mark.
type afterMark struct {
	storage.Store
	next atomic.Pointer[func()]
}

func (s *afterMark) Apply(ctx context.Context, b storage.Batch) error {
	err := s.Store.Apply(ctx, b)
	isMark := len(b.Writes) == 1 && changes.IsRecord(b.Writes[0].Key)
	if !isMark {
		return err
	}

	if f := s.next.Swap(nil); f != nil {
		(*f)()
	}
	return err
}

func TestSnapshotInTheMiddleOfAResumeIsOutdated(t *testing.T) {
	withCloneInTwoPlans(t, func(t *testing.T, dir string, production *fakeCluster, store storage.Store) {
		watched := &afterMark{Store: store}
		production.restart(t, watched)
		time.Sleep(time.Minute)

		var early Status
		backUp := func() { early, _ = production.scheduler.SnapshotNow(t.Context(), "local") }
		watched.next.Store(&backUp)
		if err := production.scheduler.Resume(t.Context(), "other"); err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Minute)
		newest := production.report(t).Status.LastURL
		if early.LastURL == "" || newest == early.LastURL {
			t.Fatalf("the snapshot during the resume is %q, and the newest is %q", early.LastURL, newest)
		}
		wantRestore(t, dir, newest)
	})
}

// The clone's receipt may become unreadable, for example in an archive.
func TestPlanKeepsItsProofBesideAHigherIndex(t *testing.T) {
	withCloneInTwoPlans(t, func(t *testing.T, dir string, production *fakeCluster, store storage.Store) {
		listing, err := offsite.OpenDirectory(dir).List(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if err := production.scheduler.Resume(t.Context(), "other"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)

		ofClone := filepath.Join(dir, filepath.Base(listing.Snapshots[0].Key))
		if err := os.Truncate(receiptFile(ofClone), 0); err != nil {
			t.Fatal(err)
		}
		production.restart(t, store)
		wantRestore(t, dir, production.backUp(t).LastURL)
	})
}

// Each node has its own directory, and only the former active node's has the receipt that discards the clone.
func TestResumeReachesTheDirectoryOfTheNextActiveNode(t *testing.T) {
	withCloneInTwoPlans(t, func(t *testing.T, dir string, production *fakeCluster, store storage.Store) {
		standbyDir := dir + "-standby"
		if err := os.CopyFS(standbyDir, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		if err := production.scheduler.Resume(t.Context(), "local"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)

		production.stop()
		if err := errors.Join(os.RemoveAll(dir), os.Rename(standbyDir, dir)); err != nil {
			t.Fatal(err)
		}
		production.restart(t, store)

		time.Sleep(time.Minute)
		wantRestore(t, dir, production.report(t).Status.LastURL)
	})
}

// With its snapshots deleted, the copy cannot notice the revert, and keeps its writer.
func TestResumeDoesNotDiscardALaterSnapshotAtTheSameIndex(t *testing.T) {
	planned(t, dailyKeepingOne, func(t *testing.T, dir string, production *fakeCluster, store storage.Store, _ func() Status) {
		production.backUp(t)
		volume := cloneStore(t, store)
		if _, err := updateWriter(t.Context(), volume, func(w *writer) { *w = writer{ID: "copy-1"} }); err != nil {
			t.Fatal(err)
		}

		discarded := runClone(t, volume)
		if err := production.scheduler.Resume(t.Context(), "local"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)

		file := strings.TrimPrefix(discarded, "file://")
		if err := errors.Join(os.Remove(receiptFile(file)), os.Remove(file)); err != nil {
			t.Fatal(err)
		}
		later := runClone(t, volume)
		if _, end, _ := strings.Cut(discarded, "_copy-1_"); end == "" || !strings.HasSuffix(later, "_copy-1_"+end) {
			t.Fatalf("%s and %s differ in their writer or index", discarded, later)
		}

		wantRestore(t, dir, "")
	})
}
