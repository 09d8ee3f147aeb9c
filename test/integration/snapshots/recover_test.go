//go:build integration

package snapshots_test

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// load loads a snapshot, and returns the flag that names it.
func load(s shell, arguments string) string {
	s.t.Helper()
	return "-snapshot-id=" + s.ok(snapshot+"load -field=snapshot_id "+arguments).stdout + " "
}

func unload(s shell, flag string) {
	s.t.Helper()
	s.ok(snapshot+"unload "+strings.TrimPrefix(flag, "-snapshot-id="), `^Success! Unloaded`)
}

// follow subscribes to the events of KV engines, and returns a function that waits for the next one.
func follow(s shell) func() string {
	header := http.Header{"X-Vault-Token": {s.cluster.Keys.Root}}
	conn, _, err := websocket.Dial(s.t.Context(), s.cluster.Nodes[0].Addr+"/v1/sys/events/subscribe/kv*?json=true", &websocket.DialOptions{HTTPHeader: header})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { conn.CloseNow() })
	return func() string {
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
		defer cancel()
		_, event, err := conn.Read(ctx)
		if err != nil {
			s.t.Fatal(err)
		}
		return string(event)
	}
}

func TestRecoverCommand(t *testing.T) {
	t.Parallel()
	logs := shell{t: t, dir: t.TempDir()}
	s := newServer(t, fmt.Sprintf(`audit "file" "main" { file_path = %q }`, filepath.Join(logs.dir, "audit.log")))
	if err := s.cluster.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	s = s.with("VAULT_TOKEN=" + s.cluster.Keys.Root)
	s.ok("secrets enable -path=secret kv-v2")
	s.ok("secrets enable kv")
	for _, path := range []string{"secret/app", "secret/team/gone", "secret/team/sub/gone", "secret/team/changed", "secret/team/same", "secret/team/deleted", "kv/a"} {
		s.ok("kv put " + path + " v=the-value-in-the-snapshot")
	}
	s.ok("kv delete secret/team/deleted")
	s.ok(snapshot + "save saved.snap")
	s.ok("kv destroy -versions=1 secret/app")
	s.ok("kv metadata delete secret/team/gone")
	s.ok("kv metadata delete secret/team/sub/gone")
	s.ok("kv put secret/team/changed v=new")
	s.ok("kv delete kv/a")

	id := load(s, "saved.snap")
	s.exits(2, snapshot+"load saved.snap", "only one snapshot")
	s.ok("kv get "+id+"secret/app", "the-value-in")
	s.ok("kv metadata get "+id+"secret/app", `^destroyed +false`)
	s.ok("kv list "+id+"secret/team", `^gone\nsame\nsub/$`)
	s.ok("read "+id+"kv/a", "the-value-in")
	s.ok("list "+id+"kv", `^a$`)

	next := follow(s)
	s.ok("recover -dry-run "+id+"secret/team/gone", `\ADry run: secret/data/team/gone would be created\n\z`)
	s.ok("recover "+id+"secret/app", `\ASuccess! Data recovered to: secret/data/app \(version 2\)\n\z`)
	s.ok("recover "+id+"secret/data/app", `Nothing to do`)
	s.ok("recover "+id+"-from=kv/a kv/b", `\ASuccess! Data recovered to: kv/b\n\z`)
	for _, pattern := range []string{`"secret/data/app".*kv-v2/data-write`, `"kv/b".*kv-v1/write`} {
		if event := next(); !regexp.MustCompile(pattern).MatchString(event) {
			t.Errorf("the event %s does not match %s", event, pattern)
		}
	}
	s.exits(1, "recover secret/app", "-snapshot-id is missing")
	s.exits(1, "recover "+id+"secret/team/", "add -recursive")
	s.exits(2, "recover "+id+"nowhere/a", "enable a new mount of the same type")

	// The policy that the command prints is all that it needs.
	s.write("recover.hcl", s.ok("recover -output-policy -recursive "+id+"secret/team").stdout)
	s.ok("policy write recover recover.hcl")
	user := s.with("VAULT_TOKEN=" + s.ok("token create -field=token -policy=recover").stdout)
	const report = `\Askipped  secret/data/team/changed\ndeleted  secret/data/team/deleted\ncreated  secret/data/team/gone\nskipped  secret/data/team/same\ncreated  secret/data/team/sub/gone\n`
	user.ok("recover -recursive -dry-run "+id+"secret/team", report+`Dry run, nothing was written: 2 created, 0 updated, 0 unchanged, 2 skipped`) // it cannot read them
	user.ok("recover -recursive "+id+"secret/team/", report+`2 created`)
	s.ok("kv get -field=v secret/team/changed", `\Anew\z`)
	s.ok("kv metadata put -cas-required secret/team/changed")
	user.exits(2, "recover -recursive -overwrite "+id+"secret/team", `^failed   secret/data/team/changed  check-and-set parameter required`, `1 of 5 paths`)
	user.ok("recover -cas=2 "+id+"-mount=secret team/changed", `\(version 3\)`)
	s.ok("recover -recursive -format=json "+id+"-from=secret/team/sub secret/copy", `"path": "secret/data/copy/gone",\s+"outcome": "created"`)

	log := logs.read("audit.log")
	if strings.Contains(log, "the-value-in") || !regexp.MustCompile(`"operation":"recover".*"path":"kv/b".*"snapshot_id":"[-\w]{36}","recover_source_path":"kv/a"`).MatchString(log) {
		t.Errorf("the audit log: %s", log)
	}
	unload(s, id)
	s.exits(2, "kv get "+id+"secret/app", "Load the snapshot again")
}

