package schedule

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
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
		if err := storage.Transact(t.Context(), store, func(tx *storage.Tx) error { tx.Delete(LocationsKey); return nil }); err != nil {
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

// mark leaves the marker of c's move to another directory.
func (m *model) mark(c *machine) {
	newChange := func() (changes.Set, error) {
		m.must(changes.Add(m.t.Context(), c.store, nil))
		return changes.Load(m.t.Context(), c.store)
	}
	first := strings.Replace(m.list()[0].URL, c.h.Writer, "elsewhere", 1)

	_, err := offsite.OpenDirectory(m.plan.PathPrefix).Mark(m.t.Context(), first, offsite.Move{URL: "file:///new"}, newChange)
	m.must(err)
}

func (m *model) wantMoved() {
	m.t.Helper()
	if s, err := m.choose(); !errors.Is(err, offsite.ErrMoved) {
		m.t.Fatalf("a restore chooses %q, %v", s.Key, err)
	}
}

func TestNoCopyOutlivesAMarker(t *testing.T) {
	for name, copyOf := range map[string]func(*model) *machine{
		"an old disk":     func(m *model) *machine { return m.clone(m.production) },
		"a restored copy": func(m *model) *machine { return m.restore(m.production.last) },
	} {
		t.Run(name, func(t *testing.T) {
			m := newModel(t)
			old := copyOf(m)
			m.mark(m.production)

			m.backUp(old)
			m.wantMoved()
			if warning := old.h.Warning("local"); !old.h.Behind || !strings.Contains(warning, "file:///new") {
				t.Errorf("the copy is not told of the move: %s", warning)
			}

			m.writeAndBackUp(old, 1)
			m.wantMoved()

			m.production = old
			m.resume(old)
			m.wantSettled()
		})
	}
}

func TestMovingBackDeletesTheMarker(t *testing.T) {
	m := newModel(t)
	m.mark(m.production)
	m.wantMoved()

	m.backUp(m.production)
	m.wantSettled()
	if names := namesIn(t, m.plan.PathPrefix); len(names) != 1 {
		t.Errorf("the directory has %q", names)
	}
}

// The restored cluster may never store a snapshot in the old location, because that is full.
func TestLocationsOutliveARestore(t *testing.T) {
	m := newModel(t)
	w := &worker{Config: m.newAttempt(m.production).Config, name: "local", plan: m.plan}
	m.must(w.recordLocation(t.Context(), m.list()[0].URL))

	restored := m.restore(m.saveByHand(m.production))
	if all, err := loadLocations(t.Context(), storage.Begin(restored.store)); err != nil || len(all) != 1 {
		t.Errorf("got %+v, %v", all, err)
	}
}

func TestRestoreFromAReplicaIsNoMove(t *testing.T) {
	m := newModel(t)
	plan := Plan{S3: &S3{Bucket: "backups"}}
	save(t, m.production.store, "local", plan)
	recordIn := func(c *machine, endpoint string) locations {
		t.Setenv("AWS_ENDPOINT_URL_S3", endpoint)
		w := &worker{Config: m.newAttempt(c).Config, name: "local", plan: plan}
		m.must(w.recordLocation(t.Context(), m.list()[0].URL))

		all, err := loadLocations(t.Context(), storage.Begin(c.store))
		m.must(err)
		return all
	}
	recordIn(m.production, "https://production.test")

	drill := m.restore(m.saveByHand(m.production))
	if all := recordIn(drill, "https://replica.test"); len(all) != 1 {
		t.Errorf("the drill would mark production's bucket: %+v", all)
	}
	if all := recordIn(drill, "https://new.test"); len(all) != 2 {
		t.Errorf("a later move is not recorded: %+v", all)
	}

	moved := m.restore(m.saveByHand(m.production))
	plan.PathPrefix = "next"
	save(t, moved.store, "local", plan)
	if all := recordIn(moved, "https://production.test"); len(all) != 2 {
		t.Errorf("a move right after the restore is not recorded: %+v", all)
	}
}

func TestMoveIsOneChangeThatTheNewLocationHas(t *testing.T) {
	planned(t, nil, func(t *testing.T, _ string, c *fakeCluster, store storage.Store, status func() Status) {
		time.Sleep(time.Minute)
		left := storedLocation{Schedule: "deleted", PathPrefix: "/old"}
		err := updateLocations(t.Context(), store, func(_ *storage.Tx, all locations) (locations, error) { return append(all, left), nil })
		if err != nil {
			t.Fatal(err)
		}

		before := status().Bucket.Last
		m := move{from: left, to: storedLocation{Schedule: "local"}}
		first, firstErr := c.scheduler.storeMoveChange(t.Context(), m)
		c.scheduler.recordChange(0)
		retry, retryErr := c.scheduler.storeMoveChange(t.Context(), m)
		if err := errors.Join(firstErr, retryErr); err != nil {
			t.Fatal(err)
		}

		if c.count() != 2 {
			t.Errorf("%d snapshots, want one for the interval and one for the move", c.count())
		}
		if stored := status().Bucket.Last; stored == before || first.Last() != stored || retry.Last() != stored {
			t.Errorf("the new location has %v, the marker %v, and its retry %v", stored, first.Last(), retry.Last())
		}
	})
}

func TestMoveBackDuringTheMovesSnapshot(t *testing.T) {
	planned(t, nil, func(t *testing.T, dir string, c *fakeCluster, _ storage.Store, _ func() Status) {
		time.Sleep(time.Minute)

		// The snapshot goes to the location that was left, as it does after a move back.
		here := storedLocation{Schedule: "local", PathPrefix: dir}
		for range 2 {
			if marker, err := c.scheduler.storeMoveChange(t.Context(), move{here, here}); err != nil || len(marker) == 0 {
				t.Fatalf("the marker has the changes %v: %v", marker, err)
			}
		}
	})
}

func TestMoveLeavesNothingPendingWithoutOnChange(t *testing.T) {
	planned(t, nil, func(t *testing.T, dir string, c *fakeCluster, store storage.Store, status func() Status) {
		time.Sleep(time.Minute)
		p := c.report(t).Plan
		p.PathPrefix = dir + "-new"
		save(t, store, "local", p)

		time.Sleep(time.Minute)
		if st := status(); !strings.Contains(st.LastURL, p.PathPrefix) || !st.Changed.IsZero() {
			t.Errorf("the last snapshot is %s, and a change is pending since %v", st.LastURL, st.Changed)
		}
	})
}
