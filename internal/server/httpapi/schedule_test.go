package httpapi_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/auth/approle"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const autoPath = "sys/storage/raft/snapshot-auto/"

// scheduled is a node with the keys of its cluster, whose schedule is called "r2".
type scheduled struct {
	*peer
	keys []string
	root string
}

type scheduleStatus struct {
	Errors  int    `json:"consecutive_errors"`
	Error   string `json:"last_snapshot_error"`
	LastURL string `json:"last_snapshot_url"`
	URL     string `json:"snapshot_url"`
	Behind  int    `json:"behind_seconds"`
	Paused  bool   `json:"paused"`
}

type listedSnapshot struct {
	URL    string `json:"url"`
	Writer string `json:"writer_id"`
	Own    bool   `json:"own"`
}

// aloneWithKV starts an unsealed cluster of one node, with KV at secret/.
func aloneWithKV(t *testing.T, options ...func(*node.Config)) scheduled {
	t.Helper()
	s := scheduled{peer: cluster(t, 1, append(options, quickElection)...)[0]}
	s.keys, s.root = s.initialize()
	s.unsealActive()
	s.want(204, "", "POST", "sys/mounts/secret", s.root, `{"type":"kv","options":{"version":"2"}}`)
	return s
}

func (s scheduled) unsealActive() {
	s.t.Helper()
	s.unseal(s.keys)
	poll.Until(s.t, "an active node", func() bool { return s.node.State().Active })
}

// bucketSchedule is the body of a schedule that keeps one snapshot in the bucket. more are pairs of names and values.
func bucketSchedule(a s3test.Access, more ...any) string {
	body := map[string]any{"storage_type": "aws-s3", "interval": "24h", "path_prefix": "/vault/", "aws_s3_bucket": a.Bucket, "aws_s3_endpoint": a.Endpoint,
		"aws_s3_region": a.Region, "aws_access_key_id": a.AccessKeyID, "aws_secret_access_key": a.SecretAccessKey, "aws_s3_ca_certificate": a.CACert}
	for i := 0; i < len(more); i += 2 {
		body[more[i].(string)] = more[i+1]
	}
	text, _ := json.Marshal(body)
	return string(text)
}

func (s scheduled) configure(body string) {
	s.t.Helper()
	s.want(204, "", "POST", autoPath+"config/r2", s.root, body)
}

func (s scheduled) write(value string) {
	s.t.Helper()
	s.want(200, "", "POST", "secret/data/k", s.root, `{"data":{"v":"`+value+`"}}`)
}

// await polls the status until ok accepts it.
func (s scheduled) await(what string, ok func(scheduleStatus) bool) scheduleStatus {
	s.t.Helper()
	var status scheduleStatus
	poll.Within(s.t, poll.Timeout, func() error {
		var out struct{ Data scheduleStatus }
		code, body := s.call("GET", autoPath+"status/r2", s.root, "")
		if code != 200 || json.Unmarshal([]byte(body), &out) != nil || !ok(out.Data) {
			return fmt.Errorf("no %s: %d %s", what, code, body)
		}
		status = out.Data
		return nil
	})
	return status
}

func (s scheduled) awaitBackup() scheduleStatus {
	s.t.Helper()
	return s.await("backup of all changes", func(st scheduleStatus) bool {
		return st.Behind == 0 && st.URL == "" && st.LastURL != "" && st.Errors == 0
	})
}

func (s scheduled) list() []listedSnapshot {
	s.t.Helper()
	var out struct {
		Data struct{ Snapshots []listedSnapshot }
	}
	if err := json.Unmarshal([]byte(s.want(200, "", "GET", autoPath+"snapshots/r2", s.root, "")), &out); err != nil {
		s.t.Fatal(err)
	}
	return out.Data.Snapshots
}

