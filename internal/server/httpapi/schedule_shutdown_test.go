package httpapi_test

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// warningLog collects the warnings of nodes.
type warningLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *warningLog) attach(c *node.Config) {
	c.Logger = hclog.New(&hclog.LoggerOptions{Output: &l.text, Mutex: &l.mu, Level: hclog.Warn})
}

func (l *warningLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// shutDown stops p as the server does. lastRequests runs while the listeners drain.
func (p *peer) shutDown(lastRequests func()) {
	p.node.Drain(lastRequests)
	p.stop()
}

// wantInBucket restores the bucket's newest snapshot on a new node, and checks the secret that write wrote.
func (s scheduled) wantInBucket(bucket *s3test.Server, value string) {
	s.t.Helper()
	receipts := slices.DeleteFunc(bucket.Keys(), func(key string) bool { return !strings.HasSuffix(key, ".json") })
	restored := cluster(s.t, 1, quickElection)[0]
	restored.restore(200, "", "snapshot", "", bucket.Object(strings.TrimSuffix(slices.Max(receipts), ".json")))
	restored.give(s.keys, "", 200, "now serves")
	restored.want(200, `"v":"`+value+`"`, "GET", "secret/data/k", s.root, "")
}

func TestShutdownBacksUpTheLastRequest(t *testing.T) {
	t.Parallel()
	s, bucket := aloneWithKV(t), s3test.New(t)
	s.configure(bucketSchedule(bucket.Access))
	s.awaitBackup()
	s.write("pending")
	s.shutDown(func() { s.write("in flight") })
	s.wantInBucket(bucket, "in flight")
}

func TestShutdownBacksUpAnImportedExport(t *testing.T) {
	t.Parallel()
	old := aloneWithKV(t)
	old.write("imported")
	_, _, export := old.send("POST", "sys/storage/export", old.root, strings.NewReader(`{"unencrypted":true}`))
	s, bucket := aloneWithKV(t), s3test.New(t)
	s.configure(bucketSchedule(bucket.Access))
	s.awaitBackup()
	if code, text := s.importExport(s.root, "false", export); code != 200 {
		t.Fatalf("%d %s", code, text)
	}
	s.shutDown(func() {})
	s.wantInBucket(bucket, "imported")
}

func TestImportedExportKeepsSchedules(t *testing.T) {
	t.Parallel()
	const path = "sys/storage/raft/snapshot-auto/config/"
	oldDir, newDir := t.TempDir(), t.TempDir()
	old, s := aloneWithKV(t), aloneWithKV(t)
	add := func(s scheduled, dir string, names ...string) {
		for _, name := range names {
			body := `{"storage_type":"local","interval":"1h","local_max_space":10000000,"path_prefix":"` + dir + `","file_prefix":"` + name + `"}`
			if code, _, text := s.send("POST", path+name, s.root, strings.NewReader(body)); code/100 != 2 {
				t.Fatalf("%d %s", code, text)
			}
		}
	}
	add(old, oldDir, "old", "both")
	add(s, newDir, "new", "both")
	_, _, export := old.send("POST", "sys/storage/export", old.root, strings.NewReader(`{"unencrypted":true}`))

	// As on another machine, the directory has none of the old cluster's snapshots.
	old.stop()
	if err := os.RemoveAll(oldDir); err != nil {
		t.Fatal(err)
	}

	if code, text := s.importExport(s.root, "false", export); code != 200 || !strings.Contains(text, path+"both") {
		t.Fatalf("%d %s, want a note about the schedule that both clusters have", code, text)
	}
	for name, dir := range map[string]string{"old": oldDir, "both": newDir, "new": newDir} {
		if code, _, text := s.send("GET", path+name, s.root, nil); !strings.Contains(string(text), dir) {
			t.Errorf("schedule %s: %d %s, want the directory %s", name, code, text, dir)
		}
	}
}

func TestShutdownBacksUpARollback(t *testing.T) {
	t.Parallel()
	s, bucket := aloneWithKV(t), s3test.New(t)
	s.write("restored")
	s.configure(bucketSchedule(bucket.Access))
	s.awaitBackup()
	saved := s.save(s.root)
	s.write("mistake")
	if err := s.node.Session().FlushBackups(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.restore(204, "", "snapshot", s.root, saved)
	s.shutDown(func() {})
	s.wantInBucket(bucket, "restored")
}

func TestShutdownOfAWholeCluster(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(leader *peer, standbys []*peer){
		"at once": func(leader *peer, standbys []*peer) {
			var all sync.WaitGroup
			for _, p := range append(standbys, leader) {
				all.Go(func() { p.shutDown(func() {}) })
			}
			all.Wait()
		},
		"the quorum is lost first": func(leader *peer, standbys []*peer) {
			for _, p := range append(standbys, leader) {
				p.shutDown(func() {})
			}
		},
		"the successor is killed": func(leader *peer, standbys []*peer) {
			leader.node.Drain(func() {})
			for _, p := range append(standbys, leader) {
				p.stop()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			peers, keys, root := three(t)
			s, bucket := scheduled{peers[0], keys, root}, s3test.New(t)
			s.configure(bucketSchedule(bucket.Access))
			s.awaitBackup()
			s.write("last")
			leader := active(peers)
			stop(leader, slices.DeleteFunc(slices.Clone(peers), func(p *peer) bool { return p == leader }))
			s.wantInBucket(bucket, "last")
		})
	}
}

// With retain=1, a snapshot at each restart would delete the history that the interval is meant to keep.
func TestIdleRestartsTakeNoSnapshot(t *testing.T) {
	t.Parallel()
	var log warningLog
	s, bucket := aloneWithKV(t, log.attach), s3test.New(t)
	s.configure(bucketSchedule(bucket.Access))
	first := s.awaitBackup().LastURL
	for range 2 {
		s.shutDown(func() {})
		s.start()
		s.unsealActive()
	}
	if last := s.status().LastURL; last != first || strings.Contains(log.String(), "no snapshot") {
		t.Fatalf("%s, then %s: %s", first, last, &log)
	}
	s.write("right after a start")
	s.shutDown(func() {})
	s.wantInBucket(bucket, "right after a start")
}

func TestSealedNodeWarnsOnlyOfPendingChanges(t *testing.T) {
	t.Parallel()
	var log warningLog
	s, bucket := aloneWithKV(t, log.attach), s3test.New(t)
	s.configure(bucketSchedule(bucket.Access))
	s.awaitBackup()
	s.shutDown(func() {})
	s.start()
	s.shutDown(func() {})
	if strings.Contains(log.String(), "could not back up") {
		t.Fatalf("nothing was pending: %s", &log)
	}
	s.start()
	s.unsealActive()
	s.write("pending")
	s.want(204, "", "POST", "sys/seal", s.root, "")
	s.shutDown(func() {})
	if !strings.Contains(log.String(), "could not back up") {
		t.Errorf("a change was pending: %s", &log)
	}
}

func TestStopWithoutBackupIsLogged(t *testing.T) {
	t.Parallel()
	shutDown := func(s scheduled) { s.shutDown(func() {}) }
	for cause, tc := range map[string]struct {
		fault s3test.Fault
		stop  func(scheduled)
	}{
		"not stored within": {s3test.Fault{Action: s3test.Stall, Op: s3test.Put}, shutDown},
		"AccessDenied":      {s3test.Fault{Action: s3test.Refuse, Op: s3test.Put}, shutDown},
		"sealing":           {s3test.Fault{Action: s3test.Stall, Op: s3test.Put}, func(s scheduled) { s.want(204, "", "POST", "sys/seal", s.root, "") }},
	} {
		t.Run(cause, func(t *testing.T) {
			t.Parallel()
			var log warningLog
			s, bucket := aloneWithKV(t, log.attach), s3test.New(t)
			s.configure(bucketSchedule(bucket.Access))
			s.awaitBackup()
			bucket.Inject(tc.fault)
			s.write("pending")
			tc.stop(s)
			if !slices.ContainsFunc(strings.Split(log.String(), "\n"), func(line string) bool {
				return strings.Contains(line, "no snapshot") && strings.Contains(line, "r2") && strings.Contains(line, cause)
			}) {
				t.Errorf("the log: %s", &log)
			}
		})
	}
}
