package released_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// A snapshot that a release took restores on a server that was never initialized.
func TestSnapshotsOfReleases(t *testing.T) {
	for _, commit := range []string{"e0fdd71", "8b17094"} {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			r := load(t, commit)
			r.start(t, func(r *release, n *cluster.Node) error {
				client, err1 := n.Client("")
				file, err2 := os.Open(filepath.Join(r.dir, "backup.snap"))
				if err := errors.Join(err1, err2); err != nil {
					return err
				}
				defer file.Close()
				return client.Sys().RaftSnapshotRestoreWithContext(t.Context(), file, false)
			})
			r.replay(t)
		})
	}
}

// A restore finds the newest snapshot and its receipt in the directory of a release's schedule.
func TestScheduledBackupsOfB1d21557(t *testing.T) {
	r := &release{dir: filepath.Join("testdata", "b1d21557-schedule")}
	dir := t.TempDir()
	if err := unpack(filepath.Join(r.dir, "backups.tgz"), dir); err != nil {
		t.Fatal(err)
	}

	r.start(t, func(r *release, _ *cluster.Node) error {
		out, err := r.run(t, "", "", "operator", "raft", "snapshot", "restore", "file://"+filepath.Join(dir, "backups"))
		t.Log(out)
		return err
	})

	got, err := r.run(t, r.root, "", "kv", "get", "-field=v", "secret/a")
	if err != nil || got != "newest" {
		t.Errorf("restored %q: %v", got, err)
	}
}

// backup describes the backups.tgz of a release.
type backup struct {
	commit    string
	snapshots int
	newest    string // the end of that snapshot's name
	records   string // of the newest snapshot
	schedule  string // its name in the snapshot
	lacks     string // see release.lacks
}

// The scheduled backups of a release's data are listed and verified, and the newest is restored.
func TestBackupsOfReleases(t *testing.T) {
	for _, b := range []backup{
		{"b1d21557", 1, ".snap", "1364 records", "dir", ""},
		{"c61b628d", 1, "_442.snap", "1379 records", "local", "vault read sys/quotas/rate-limit/wide"},
		{"ca12fa1bb", 2, "_454.snap", "1398 records", "local", ""},
	} {
		t.Run(b.commit, func(t *testing.T) {
			t.Parallel()
			r := load(t, b.commit)
			r.lacks = b.lacks
			testBackup(t, r, b)
		})
	}
}

func testBackup(t *testing.T, r *release, b backup) {
	dir := t.TempDir()
	if err := unpack(filepath.Join(r.dir, "backups.tgz"), dir); err != nil {
		t.Fatal(err)
	}
	url := "file://" + filepath.Join(dir, "backups")

	r.start(t, func(r *release, n *cluster.Node) error {
		var listing struct {
			Snapshots []struct{ URL string }
			Selected  string
		}
		r.vaultJSON(t, &listing, "operator", "raft", "snapshot", "list", "-format=json", url)
		if len(listing.Snapshots) != b.snapshots || !strings.HasSuffix(listing.Selected, b.newest) {
			t.Fatalf("the listing does not select the newest of %d snapshots: %+v", b.snapshots, listing)
		}
		for _, older := range listing.Snapshots[1:] {
			r.verifyFile(t, older.URL)
		}

		report := r.verifyFile(t, listing.Selected)
		if !strings.Contains(report, b.records) || !strings.Contains(report, "n300/kv/") {
			t.Errorf("the report lacks records or the last namespace:\n%s", report)
		}

		r.vault(t, "", "operator", "raft", "snapshot", "restore", url)
		deleteSchedule(t, n, b.schedule)
		r.unseal(t) // after a restore, the auto seal is not enough
		return nil
	})
	r.replay(t)
}

// deleteSchedule removes a restored schedule from a sealed node's state (docs/format/raft-entry.md).
// Otherwise it would write to its original path, outside the test's directory, before a request could stop it.
func deleteSchedule(t *testing.T, n *cluster.Node, name string) {
	if err := n.Terminate(); err != nil {
		t.Fatal(err)
	}

	states, err := filepath.Glob(filepath.Join(n.Data, "raft", "state-*"))
	if err != nil || len(states) != 1 {
		t.Fatalf("want one state directory, got %v: %v", states, err)
	}
	db, err := pebble.Open(states[0], &pebble.Options{ErrorIfNotExists: true, DisableWAL: true})
	if err != nil {
		t.Fatal(err)
	}

	key := []byte("e" + "core/snapshot-auto/config/" + name) // the prefix after one restore
	_, value, err := db.Get(key)
	if err != nil {
		t.Fatalf("find the restored schedule: %v", errors.Join(err, db.Close()))
	}
	if err := errors.Join(value.Close(), db.Delete(key, pebble.NoSync), db.Flush(), db.Close()); err != nil {
		t.Fatal(err)
	}

	if err := n.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
}