// awaitPruned waits until the schedule has deleted a snapshot of its own, which proves that retention has run.
func (s scheduled) awaitPruned() {
	s.t.Helper()
	first := s.awaitBackup().LastURL
	poll.Until(s.t, "the deletion of "+first, func() bool {
		return !slices.ContainsFunc(s.list(), func(one listedSnapshot) bool { return one.URL == first })
	})
}

func objectAt(bucket *s3test.Server, url string) []byte {
	return bucket.Object(strings.TrimPrefix(url, bucket.URL("")))
}

func reached(t *testing.T, fault *s3test.Injection) {
	t.Helper()
	select {
	case <-fault.Reached():
	case <-time.After(2 * time.Minute):
		t.Fatal("no request met the fault")
	}
}

func TestBucketScheduleConfiguration(t *testing.T) {
	t.Parallel()
	registry := metrics.New(metrics.Options{})
	s, bucket := aloneWithKV(t, func(c *node.Config) { c.Session.Metrics = registry }), s3test.New(t, s3test.Options{TLS: true})
	s.want(200, `"offsite":false`, "GET", autoPath+"summary", s.root, "")
	for text, more := range map[string][]any{
		"aws_s3_bucket is required": {"aws_s3_bucket", ""}, "give both": {"aws_secret_access_key", ""}, "secret access key": {"aws_secret_access_key", "wrong"},
		"certificate": {"aws_s3_ca_certificate", ""}, "region": {"aws_s3_region", "eu-west-1"}, "bucket": {"aws_s3_bucket", "missing"},
		"cannot be used together": {"aws_s3_enable_kms", true, "aws_s3_server_side_encryption", true}, "needs aws_s3_enable_kms": {"aws_s3_kms_key", "k"},
		"autoload_enabled": {"autoload_enabled", true}, "retain_recent must be at least 10m": {"on_change", "10s", "retain_recent", 0},
		"on_change must": {"on_change", "1ms"}, `azure-blob\" is not supported`: {"storage_type", "azure-blob"}, "needs storage_type=aws-s3": {"storage_type", "local"},
		"segments": {"path_prefix", "a/../b"}, "contains a private key": {"aws_s3_ca_certificate", bucket.CACert + "-----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY-----\n"},
	} {
		s.want(400, text, "POST", autoPath+"config/r2", s.root, bucketSchedule(bucket.Access, more...))
	}
	s.want(404, "", "LIST", autoPath+"config", s.root, "")

	s.configure(bucketSchedule(bucket.Access, "aws_session_token", "", "aws_s3_disable_tls", false, "aws_s3_force_path_style", false, "aws_s3_enable_kms", false,
		"aws_s3_server_side_encryption", false, "aws_s3_kms_key", "", "local_max_space", 0, "autoload_enabled", false))
	s.awaitBackup()
	s.configure(`{"on_change":"1s","retain_daily":30}`)
	s.configure(`{"on_change":0}`) // keeps the history
	config := s.want(200, "", "GET", autoPath+"config/r2", s.root, "")
	for _, want := range []string{`"credentials_source":"configuration"`, `"path_prefix":"/vault/"`, `"retain_daily":30`, `"retain_hourly":24`, `"interval":86400`} {
		if !strings.Contains(config, want) || strings.Contains(config, bucket.SecretAccessKey) || strings.Contains(config, bucket.AccessKeyID) {
			t.Errorf("want %s and no credentials: %s", want, config)
		}
	}
	s.want(200, `"healthy":true`, "GET", autoPath+"summary", s.root, "")
	s.want(204, "", "POST", autoPath+"resume/r2", s.root, "")
	s.want(404, "", "POST", autoPath+"resume/none", s.root, "")
	scraped := s.want(200, "", "GET", "sys/metrics", s.root, "")
	for _, name := range []string{"last_success_age_seconds", "interval_seconds", "behind_seconds", "consecutive_errors", "last.success.time", "snapshot.size"} {
		if !strings.Contains(scraped, "autosnapshots."+name+`"`) {
			t.Errorf("no metric %s: %s", name, scraped)
		}
	}
}