func TestLoadFromABucketOrASchedule(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t)
	s := newReadyServer(t).with(bucket.Environ()...)
	s.ok("secrets enable kv")
	upload(t, bucket, "old", "10:00:00", saveWith(s, "first"))
	upload(t, bucket, "old", "12:00:00", saveWith(s, "second"))
	id := load(s, "-at=2020-03-01T11:00 "+bucket.URL("vault"))
	s.ok("kv get -field=v "+id+"kv/a", `\Afirst\z`)
	unload(s, id)

	for name, settings := range map[string]string{
		"local": "storage_type=local path_prefix=" + t.TempDir(),
		"s3": fmt.Sprintf("storage_type=aws-s3 path_prefix=auto aws_s3_bucket=%s aws_s3_endpoint=%s aws_s3_region=%s aws_s3_force_path_style=true aws_access_key_id=%s aws_secret_access_key=%s",
			bucket.Bucket, bucket.Endpoint, bucket.Region, bucket.AccessKeyID, bucket.SecretAccessKey),
	} {
		s.ok("write sys/storage/raft/snapshot-auto/config/" + name + " interval=1s retain=1000 " + settings)
		poll.Until(t, "the first snapshot of "+name, func() bool {
			return s.ok("read -field=last_snapshot_url sys/storage/raft/snapshot-auto/status/"+name).stdout != ""
		})
		s.exits(2, snapshot+"load -auto-snapshot-config="+name+" -url=file://"+filepath.Join(s.dir, "saved.snap"), "this schedule's storage")
		id = load(s, "-auto-snapshot-config="+name)
		s.ok("kv get -field=v "+id+"kv/a", `\Asecond\z`)
		unload(s, id)
	}
	s.exits(2, snapshot+"load -auto-snapshot-config=none -url=s3://a/b.snap", `no schedule "none"`)
}

func TestLoadedSnapshotInACluster(t *testing.T) {
	t.Parallel()
	c := cluster.NewReady(t, 2)
	root := shell{t: t, cluster: c, dir: t.TempDir()}.with("VAULT_TOKEN=" + c.Keys.Root)
	standby := root.with("VAULT_ADDR=" + c.Nodes[1].Addr)
	root.ok("secrets enable kv")
	saveWith(root, "old")
	root.ok("kv put kv/a v=new")

	// The snapshot is older than the root key.
	nonce := regexp.MustCompile(`Nonce +(\S+)`).FindStringSubmatch(root.ok("operator rekey -init -key-shares=1 -key-threshold=1").stdout)[1]
	for _, share := range c.Keys.Shares[:3] {
		root.ok("operator rekey -nonce=" + nonce + " " + share)
	}
	id := load(standby, "saved.snap")
	standby.ok("list sys/storage/raft/snapshot-load", strings.Fields(id)[0][len("-snapshot-id="):])
	standby.ok("kv get -field=v "+id+"kv/a", `\Aold\z`)
	standby.ok("kv get -field=v kv/a", `\Anew\z`)
	standby.ok("recover " + id + "kv/a")
	standby.ok("kv get -field=v kv/a", `\Aold\z`)

	root.ok("operator step-down")
	poll.Until(t, "the standby to become active", func() bool { return strings.Contains(standby.run("status").stdout, " active\n") })
	root.exits(2, "kv get "+id+"kv/a", "change of the active node. Load the snapshot again")
	root.ok("kv get -field=v "+load(root, "saved.snap")+"kv/a", `\Aold\z`)
}
