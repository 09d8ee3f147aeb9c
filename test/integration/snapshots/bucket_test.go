//go:build integration

package snapshots_test

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// upload stores content with a receipt below the prefix "vault", as the cluster with that ID does at a time of 2020-03-01 (UTC).
func upload(t *testing.T, bucket *s3test.Server, clusterID, clock, content string) offsite.Snapshot {
	t.Helper()
	catalog, err := offsite.Open(bucket.Config("vault"))
	if err != nil {
		t.Fatal(err)
	}
	defer catalog.Close()
	created, err := time.Parse(time.DateTime, "2020-03-01 "+clock)
	if err != nil {
		t.Fatal(err)
	}
	stored, err := catalog.Upload(t.Context(), offsite.Upload{File: strings.NewReader(content), Size: int64(len(content)), FilePrefix: "vault",
		Created: created, Index: uint64(created.Unix()), Writer: offsite.Writer{ClusterID: clusterID, ID: "of-" + clusterID}})
	if err != nil {
		t.Fatal(err)
	}
	return stored
}

// saveWith writes a value and returns a snapshot that has it.
func saveWith(s shell, value string) string {
	s.ok("kv put kv/a v=" + value)
	s.ok(snapshot + "save saved.snap")
	return s.read("saved.snap")
}

func hasValue(s shell, value string) {
	s.t.Helper()
	s.awaitActive()
	s.ok("kv get -field=v kv/a", `\A`+value+`\z`)
}

type listing struct {
	Snapshots []struct {
		URL  string
		Size int
	}
	Unverified        []struct{ URL string }
	Selected, Problem string
}

func list(s shell, arguments string) (l listing) {
	s.t.Helper()
	if err := json.Unmarshal([]byte(s.run(snapshot+"list -format=json "+arguments).stdout), &l); err != nil {
		s.t.Fatal(err)
	}
	return l
}

func TestSnapshotsBehindDeleteMarkers(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t, s3test.Options{Versioned: true})
	s, url := newReadyServer(t).with(bucket.Environ()...), bucket.URL("vault")
	s.ok("secrets enable kv")
	first := upload(t, bucket, "old", "10:00:00", saveWith(s, "first"))
	upload(t, bucket, "old", "12:00:00", saveWith(s, "second"))
	for _, key := range bucket.Keys() {
		bucket.DeleteObject(key)
	}
	s.ok(snapshot+"list "+url, `^\* +2020-03-01T12:00:00.*\(behind a delete marker\)$`)
	s.ok(snapshot+"verify -key-file=keys.txt "+url, `behind a delete marker`)
	s.ok(snapshot + "restore " + first.URL)
	hasValue(s, "first")
	s.ok(snapshot + "restore " + url)
	hasValue(s, "second")
}

func TestChoosingASnapshotInADirectory(t *testing.T) {
	t.Parallel()
	s, dir := newReadyServer(t), t.TempDir()
	s.ok("secrets enable kv")
	s.ok("kv put kv/a v=first")
	s.ok("write sys/storage/raft/snapshot-auto/config/daily storage_type=local interval=24h path_prefix=" + dir)
	var url string
	poll.Until(t, "the first snapshot", func() bool {
		url = s.ok("read -field=last_snapshot_url sys/storage/raft/snapshot-auto/status/daily").stdout
		return url != ""
	})
	s.ok(snapshot+"list file://"+dir, `A restore would use `+regexp.QuoteMeta(url))
	s.exits(1, snapshot+"list file://"+dir+"/typo", `no such file or directory`)
	for _, source := range []string{"file://" + dir, url} {
		s.ok("kv put kv/a v=second")
		s.ok(snapshot + "restore " + source)
		hasValue(s, "first")
	}
}