func TestBucketCredentialsFromEnvironment(t *testing.T) {
	bucket := s3test.New(t)
	for name, value := range bucket.Env() {
		t.Setenv(name, value)
	}
	s := aloneWithKV(t)
	s.configure(bucketSchedule(bucket.Access, "aws_access_key_id", "", "aws_secret_access_key", ""))
	s.want(200, `"credentials_source":"environment"`, "GET", autoPath+"config/r2", s.root, "")
	s.awaitBackup()
}

// With retain=1, one wrong step would delete the only good snapshot.
func TestFailedUploadsNeverCount(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]s3test.Fault{
		"cut":             {Action: s3test.Cut, Op: s3test.Put, Suffix: ".snap"},
		"refused":         {Action: s3test.Refuse, Op: s3test.Put, Suffix: ".snap"},
		"corrupted":       {Action: s3test.Corrupt, Op: s3test.Put, Suffix: ".snap"},
		"lost":            {Action: s3test.Lose, Op: s3test.Put, Suffix: ".snap"},
		"refused receipt": {Action: s3test.Refuse, Op: s3test.Put, Suffix: ".json"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, bucket := aloneWithKV(t), s3test.New(t)
			s.configure(bucketSchedule(bucket.Access))
			good := s.awaitBackup().LastURL
			injected := bucket.Inject(fault)
			s.configure(`{"interval":"1s"}`)
			st := s.await("two failures", func(st scheduleStatus) bool { return st.Errors >= 2 })
			if list := s.list(); st.LastURL != good || st.Behind == 0 || len(list) != 1 || list[0].URL != good {
				t.Fatalf("%+v %+v", st, list)
			}
			if _, err := snapshot.Check(bytes.NewReader(objectAt(bucket, good)), nil); err != nil {
				t.Fatal(err)
			}
			s.want(200, `"healthy":false,"problem":"The last snapshot of the schedule \"r2\" failed`, "GET", autoPath+"summary", s.root, "")
			injected.Release()
			s.await("a good snapshot", func(st scheduleStatus) bool { return st.LastURL != good && st.Errors == 0 && st.Behind == 0 })
			poll.Until(t, "one snapshot and its receipt", func() bool { return len(bucket.Keys()) == 2 && objectAt(bucket, good) == nil })
		})
	}
}

func TestLeaderChangeDuringUpload(t *testing.T) {
	t.Parallel()
	peers, keys, root := three(t)
	s, bucket := scheduled{peers[0], keys, root}, s3test.New(t)
	s.configure(bucketSchedule(bucket.Access))
	good := s.awaitBackup().LastURL
	blocked := bucket.Inject(s3test.Fault{Action: s3test.Block, Op: s3test.Put, Suffix: ".snap"})
	s.configure(`{"interval":"1s"}`)
	reached(t, blocked)
	interrupted := s.await("upload", func(st scheduleStatus) bool { return st.URL != "" }).URL
	old := active(peers)
	old.want(204, "", "POST", "sys/step-down", root, "")
	st := s.await("upload by the next leader", func(st scheduleStatus) bool { return st.URL != "" && st.URL != interrupted })
	if list := s.list(); st.LastURL != good || !strings.Contains(st.Error, "interrupted") || len(list) != 1 || list[0].URL != good {
		t.Fatalf("%+v %+v", st, list)
	}
	blocked.Release() // the old leader's object arrives after all
	s.await("snapshot", func(st scheduleStatus) bool { return st.LastURL != good })
	poll.Until(t, "the removal of the interrupted upload", func() bool { return objectAt(bucket, interrupted) == nil })
	for _, r := range bucket.Requests() {
		if r.Op == s3test.Put && bucket.URL(r.Key) == interrupted+".json" {
			t.Error("the interrupted upload got a receipt")
		}
	}
}

