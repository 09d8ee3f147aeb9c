package schedule

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
	"github.com/strongroom/strongroom/test/helpers/race"
)

// fakeCluster is a cluster whose snapshots can be made to fail.
type fakeCluster struct {
	archive []byte // the latest
	mu      sync.Mutex
	failure error
	torn    bool // snapshots end early, without an error
	taken   int
	takes   time.Duration // each snapshot, after it has read the state

	store        storage.Store
	elections    uint64
	minRetention time.Duration
	scheduler    *Scheduler
	stop         func()
}

func (f *fakeCluster) Snapshot(ctx context.Context, w io.Writer) error {
	f.mu.Lock()
	f.taken++
	takes := f.takes
	f.mu.Unlock()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(takes):
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.archive = archiveWith(snapshot.Meta{Created: time.Now(), Index: uint64(f.taken), Term: 1 + f.elections}, f.store, "core/changes")
	data := f.archive
	if f.torn || f.failure != nil {
		data = data[:len(data)-4]
	}
	if _, err := w.Write(data); err != nil {
		return err
	}
	return f.failure
}

func (f *fakeCluster) CheckSnapshot(_ context.Context, r io.Reader) error {
	_, err := snapshot.Check(r, nil)
	return err
}

func (f *fakeCluster) latest() []byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.archive
}

func (f *fakeCluster) slow(takes time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.takes = takes
}

func (f *fakeCluster) set(failure error, torn bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.failure, f.torn = failure, torn
}

// fakeSnapshotSize is about the size of a fakeCluster's snapshot.
const fakeSnapshotSize = 530

// archiveOf returns a snapshot of a state without keys.
func archiveOf(meta snapshot.Meta) []byte { return archiveWith(meta, storage.NewMem(), "") }

// archiveWith returns a snapshot of the keys of store that have the prefix.
func archiveWith(meta snapshot.Meta, store storage.Store, prefix string) []byte {
	state := binary.BigEndian.AppendUint64([]byte("SRSTATE\x01"), meta.Index)
	var pairs uint64
	for key := range store.Keys(context.Background(), prefix, "") {
		entry, _ := store.Get(context.Background(), key)
		state = binary.AppendUvarint(append(state, 1), uint64(len(key)))
		state = binary.AppendUvarint(append(state, key...), uint64(8+len(entry.Value)))
		state = append(binary.BigEndian.AppendUint64(state, entry.Version), entry.Value...)
		pairs++
	}

	state = binary.BigEndian.AppendUint64(append(state, 0), pairs)
	sum := sha256.Sum256(state)
	state = append(state, sum[:]...)
	meta.Size, meta.ClusterID = int64(len(state)), "id"
	var b bytes.Buffer
	if err := snapshot.Write(&b, meta, bytes.NewReader(state), func(sums []byte) ([]byte, error) { return sums, nil }); err != nil {
		panic(err)
	}
	return b.Bytes()
}

func testHost(store storage.Store) Host {
	return Host{Raw: func() storage.Store { return store }, DataDir: os.TempDir, ClusterID: func(context.Context) (string, error) { return "id", nil }}
}

// start runs a scheduler until stop is called.
func (f *fakeCluster) start(t *testing.T, store storage.Store) {
	ctx, cancel := context.WithCancel(t.Context())
	var done sync.WaitGroup
	f.store = store
	f.scheduler = New(Config{Host: testHost(store), Store: store, Source: f, Logger: hclog.NewNullLogger(), MinRetention: f.minRetention})
	if err := changes.CatchUp(ctx, store); err != nil {
		t.Error(err)
	}

	f.scheduler.Start(ctx, &done)
	f.stop = func() { cancel(); done.Wait() }
}

func (f *fakeCluster) report(t *testing.T) Report {
	t.Helper()
	synctest.Wait()
	r, ok, err := f.scheduler.Report(t.Context(), "local")
	if !ok || err != nil {
		t.Fatal(ok, err)
	}
	return r
}

func save(t *testing.T, store storage.Store, name string, p Plan) {
	t.Helper()
	if err := storage.Transact(t.Context(), store, func(tx *storage.Tx) error { return p.Save(t.Context(), tx, name) }); err != nil {
		t.Fatal(err)
	}
}

// planned runs a scheduler with one plan in a synctest bubble.
func planned(t *testing.T, change func(*Plan), f func(t *testing.T, dir string, cluster *fakeCluster, store storage.Store, status func() Status)) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	cluster := &fakeCluster{}
	synctest.Test(t, func(t *testing.T) {
		store := storage.NewMem()
		p := Plan{Interval: time.Hour, Retain: 3, PathPrefix: dir, FilePrefix: "nightly[1]"}
		if change != nil {
			change(&p)
		}
		save(t, store, "local", p)
		cluster.start(t, store)
		defer func() { cluster.stop() }()
		f(t, dir, cluster, store, func() Status { return cluster.report(t).Status })
	})
}