func TestChoosingASnapshot(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t, s3test.Options{TLS: true})
	s, url := newReadyServer(t).with(bucket.Environ()...), bucket.URL("vault")
	s.exits(2, snapshot+"list "+url, `has no snapshots; check the bucket and the prefix`)
	s.ok("secrets enable kv")
	first := upload(t, bucket, "old", "10:00:00.250", saveWith(s, "first"))
	second := upload(t, bucket, "old", "12:00:00", saveWith(s, "second"))
	unchecked := upload(t, bucket, "old", "13:00:00", saveWith(s, "unchecked"))
	bucket.DeleteObject(unchecked.Key + ".json")

	s.ok(snapshot+"list "+url, `^\* +2020-03-01T12:00:00.000Z +\d+d\d+h +[\d.]+ KB +old +vault-2020\S+\.snap\n +2020-03-01T10:00:00.250Z `, `^The list leaves out 1 upload `)
	if l := list(s, "-at=2020-03-01T10:00:00.250Z "+url); l.Selected != first.URL || len(l.Snapshots) != 2 || l.Snapshots[0].Size != int(second.Size) || l.Unverified[0].URL != unchecked.URL {
		t.Errorf("%+v", l)
	}
	s.ok(snapshot+"restore "+url, `\AUsing `+regexp.QuoteMeta(second.URL), `^Downloading: .*\(100%\)$`, `^Uploading: .*\(100%\)`, `^Success! Restored s3://`, `log in again`,
		`may be newer.*`+regexp.QuoteMeta(unchecked.URL))
	hasValue(s, "second")
	s.ok(snapshot+"restore -at=2020-03-01T11:00 "+url, `at or before 2020-03-01T11:00:00.000Z \(2020-03-01 11:00:00 UTC, assuming this machine's time zone\)`)
	hasValue(s, "first")
	s.ok(snapshot+"restore "+unchecked.URL, `^The command found no record that a server verified this upload`)
	hasValue(s, "unchecked")
	s.ok(snapshot+"inspect -at=1h "+url, `^Using `+regexp.QuoteMeta(second.URL), `^Cluster Name +vault-cluster-`)

	upload(t, bucket, "new", "14:00:00", "the snapshot of an empty new cluster")
	s.ok(snapshot+"list "+url, `A restore would be refused: .*several clusters`)
	s.exits(2, snapshot+"restore "+url, `several clusters`, `-cluster-id`)
	if l := list(s, "-cluster-id=old "+url); l.Selected != second.URL || len(l.Snapshots) != 2 {
		t.Errorf("%+v", l)
	}
	s.ok(snapshot+"verify -cluster-id=old -key-file=keys.txt "+url, `^Snapshot +`+regexp.QuoteMeta(second.URL), `^kv/ +kv-v1 +1 secret$`)

	s.exits(2, snapshot+"restore -at=2019-01-01 "+url, `matches the requested time or cluster ID`)
	s.exits(1, snapshot+"restore -at=2999-01-01 "+url, `-at is in the future`)
	s.exits(1, snapshot+"restore -at=0001-01-01T00:00:00Z -cluster-id=old "+url, `no snapshot is that old`)
	s.exits(1, snapshot+"restore -at= "+url, `Invalid -at`)
	s.exits(1, snapshot+"restore -cluster-id= "+url, `-cluster-id is empty`)
	s.exits(1, snapshot+"restore -at=1h "+first.URL, `is a single snapshot`)
	s.exits(2, snapshot+"list "+bucket.URL(""), `use a prefix that does: "s3://backups/vault/"`)
	s.with("AWS_SECRET_ACCESS_KEY=wrong").exits(2, snapshot+"list "+url, `secret access key`)
	hasValue(s, "unchecked")
}

func TestBadDownloadIsNeverSent(t *testing.T) {
	t.Parallel()
	bucket, scratch := s3test.New(t), t.TempDir()
	s, restore := newReadyServer(t).with(bucket.Environ()...).with("TMPDIR="+scratch), snapshot+"restore "+bucket.URL("vault")
	s.ok("secrets enable kv")
	first := upload(t, bucket, "old", "10:00:00", saveWith(s, "first"))
	content := saveWith(s, "second")
	upload(t, bucket, "old", "12:00:00", content)
	bucket.SetObject("by-hand/cut.snap", []byte(content[:len(content)-1]))
	s.ok("kv put kv/a v=live")
	fails := func(s shell, code int, line string, patterns ...string) {
		t.Helper()
		if got := s.exits(code, line, patterns...); strings.Contains(got.stderr, "Uploading") {
			t.Errorf("%s: it was sent", line)
		}
	}

	fault := bucket.Inject(s3test.Fault{Action: s3test.Corrupt, Op: s3test.Get, Suffix: ".snap"})
	fails(s, 2, restore, `SHA-256 differs`, regexp.QuoteMeta(first.URL))
	fault.Release()
	fault = bucket.Inject(s3test.Fault{Action: s3test.Cut, Op: s3test.Get, Suffix: ".snap"})
	fails(s, 2, restore, `^Error downloading the snapshot`)
	fault.Release()
	fails(s, 2, snapshot+"restore "+bucket.URL("by-hand/cut.snap"), `truncated`)
	fails(s.with("TMPDIR="+scratch+"/missing"), 1, restore, `set TMPDIR to a writable directory`)

	fault = bucket.Inject(s3test.Fault{Action: s3test.Stall, Op: s3test.Get, Suffix: ".snap"})
	cmd := s.command(restore)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	<-fault.Reached()
	_ = cmd.Process.Signal(os.Interrupt)
	if err := cmd.Wait(); err == nil || !strings.Contains(stderr.String(), "interrupted. Nothing was changed") {
		t.Errorf("after Ctrl-C: %v\n%s", err, &stderr)
	}
	if left, err := os.ReadDir(scratch); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	hasValue(s, "live")
}