func TestSealAndDeleteCancelUpload(t *testing.T) {
	t.Parallel()
	s, bucket, other := aloneWithKV(t), s3test.New(t), s3test.New(t)
	cleanups := func() (n int) { // a canceled upload deletes its object
		for _, r := range bucket.Requests() {
			if r.Op == s3test.Delete && strings.HasSuffix(r.Key, ".snap") {
				n++
			}
		}
		return n
	}
	stalled := bucket.Inject(s3test.Fault{Action: s3test.Stall, Op: s3test.Put, Suffix: ".snap"})
	s.configure(bucketSchedule(bucket.Access))
	reached(t, stalled)
	s.want(204, "", "POST", autoPath+"config/other", s.root, bucketSchedule(other.Access))
	poll.Until(t, "a snapshot in the bucket that works", func() bool { return len(other.Keys()) == 2 })
	if spooled, _ := filepath.Glob(filepath.Join(s.config.Dir, ".snapshot-*")); len(spooled) > 0 {
		t.Errorf("a crash would leave %q", spooled)
	}
	s.want(204, "", "POST", "sys/seal", s.root, "")
	poll.Until(t, "the cancellation by the seal", func() bool { return cleanups() == 1 })
	s.unsealActive()
	s.await("second upload", func(st scheduleStatus) bool { return st.Errors == 1 && st.URL != "" })
	s.want(204, "", "DELETE", autoPath+"config/r2", s.root, "")
	poll.Until(t, "the cancellation by the deletion", func() bool { return cleanups() == 2 })
}

func TestNewClusterKeepsOldSnapshots(t *testing.T) {
	t.Parallel()
	old, empty, bucket := aloneWithKV(t), aloneWithKV(t), s3test.New(t)
	old.configure(bucketSchedule(bucket.Access))
	theirs := old.awaitBackup().LastURL
	old.stop()
	empty.want(200, "has snapshots of another cluster", "POST", autoPath+"config/r2", empty.root,
		bucketSchedule(bucket.Access, "interval", "1s", "allow_shared_prefix", true))
	empty.awaitPruned()
	if list := empty.list(); list[len(list)-1].URL != theirs || list[len(list)-1].Own {
		t.Fatalf("%+v", list)
	}
}

func TestRunningScheduleDoesNotMoveToAnotherClustersPrefix(t *testing.T) {
	t.Parallel()
	const path = autoPath + "config/r2"
	bucket, dir := s3test.New(t), t.TempDir()
	first, second := aloneWithKV(t), aloneWithKV(t)

	for _, test := range []struct {
		body         string
		updateStatus int
	}{
		{bucketSchedule(bucket.Access, "path_prefix", dir), 200},
		{fmt.Sprintf(`{"storage_type":"local","interval":"24h","path_prefix":%q}`, dir), 204},
	} {
		first.configure(test.body)
		first.awaitBackup()
		first.want(204, "", "POST", autoPath+"config/same-cluster", first.root, test.body)

		second.configure(strings.Replace(test.body, dir, dir+"/own", 1))
		second.want(400, "allow_shared_prefix", "POST", path, second.root, test.body)
		second.want(200, dir+"/own", "POST", autoPath+"run/r2", second.root, "")
		second.want(200, "another cluster", "POST", path, second.root, fmt.Sprintf(`{"path_prefix":%q,"allow_shared_prefix":true}`, dir))
		second.want(test.updateStatus, "", "POST", path, second.root, fmt.Sprintf(`{"path_prefix":%q,"file_prefix":"new","retain":3}`, dir+"/"))
		second.want(204, "", "DELETE", path, second.root, "")
	}
}