// receiptFile returns the path of a snapshot's receipt, under whichever name it has.
func receiptFile(snapshotFile string) string {
	if _, err := os.Stat(snapshotFile + ".json"); err == nil {
		return snapshotFile + ".json"
	}
	return strings.TrimSuffix(snapshotFile, ".snap") + ".newest.snap.json"
}

// namesIn leaves out receipts.
func namesIn(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), ".snap.json") {
			names = append(names, e.Name())
		}
	}
	return names
}

func TestSchedule(t *testing.T) {
	race.SkipSlow(t)
	planned(t, nil, func(t *testing.T, dir string, cluster *fakeCluster, _ storage.Store, status func() Status) {
		began := time.Now()
		time.Sleep(2 * time.Second)
		first := status()
		if first.LastError != "" || first.LastStart.Sub(began) != time.Second || first.URL != "" {
			t.Fatalf("after two seconds: %+v", first)
		}
		file := strings.TrimPrefix(first.LastURL, "file://")
		info, err := os.Stat(file)
		if err != nil || info.Mode() != 0o600 {
			t.Fatalf("%v %v", info, err)
		}
		if got, _ := os.ReadFile(file); !bytes.Equal(got, cluster.latest()) {
			t.Error("the file is not the snapshot")
		}
		for name, text := range map[string]string{"nightly[1]-mine.snap": "not the plan's", "." + filepath.Base(file) + ".123.tmp": "left by a crash", "nightly[1]-20000101T000000.000Z.snap": "of an earlier release"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Hour)
		status()
		if cluster.count() != 11 {
			t.Errorf("%d snapshots in ten hours and two seconds", cluster.count())
		}
		names := namesIn(t, dir)
		slices.Sort(names)
		if len(names) != 5 || !slices.Contains(names, "nightly[1]-mine.snap") || !slices.Contains(names, "nightly[1]-20000101T000000.000Z.snap") || slices.Contains(names, filepath.Base(file)) {
			t.Errorf("kept %q", names)
		}
	})
}

// A failure is visible, leaves nothing behind, deletes nothing, and is retried with backoff.
func TestScheduleFailures(t *testing.T) {
	planned(t, nil, func(t *testing.T, dir string, cluster *fakeCluster, _ storage.Store, status func() Status) {
		time.Sleep(2 * time.Second)
		good := status()
		cluster.set(errors.New("no leader"), false)
		time.Sleep(time.Hour + time.Minute) // attempts after 0, 5, 15 and 35 seconds
		st := status()
		if st.ConsecutiveErrors != 4 || !strings.HasSuffix(st.LastError, "no leader") || st.LastURL != good.LastURL || cluster.count() != 5 {
			t.Fatalf("%d taken: %+v", cluster.count(), st)
		}
		cluster.set(nil, true) // a torn file, which only reading it again tells
		time.Sleep(time.Hour)
		if st = status(); st.ConsecutiveErrors != 18 || !strings.Contains(st.LastError, "after the upload") {
			t.Fatalf("%+v", st)
		}
		if names := namesIn(t, dir); len(names) != 1 {
			t.Fatalf("left %q", names)
		}
		cluster.set(nil, false)
		time.Sleep(longestRetry)
		if st = status(); st.ConsecutiveErrors != 0 || st.LastError != "" || !st.LastStart.After(good.LastStart) {
			t.Fatalf("%+v", st)
		}
	})
}

func TestScheduleSpace(t *testing.T) {
	const size = fakeSnapshotSize
	planned(t, func(p *Plan) { p.LocalMaxSpace = 2*size + size/2 }, func(t *testing.T, dir string, cluster *fakeCluster, store storage.Store, status func() Status) {
		time.Sleep(3 * time.Hour)
		if st := status(); st.ConsecutiveErrors == 0 || !strings.Contains(st.LastError, "local_max_space") {
			t.Fatalf("%+v", st)
		}
		if names := namesIn(t, dir); len(names) != 2 {
			t.Errorf("kept %q", names)
		}

		// With a lower retain it recovers. Even then a failure leaves the newest snapshot.
		p, newest := cluster.report(t).Plan, filepath.Base(status().LastURL)
		p.Retain, p.LocalMaxSpace = 1, 1
		save(t, store, "local", p)
		time.Sleep(time.Minute)
		if st, names := status(), namesIn(t, dir); st.ConsecutiveErrors == 0 || !slices.Equal(names, []string{newest}) {
			t.Fatalf("kept %q: %+v", names, st)
		}
		p.LocalMaxSpace = 2*size + size/2
		save(t, store, "local", p)
		time.Sleep(2 * time.Second)
		if st := status(); st.ConsecutiveErrors != 0 {
			t.Fatalf("%+v", st)
		}
	})
}

