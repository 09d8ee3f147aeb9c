package schedule

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
)

func TestMoveFromADirectory(t *testing.T) {
	next := filepath.Join(t.TempDir(), "next")
	planned(t, nil, func(t *testing.T, dir string, cluster *fakeCluster, store storage.Store, status func() Status) {
		expect := func(want error) {
			t.Helper()
			time.Sleep(time.Minute)
			status()
			if _, err := offsite.OpenDirectory(dir).Select(t.Context(), offsite.Query{}); !errors.Is(err, want) {
				t.Fatalf("got %v, want %v", err, want)
			}
		}
		expect(nil)

		// An earlier release has recorded no location.
		if err := storage.Transact(t.Context(), store, func(tx *storage.Tx) error { tx.Delete(locationsKey); return nil }); err != nil {
			t.Fatal(err)
		}
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { cluster.scheduler.MarkMoves(t.Context()) })
		expect(nil)

		p := cluster.report(t).Plan
		p.PathPrefix = next
		cluster.set(errors.New("no leader"), false)
		save(t, store, "local", p)
		expect(nil) // it still has the newest backup

		cluster.set(nil, false)
		expect(offsite.ErrMoved)
		if entries, _ := os.ReadDir(dir); filepath.Ext(entries[len(entries)-1].Name()) != ".snap" {
			t.Errorf("the last file is not a snapshot: %v", entries)
		}
	})
}

func TestEndpointFromTheEnvironmentMoves(t *testing.T) {
	plans := map[string]Plan{"r2": {S3: &S3{Bucket: "backups"}}}
	t.Setenv("AWS_ENDPOINT_URL_S3", "https://old.test")
	all := locations{}.with("r2", plans["r2"], "first")

	t.Setenv("AWS_ENDPOINT_URL_S3", "https://new.test")
	now := time.Now()
	all = all.with("r2", plans["r2"], "second").tidy(plans, now)
	if moves := all.moves(plans); len(moves) != 1 || moves[0].from.address() != "old.test" || moves[0].to.address() != "new.test" {
		t.Fatalf("%+v", moves)
	}

	if kept := all.tidy(plans, now.Add(markFor)); len(kept) != 1 || kept[0].address() != "new.test" {
		t.Errorf("after a week: %+v", kept)
	}
}

// A clone has its original's writer, so its marker can apply to the original's snapshot.
func TestMarkerOfACloneIsCleared(t *testing.T) {
	monitored(t, func(t *testing.T, c *monitoredCluster) {
		r := c.report(t)
		catalog, _ := r.Plan.openCatalog()
		defer catalog.Close()
		if marked, err := catalog.Mark(t.Context(), r.LastURL, "", offsite.Move{}); !marked || err != nil {
			t.Fatal(marked, err)
		}

		c.poll(2 * listEvery)
		if _, err := catalog.Select(t.Context(), offsite.Query{}); err != nil {
			t.Error(err)
		}
	})
}
