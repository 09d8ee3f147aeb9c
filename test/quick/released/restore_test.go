package released_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// A snapshot that a release took restores on a server that was never initialized.
func TestSnapshotsOfReleases(t *testing.T) {
	for name, stored := range map[string]time.Time{"format-1": storedFormat1, "8b17094": stored8b17094} {
		t.Run(name, func(t *testing.T) {
			r := openWith(t, filepath.Join("testdata", name), stored, func(r *release, n *cluster.Node) error {
				client, err1 := n.Client("")
				file, err2 := os.Open(filepath.Join(r.dir, "backup.snap"))
				if err := errors.Join(err1, err2); err != nil {
					return err
				}
				defer file.Close()
				return client.Sys().RaftSnapshotRestoreWithContext(t.Context(), file, false)
			})
			common, _, _ := strings.Cut(r.read(t, "answers.txt"), firstAddition)
			r.replay(t, common)
		})
	}
}

// A restore finds the newest snapshot and its receipt in the directory of a release's schedule.
func TestScheduledBackupsOfB1d21557(t *testing.T) {
	r := &release{dir: filepath.Join("testdata", "b1d21557")}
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