// The whole story on a real S3 server: only the bucket and the unseal keys survive.
func TestLoseTheServer(t *testing.T) {
	t.Parallel()
	bucket := s3test.SeaweedFS(t)
	old, url := newReadyServer(t).with(bucket.Environ()...), bucket.URL("vault")
	old.ok("secrets enable kv")
	old.ok("write sys/storage/raft/snapshot-auto/config/offsite storage_type=aws-s3 interval=24h retain=10 on_change=1s path_prefix=vault aws_s3_force_path_style=true" +
		" aws_s3_bucket=" + bucket.Bucket + " aws_s3_endpoint=" + bucket.Endpoint + " aws_s3_region=" + bucket.Region +
		" aws_access_key_id=" + bucket.AccessKeyID + " aws_secret_access_key=" + bucket.SecretAccessKey)
	old.ok("kv put kv/a v=last")
	poll.Until(t, "the write to reach the bucket", func() bool {
		return strings.Contains(old.run(snapshot+"verify -key-file=keys.txt "+url).stdout, "1 secret")
	})
	old.cluster.Nodes[0].Kill()

	s, keys := newServer(t, "").with(bucket.Environ()...), old.cluster.Keys
	s.ok(snapshot+"list "+url, `^\* A restore would use s3://`)
	s.piping(keys.Shares...).ok(snapshot+"verify "+url, `^kv/ +kv-v1 +1 secret$`, `^Success!`)
	got := s.ok(snapshot+"restore "+url, `^Success! Restored`, `^with 3 of the 5 unseal keys`)
	if !strings.HasSuffix(got.stderr, "vault operator unseal\n") {
		t.Error("the output does not end with the next step")
	}
	for _, key := range slices.Backward(keys.Shares[2:]) {
		s.ok("operator unseal " + key)
	}
	s = s.with("VAULT_TOKEN=" + keys.Root)
	hasValue(s, "last")
	s.ok(snapshot + "save restored.snap") // it also has the records that a restore adds
	s.piping(keys.Shares...).ok(snapshot+"verify restored.snap", `^Success!`)
	s.exits(1, snapshot+"save "+url, `vault path-help sys/storage/raft/snapshot-auto/config/NAME`)
	s.ok("path-help sys/storage/raft/snapshot-auto/config/NAME", `aws_s3_bucket`)
}

// The server refuses these uploads long before their end. The user must get its reason, and not a reset connection.
func TestReasonForARefusedUpload(t *testing.T) {
	t.Parallel()
	s := newServer(t, "")
	s.write("large.snap", strings.Repeat("not a snapshot. ", 2<<20))
	for range 3 {
		s.exits(2, snapshot+"restore large.snap", `the file is damaged or is not a snapshot`)
	}
	s.ok("operator init")
	for range 3 {
		s.exits(2, snapshot+"restore -force large.snap", `Vault is sealed`, `unseal the server first`)
	}
}

func TestRestoreUnderAutoSeal(t *testing.T) {
	t.Parallel()
	old, s := initAutoSealed(t, staticSeal("a")), newServer(t, staticSeal("a"))
	s.piping(old.read("auto.snap")).ok(snapshot+"restore /dev/stdin", `^with 3 of the 5 recovery keys`)
	for _, key := range regexp.MustCompile(`Recovery Key [123]: (\S+)`).FindAllStringSubmatch(old.read("init.txt"), -1) {
		s.ok("operator unseal " + key[1])
	}
	s.awaitActive()
	s.with(old.env...).ok("token lookup")
}