// A snapshot that an earlier release wrote is listed and can be loaded, but is not the plan's to delete.
func TestFilesOfEarlierReleases(t *testing.T) {
	race.SkipSlow(t)
	planned(t, nil, func(t *testing.T, dir string, cluster *fakeCluster, _ storage.Store, status func() Status) {
		file := filepath.Join(dir, "nightly[1]-19990101T000000.000Z.snap")
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(file, archiveOf(snapshot.Meta{}), 0o600)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10*time.Hour + time.Minute)
		all, err := cluster.scheduler.Snapshots(t.Context(), "local", cluster.report(t).Plan)
		if err != nil || len(all) != 4 || all[0].URL != status().LastURL || !all[0].Own || all[3].URL != "file://"+file || all[3].Own || all[3].ClusterID != "id" {
			t.Errorf("%+v, %v", all, err)
		}

		// A new cluster's snapshot does not hide the file of a lost one.
		catalog := offsite.OpenDirectory(t.TempDir())
		_, err = catalog.Upload(t.Context(), offsite.Upload{File: strings.NewReader(""), Writer: offsite.Writer{ClusterID: "new", ID: "w"}, Created: time.Now()})
		moved := catalog.URL() + filepath.Base(file)
		if err := errors.Join(err, os.Rename(file, strings.TrimPrefix(moved, offsite.FileScheme))); err != nil {
			t.Fatal(err)
		}
		if _, err := catalog.Select(t.Context(), offsite.Query{}); !errors.Is(err, offsite.ErrAmbiguous) {
			t.Errorf("with two clusters: %v", err)
		}
		if _, err := catalog.Select(t.Context(), offsite.Query{ClusterID: "id"}); err == nil || !strings.Contains(err.Error(), moved) {
			t.Errorf("with the lost cluster's ID: %v", err)
		}
	})
}

// A plan that is deleted stops, and no status is left of it; a changed interval
// counts from the last snapshot.
func TestScheduleChanges(t *testing.T) {
	planned(t, nil, func(t *testing.T, dir string, cluster *fakeCluster, store storage.Store, status func() Status) {
		time.Sleep(2 * time.Second)
		p, st := cluster.report(t).Plan, status()
		p.Interval = time.Minute
		save(t, store, "local", p)
		time.Sleep(time.Minute)
		if now := status(); now.LastStart.Sub(st.LastStart) != time.Minute {
			t.Fatalf("%+v after %+v", now, st)
		}
		tx := storage.Begin(store)
		Delete(tx, "local")
		if err := tx.Commit(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		synctest.Wait()
		for k := range store.Keys(t.Context(), "core/", "") {
			if k != anchorKey && k != writerKey && k != LocationsKey && !changes.IsRecord(k) {
				t.Errorf("left %s", k)
			}
		}
		if cluster.count() != 2 || len(namesIn(t, dir)) != 2 {
			t.Errorf("%d taken", cluster.count())
		}
	})
}

// After a clock that was ahead is set back, the plan does not wait for the future.
func TestNext(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	p := Plan{Interval: time.Hour}
	for start, want := range map[time.Time]time.Time{{}: now, now.Add(time.Hour): now, now: now.Add(time.Hour), now.Add(-2 * time.Hour): now.Add(-time.Hour)} {
		if got := p.next(Status{Start: start}, time.Time{}, now); !got.Equal(want) {
			t.Errorf("after %v: %v, want %v", start, got, want)
		}
	}
}

// count returns how many snapshots were begun.
func (f *fakeCluster) count() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.taken
}

// A write that precedes the watcher would be missing from the snapshot at shutdown.
func TestStartWatchesBeforeItReturns(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	synctest.Test(t, func(t *testing.T) {
		var running sync.WaitGroup
		defer running.Wait()
		watching := false
		New(Config{Host: Host{Watch: func(*storage.Watcher) func() {
			time.Sleep(time.Millisecond) // a goroutine would lose the race
			watching = true
			return func() {}
		}}}).Start(ctx, &running)
		if !watching {
			t.Error("Start returned before it watched for changes")
		}
	})
}