func TestRestoredCopyFallsBehind(t *testing.T) {
	t.Parallel()
	original, bucket := aloneWithKV(t), s3test.New(t)
	original.configure(bucketSchedule(bucket.Access, "on_change", "1s"))
	original.awaitBackup()
	original.write("kept")
	source := original.awaitBackup().LastURL

	// The restored status names an earlier snapshot, which the copy must not claim.
	unreachable := bucket.Inject(s3test.Fault{Action: s3test.Block, Op: s3test.List})
	drill := scheduled{cluster(t, 1, quickElection)[0], original.keys, original.root}
	drill.restore(200, "", "snapshot", "", objectAt(bucket, source))
	drill.give(drill.keys, "", 200, "now serves")
	if st := drill.await("status", func(scheduleStatus) bool { return true }); st.LastURL != "" || st.URL != "" || st.Behind == 0 {
		t.Fatalf("restored: %+v", st)
	}
	unreachable.Release()
	drill.awaitBackup()
	if list := drill.list(); !list[0].Own || list[len(list)-1].Own || list[0].Writer == list[len(list)-1].Writer {
		t.Fatalf("%+v", list)
	}

	original.write("the original goes on")
	newest := original.awaitBackup().LastURL
	if warning := drill.want(200, "is behind", "POST", autoPath+"run/r2", drill.root, ""); strings.Contains(warning, "resume") {
		t.Errorf("a cluster that is behind must not be told to resume: %s", warning)
	}
	wantSelected(t, bucket, newest)
	drill.want(200, `"healthy":false`, "GET", autoPath+"summary", drill.root, "")
	original.want(200, `"healthy":true`, "GET", autoPath+"summary", original.root, "")

	drill.write("drill")
	drill.want(200, "snapshot-auto/resume/r2", "POST", autoPath+"run/r2", drill.root, "")
	drill.configure(`{"retain":2}`) // as Terraform or a GitOps tool would
	drill.want(200, "snapshot-auto/resume/r2", "GET", autoPath+"status/r2", drill.root, "")
	wantSelected(t, bucket, "")

	original.stop()
	drill.want(204, "", "POST", autoPath+"resume/r2", drill.root, "")
	wantSelected(t, bucket, drill.awaitBackup().LastURL)
}

func TestEveryRestoreChangesWriter(t *testing.T) {
	t.Parallel()
	s, bucket := aloneWithKV(t), s3test.New(t)
	s.configure(bucketSchedule(bucket.Access))
	first := s.awaitBackup().LastURL
	writers := map[string]bool{s.list()[0].Writer: true}
	wantNewWriter := func(after string) {
		t.Helper()
		s.awaitBackup()
		list := s.list()
		if writers[list[0].Writer] || len(list) != len(writers)+1 {
			t.Fatalf("after %s: writers %v, snapshots %+v", after, slices.Collect(maps.Keys(writers)), list)
		}
		writers[list[0].Writer] = true
	}
	for range 2 {
		s.restore(204, "", "snapshot", s.root, objectAt(bucket, first))
		wantNewWriter("a restore")
	}

	restart := func(while func() error) {
		t.Helper()
		s.stop()
		if err := while(); err != nil {
			t.Fatal(err)
		}
		s.start()
		s.unsealActive()
	}
	volume := filepath.Join(t.TempDir(), "volume")
	s.configure(`{"on_change":"1s"}`)
	s.awaitBackup()
	restart(func() error { return os.CopyFS(volume, os.DirFS(s.config.Dir)) })
	s.awaitBackup()
	if list := s.list(); !writers[list[0].Writer] {
		t.Fatalf("a restart changed the writer: %+v", list)
	}
	restart(func() error { s.config.Dir = volume; return nil })
	s.awaitBackup()
	if list := s.list(); writers[list[0].Writer] || list[1].Own {
		t.Fatalf("after a restore of the volume: %+v", list)
	}
}

