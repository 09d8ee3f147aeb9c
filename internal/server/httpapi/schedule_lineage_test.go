package httpapi_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// wantSelected checks which snapshot a restore would use. An empty url means that the owner must choose.
func wantSelected(t *testing.T, bucket *s3test.Server, url string) offsite.Snapshot {
	t.Helper()
	catalog, err := offsite.Open(bucket.Config("vault"))
	if err != nil {
		t.Fatal(err)
	}
	defer catalog.Close()
	s, err := catalog.Select(t.Context(), offsite.Query{})
	if s.URL != url || url == "" && !errors.Is(err, offsite.ErrAmbiguous) {
		t.Fatalf("a restore would use %q, %v; want %q", s.URL, err, url)
	}
	return s
}

// restoredElsewhere restores a snapshot of s into an empty server, and waits for that server's first backup.
func (s scheduled) restoredElsewhere(t *testing.T, archive []byte) scheduled {
	t.Helper()
	restored := scheduled{cluster(t, 1, quickElection)[0], s.keys, s.root}
	restored.restore(200, "", "snapshot", "", archive)
	restored.give(s.keys, "", 200, "now serves")
	restored.awaitBackup()
	return restored
}

func TestLostClusterGetsPowerAgain(t *testing.T) {
	t.Parallel()
	lost, bucket := aloneWithKV(t), s3test.New(t)
	lost.configure(bucketSchedule(bucket.Access, "on_change", "1s"))
	lost.awaitBackup()
	lost.stop()
	catalog, _ := offsite.Open(bucket.Config("vault"))
	defer catalog.Close()
	source, err := catalog.Select(t.Context(), offsite.Query{})
	if err != nil {
		t.Fatal(err)
	}
	production := lost.restoredElsewhere(t, objectAt(bucket, source.URL))
	wantSelected(t, bucket, production.awaitBackup().LastURL)

	lost.start()
	lost.unsealActive()
	lost.write("stale")
	wantSelected(t, bucket, lost.awaitBackup().LastURL) // it has all changes so far
	production.write("goes on")
	if st := production.awaitBackup(); !strings.Contains(st.Error, "snapshot-auto/resume/r2") {
		t.Fatalf("no warning: %+v", st)
	}
	wantSelected(t, bucket, "")
	production.want(200, `"healthy":false`, "GET", autoPath+"summary", production.root, "")

	lost.stop()
	production.want(204, "", "POST", autoPath+"resume/r2", production.root, "")
	wantSelected(t, bucket, production.await("snapshot without a warning", func(st scheduleStatus) bool { return st.Error == "" }).LastURL)
}

func TestResumeOnACopyDiscardsNoLaterChange(t *testing.T) {
	t.Parallel()
	production, bucket := aloneWithKV(t), s3test.New(t)
	production.configure(bucketSchedule(bucket.Access, "on_change", "1s"))
	archive := objectAt(bucket, production.awaitBackup().LastURL)
	drill := production.restoredElsewhere(t, archive)
	production.restore(204, "", "snapshot", production.root, archive)
	production.awaitBackup()
	drill.write("scratch")
	drill.await("a warning", func(st scheduleStatus) bool { return strings.Contains(st.Error, "resume/r2") })
	drill.want(204, "", "POST", autoPath+"resume/r2", drill.root, "")
	drill.awaitBackup()
	production.write("matters")
	production.awaitBackup()
	wantSelected(t, bucket, "")
}

func TestSnapshotFromBeforeTheFirstBackupOfARestoredCluster(t *testing.T) {
	t.Parallel()
	lost, bucket := aloneWithKV(t), s3test.New(t)
	for range 40 { // the restored clusters' indexes stay below this one's
		lost.write("early")
	}
	lost.configure(bucketSchedule(bucket.Access))
	archive := objectAt(bucket, lost.awaitBackup().LastURL)
	lost.stop()

	unreachable := bucket.Inject(s3test.Fault{Action: s3test.Block, Op: s3test.List})
	var s scheduled
	for i := range 2 {
		s = scheduled{cluster(t, 1, quickElection)[0], lost.keys, lost.root}
		s.restore(200, "", "snapshot", "", archive)
		s.give(s.keys, "", 200, "now serves")
		s.await("status", func(scheduleStatus) bool { return true })
		archive = []byte(s.want(200, "", "GET", "sys/storage/raft/snapshot", s.root, ""))
		if i == 0 {
			s.want(204, "", "DELETE", autoPath+"config/r2", s.root, "")
			s.stop()
		}
	}
	unreachable.Release()
	wantSelected(t, bucket, s.awaitBackup().LastURL)

	s.restore(204, "", "snapshot", s.root, archive)
	wantSelected(t, bucket, s.awaitBackup().LastURL)
}

func TestFullBucketAcceptsLowerRetain(t *testing.T) {
	t.Parallel()
	s, bucket := aloneWithKV(t), s3test.New(t)
	s.configure(bucketSchedule(bucket.Access, "interval", "1s", "retain", 100))
	poll.Until(t, "three snapshots", func() bool { return len(s.list()) >= 3 })
	full := bucket.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put, Status: 507, Code: "XMinioStorageFull"})
	newest := s.await("a failure", func(st scheduleStatus) bool { return strings.Contains(st.Error, "bucket is full") }).LastURL
	s.want(200, "bucket is full", "POST", autoPath+"config/r2", s.root, `{"retain":1}`)
	poll.Until(t, "only the newest snapshot", func() bool { list := s.list(); return len(list) == 1 && list[0].URL == newest })
	full.Release()
	s.await("a good snapshot", func(st scheduleStatus) bool { return st.Errors == 0 })
}

func TestNewClusterKeepsOldSnapshotsInDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	old, empty := aloneWithKV(t), aloneWithKV(t)
	body := fmt.Sprintf(`{"storage_type":"local","path_prefix":%q,"interval":"1s"}`, dir)
	old.configure(body)
	old.awaitBackup()
	old.stop()
	empty.want(200, "another cluster", "POST", autoPath+"config/r2", empty.root, strings.Replace(body, "{", `{"allow_shared_prefix":true,`, 1))
	empty.awaitPruned()
	if list := empty.list(); list[len(list)-1].Own {
		t.Fatalf("%+v", list)
	}
}

func TestUnchangedCopiesNeverBlockARestore(t *testing.T) {
	t.Parallel()
	production, bucket := aloneWithKV(t), s3test.New(t)
	production.configure(bucketSchedule(bucket.Access, "on_change", "1s"))
	archive := objectAt(bucket, production.awaitBackup().LastURL)
	production.write("later")
	newest := production.awaitBackup().LastURL

	for range 2 { // the second is a copy of the first
		drill := production.restoredElsewhere(t, archive)
		archive = objectAt(bucket, drill.awaitBackup().LastURL)
		drill.stop()
		wantSelected(t, bucket, newest)
	}
}

// Vault's usual drill initializes a server, and forces the snapshot onto it.
func TestForcedCopyIsUnchanged(t *testing.T) {
	t.Parallel()
	production, bucket := aloneWithKV(t), s3test.New(t)
	production.configure(bucketSchedule(bucket.Access, "on_change", "1s"))
	archive := objectAt(bucket, production.awaitBackup().LastURL)

	other := aloneWithKV(t)
	other.restore(200, "", "snapshot-force", other.root, archive)
	drill := scheduled{other.peer, production.keys, production.root}
	drill.unsealActive()
	drill.awaitBackup()
	drill.stop()

	production.write("later")
	wantSelected(t, bucket, production.awaitBackup().LastURL)
}