// A schedule that is moved or created again has no status. It must still notice that the volume is older than the bucket.
func TestRestoredVolumeKeepsLaterSnapshotsOfRecreatedSchedule(t *testing.T) {
	t.Parallel()
	s, bucket := aloneWithKV(t), s3test.New(t)
	recreate := func() listedSnapshot {
		t.Helper()
		s.want(204, "", "DELETE", autoPath+"config/r2", s.root, "")
		s.configure(bucketSchedule(bucket.Access))
		s.awaitBackup()
		return s.list()[0]
	}
	first, volume := recreate(), filepath.Join(t.TempDir(), "volume")
	s.stop()
	if err := os.CopyFS(volume, os.DirFS(s.config.Dir)); err != nil {
		t.Fatal(err)
	}
	s.start()
	s.unsealActive()
	s.write("only in the bucket")
	later := recreate()
	if later.Writer != first.Writer {
		t.Fatalf("creating the schedule again changed the writer: %+v, then %+v", first, later)
	}
	s.stop()
	s.config.Dir = volume
	s.start()
	s.unsealActive()
	if got := recreate(); got.Writer == later.Writer || objectAt(bucket, later.URL) == nil {
		t.Fatalf("the restored volume took over %s: %+v", later.URL, s.list())
	}
}

func TestChangesThatMatter(t *testing.T) {
	t.Parallel()
	s := aloneWithKV(t, func(c *node.Config) { c.Session.Types["approle"] = mount.Type{Auth: true, Factory: approle.Factory} })
	post := func(path, token, body string) (out struct {
		Data map[string]any
		Auth struct {
			Token string `json:"client_token"`
		}
	}) {
		t.Helper()
		code, text := s.call("POST", path, token, body)
		if code >= 300 || text != "" && json.Unmarshal([]byte(text), &out) != nil {
			t.Fatalf("%s: %d %s", path, code, text)
		}
		return out
	}
	post("sys/auth/approle", s.root, `{"type":"approle"}`)
	post("auth/approle/role/app", s.root, `{"role_id":"app","secret_id_num_uses":2,"token_num_uses":9}`)
	post("sys/quotas/lease-count/all", s.root, `{"max_leases":100}`)
	login := fmt.Sprintf(`{"role_id":"app","secret_id":%q}`, post("auth/approle/role/app/secret-id", s.root, "").Data["secret_id"])
	s.configure(fmt.Sprintf(`{"storage_type":"local","path_prefix":%q,"interval":"24h","on_change":"1s"}`, t.TempDir()))
	last := s.awaitBackup().LastURL
	for range 2 { // the first creates an entity, and the second uses up the secret ID
		token := post("auth/approle/login", "", login).Auth.Token
		post("auth/token/renew-self", token, "")
		post("auth/token/revoke-self", token, "")
	}
	post("auth/token/create", s.root, `{"ttl":"1h"}`)
	s.send("GET", "sys/mounts", s.root, nil, "X-Vault-Wrap-TTL", "1h")
	if st := s.awaitBackup(); st.LastURL != last {
		t.Fatal("logins, renewals or reads caused a snapshot")
	}
	for _, change := range [][2]string{
		{"secret/data/k", `{"data":{"v":"1"}}`}, {"sys/policies/acl/p", `{"policy":"path \"x\" {capabilities=[\"read\"]}"}`}, {"auth/approle/role/other", "{}"},
		{"auth/token/roles/r", "{}"}, {"sys/namespaces/team", "{}"}, {"identity/entity", `{"name":"e"}`}, {"sys/rotate", ""}, {"rekey"},
	} {
		if change[0] == "rekey" {
			var started struct{ Nonce string }
			_ = json.Unmarshal([]byte(s.want(200, "nonce", "PUT", "sys/rekey/init", s.root, `{"secret_shares":1,"secret_threshold":1}`)), &started)
			for _, key := range s.keys[:3] {
				post("sys/rekey/update", s.root, fmt.Sprintf(`{"key":%q,"nonce":%q}`, key, started.Nonce))
			}
		} else {
			post(change[0], s.root, change[1])
		}
		before := last
		if last = s.awaitBackup().LastURL; last == before {
			t.Errorf("%s caused no snapshot", change[0])
		}
	}
}
