//go:build integration

package snapshots_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const schedules = "sys/storage/raft/snapshot-auto/config/"

func bucketSettings(bucket *s3test.Server) string {
	return fmt.Sprintf("storage_type=aws-s3 aws_s3_bucket=%s aws_s3_endpoint=%s aws_s3_region=%s aws_s3_force_path_style=true aws_access_key_id=%s aws_secret_access_key=%s",
		bucket.Bucket, bucket.Endpoint, bucket.Region, bucket.AccessKeyID, bucket.SecretAccessKey)
}

func TestBackupCommand(t *testing.T) {
	t.Parallel()
	s, bucket := newReadyServer(t), s3test.New(t)
	s.exits(2, snapshot+"backup", "no snapshot schedule")
	s.ok("write " + schedules + "bucket interval=24h " + bucketSettings(bucket))
	s.ok("write " + schedules + "disk interval=24h storage_type=local path_prefix=" + t.TempDir())
	s.exits(2, snapshot+"backup none", `no snapshot schedule "none"`)
	s.write("backup.hcl", s.ok(snapshot+"backup -output-policy").stdout)
	s.ok("policy write backup backup.hcl")
	s.with("VAULT_TOKEN="+s.ok("token create -field=token -policy=backup").stdout).ok(snapshot+"backup", `bucket .* s3://\S+\.snap$`, `disk .* file://\S+\.snap$`)

	refused := bucket.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put})
	s.exits(2, snapshot+"backup -format=json", `"name": "bucket",\s+"error"`, `"name": "disk",\s+"url"`)
	s.ok(snapshot + "backup disk")

	// The server catches up when it is terminated.
	refused.Release()
	before := strings.Join(bucket.Keys(), " ")
	s.ok("secrets enable kv")
	if err := s.cluster.Nodes[0].Terminate(); err != nil || strings.Join(bucket.Keys(), " ") == before {
		t.Errorf("no snapshot at shutdown: %v", err)
	}
}

func TestRecoverSearchesTheSchedules(t *testing.T) {
	t.Parallel()
	for name, settings := range map[string]string{"directory": "storage_type=local path_prefix=" + t.TempDir(), "bucket": bucketSettings(s3test.New(t))} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newReadyServer(t)
			backup := func() string { return regexp.MustCompile(`\S+\.snap`).FindString(s.ok(snapshot + "backup").stdout) }
			s.ok("write " + schedules + "main interval=24h retain=100 " + settings)
			backup() // has neither the mount nor the namespace
			s.ok("secrets enable -path=secret kv-v2")
			s.ok("namespace create team")
			s.ok("secrets enable -namespace=team kv")
			s.ok("kv put secret/app key=value-too-old")
			s.ok("kv put -namespace=team kv/gone key=value-right")
			backup()
			s.ok("kv delete -namespace=team kv/gone")
			s.ok("kv put secret/app key=value-right lost=value-right same=value-same")
			s.ok("kv put secret/dir/a key=value-right")
			s.ok("kv put secret/stable key=value-same")
			right := backup()
			s.ok("kv put secret/app key=value-wrong extra=value-wrong same=value-same")
			s.ok("kv metadata delete secret/dir/a")
			backup()

			plan := s.ok("recover -dry-run secret/app", "^Snapshot: "+regexp.QuoteMeta(right), `^Taken: +\S`, `^Changes: +replaces key, adds lost, removes extra$`, "would be updated")
			if strings.Contains(plan.stdout+plan.stderr, "value-") {
				t.Error("the output has a value")
			}
			s.ok("kv get -field=key secret/app", `\Avalue-wrong\z`)
			policy := s.ok("recover -output-policy secret/app").stdout
			s.write("recover.hcl", strings.Replace(policy, `"read", "recover"`, `"recover"`, 1))
			s.ok("policy write recover recover.hcl")
			s.with("VAULT_TOKEN="+s.ok("token create -field=token -policy=recover").stdout).exits(2, "recover secret/app", "cannot read secret/data/app")
			s.write("recover.hcl", policy)
			s.ok("policy write recover recover.hcl")
			s.with("VAULT_TOKEN="+s.ok("token create -field=token -policy=recover").stdout).ok("recover secret/app", `^Success!`)
			s.ok("kv get -field=key secret/app", `\Avalue-right\z`)
			s.ok("recover -namespace=team -auto-snapshot-config=main kv/gone", "adds key")
			s.ok("kv get -namespace=team -field=key kv/gone", `\Avalue-right\z`)
			s.ok("recover -recursive secret/dir", `^created  secret/data/dir/a`)
			s.exits(2, "recover secret/stable", "Nothing was recovered: searched")
			s.exits(2, "recover -recursive secret/typo", "Nothing was recovered: searched")
			s.exits(1, "recover -snapshot-id= secret/app", "-snapshot-id is missing")

			// Nothing was left loaded, and the search does not unload somebody else's snapshot.
			id := load(s, "-auto-snapshot-config=main")
			s.exits(2, "recover secret/app", "only one snapshot")
			s.ok("kv get " + id + "secret/app")
		})
	}
}

// The cluster cannot tell its own history from the snapshots of a test copy, so the user must confirm.
func TestRecoverDoesNotChooseAnotherWritersSnapshot(t *testing.T) {
	t.Parallel()
	s := newReadyServer(t)
	s.ok("secrets enable kv")
	s.ok("write " + schedules + "main interval=24h retain=100 " + bucketSettings(s3test.New(t)))
	s.ok(snapshot + "save before.snap")
	s.ok("kv put kv/a v=rolled-back")
	s.ok(snapshot + "backup")
	s.ok(snapshot + "restore before.snap")
	s.awaitActive()
	advice := regexp.MustCompile(`snapshot load (.*)`).FindStringSubmatch(s.exits(2, "recover kv/a", "before a restore").stderr)

	s.ok("kv put kv/b v=own")
	s.ok(snapshot + "backup")
	s.ok("kv delete kv/b")
	s.exits(2, "recover -recursive kv", `^created +kv/b`, `^failed +kv/a .*cannot confirm`)
	s.exits(2, "kv get kv/a")

	s.ok("recover " + load(s, advice[1]) + "kv/a")
	s.ok("kv get -field=v kv/a", `\Arolled-back\z`)
}

// newScheduledServer has a KV version 2 mount, and a schedule that writes to a directory.
func newScheduledServer(t *testing.T) shell {
	s := newReadyServer(t)
	s.ok("secrets enable -path=secret kv-v2")
	s.ok("write " + schedules + "main interval=24h retain=100 storage_type=local path_prefix=" + t.TempDir())
	s.ok(snapshot + "backup")
	return s
}

func TestRecoverTakesEachPathFromItsNewestSnapshot(t *testing.T) {
	t.Parallel()
	s := newScheduledServer(t)
	for _, value := range []string{"old", "right"} {
		for _, name := range []string{"a", "b", "c", "d", "live"} {
			s.ok("kv put secret/t/" + name + " v=" + value)
		}
		s.ok(snapshot + "backup")
	}
	s.ok("kv delete secret/t/d")
	for _, deletion := range []string{"metadata delete secret/t/a", "delete secret/t/b", "metadata delete secret/t/c"} {
		s.ok("kv " + deletion)
		s.ok(snapshot + "backup")
	}
	s.ok("kv metadata delete secret/t/d")

	var report []struct{ Path, Outcome string }
	if err := json.Unmarshal([]byte(s.ok("recover -recursive -dry-run -format=json secret/t").stdout), &report); err != nil || len(report) != 5 {
		t.Errorf("want one line for each path, got %v, %v", report, err)
	}

	s.ok("recover -recursive -overwrite secret/t", `^3 created, 1 updated, 1 unchanged$`)
	for _, name := range []string{"a", "b", "c", "d", "live"} {
		s.ok("kv get -field=v secret/t/"+name, `\Aright\z`)
	}
}

func TestRecoverIsCautiousWithOlderSnapshots(t *testing.T) {
	t.Parallel()
	s := newScheduledServer(t)
	s.ok("secrets enable -path=team kv")
	s.ok("kv put team/foreign v=1")
	s.ok("kv put secret/a v=stale")
	s.ok("write -f auth/token/roles/revoked")
	s.ok(snapshot + "backup")

	s.ok("secrets disable team")
	s.ok("secrets enable -path=team kv")
	s.ok("kv put team/own v=1")
	s.ok("kv put secret/a v=new")
	s.ok("kv delete secret/a")
	s.ok("delete auth/token/roles/revoked")
	s.ok("write -f auth/token/roles/own")
	s.ok(snapshot + "backup")

	s.ok("kv delete team/own")
	s.exits(2, "recover -recursive team", `^created +team/own`, `^failed +team/foreign .*earlier mount`)
	s.exits(2, "kv get team/foreign")

	s.ok("delete auth/token/roles/own")
	s.exits(2, "recover -recursive auth/token/roles", `^created +auth/token/roles/own`, `^failed +auth/token/roles/revoked .*on purpose`)
	s.exits(2, "read auth/token/roles/revoked")

	s.ok("recover -recursive secret", "deleted version 2 is newer")
}

func TestRepeatedRecoverKeepsTheRecoveredValue(t *testing.T) {
	t.Parallel()
	s := newScheduledServer(t)
	s.ok("secrets enable kv")
	for _, path := range []string{"secret/t/p", "kv/t/p"} {
		for _, value := range []string{"leaked", "good"} {
			s.ok("kv put " + path + " v=" + value)
			s.ok(snapshot + "backup")
		}
		// The first two mistakes are in no snapshot.
		for i, mistake := range []string{"put %s v=wrong", "delete %s", "put %s v=wrong", "delete %s"} {
			s.ok("kv " + fmt.Sprintf(mistake, path))
			if i >= 2 {
				s.ok(snapshot + "backup")
			}
			s.ok("recover " + path)
			s.exits(2, "recover "+path, "from an earlier recovery")
			s.exits(2, "recover -recursive -overwrite "+strings.TrimSuffix(path, "p"), "from an earlier recovery")
			s.ok("kv get -field=v "+path, `\Agood\z`)
			if i >= 2 {
				s.ok(snapshot + "backup")
			}
		}
	}
	s.ok("recover -version=1 -from=secret/t/p secret/copy")
}

func TestRecoverRefusesOnlyToOverwriteARecoveredValue(t *testing.T) {
	t.Parallel()
	s := newScheduledServer(t)
	s.ok("secrets enable kv") // the first snapshot lacks this mount
	for _, folder := range []string{"secret/t", "kv/t"} {
		s.ok("kv put " + folder + "/a v=1")
		s.ok("kv put " + folder + "/b v=1")
		s.ok(snapshot + "backup")
		s.ok("kv delete " + folder + "/a")
		s.ok("recover " + folder + "/a")
		s.ok(snapshot + "backup")
		s.ok("kv put " + folder + "/b v=wrong")
		s.ok("recover -recursive -overwrite "+folder, "^0 created, 1 updated, 1 unchanged")

		s.ok("kv put " + folder + "/a v=2")
		s.ok(snapshot + "backup")
		s.ok("kv put " + folder + "/a v=1") // a mistake that equals the recovered value
		s.ok("recover " + folder + "/a")
		s.ok("kv get -field=v "+folder+"/a", `\A2\z`)
	}
}

func TestBackupAndRecoverInANamespace(t *testing.T) {
	t.Parallel()
	s := newScheduledServer(t)
	s.ok("namespace create team")
	team := s.with("VAULT_NAMESPACE=team")
	team.ok("secrets enable -path=secret kv-v2")
	team.ok("kv put secret/a v=right")
	team.ok(snapshot + "backup")
	team.ok("kv put secret/a v=wrong")
	s.write("recover.hcl", team.ok("recover -output-policy secret/a").stdout)
	team.ok("policy write recover recover.hcl")
	child := team.with("VAULT_TOKEN=" + team.ok("token create -field=token -policy=recover").stdout)
	child.exits(2, "recover secret/a", "token of the root namespace")
	child.exits(2, "recover -auto-snapshot-config=main secret/a", "token of the root namespace")
	s.ok("policy write recover recover.hcl")
	team.with("VAULT_TOKEN=" + s.ok("token create -field=token -policy=recover").stdout).ok("recover secret/a")
	team.ok("kv get -field=v secret/a", `\Aright\z`)
}

// After a failover, the last snapshot is in another node's directory.
func TestRecoverWarnsIfTheLastSnapshotIsMissing(t *testing.T) {
	t.Parallel()
	s := newScheduledServer(t)
	s.ok("kv put secret/a v=1")
	s.ok(snapshot + "backup")
	s.ok("kv delete secret/a")
	last := regexp.MustCompile(`file://(\S+\.snap)`).FindStringSubmatch(s.ok(snapshot + "backup").stdout)
	if out := s.ok("recover -dry-run secret/a"); strings.Contains(out.stderr, "WARNING") {
		t.Error(out.stderr)
	}
	if err := os.Remove(last[1]); err != nil {
		t.Fatal(err)
	}
	s.ok("recover secret/a", "WARNING!.*"+regexp.QuoteMeta(last[0]))
}

// A recovery's source travels in a header, which drops a space at either end.
func TestRecoverKeepsSpacesInItsSource(t *testing.T) {
	t.Parallel()
	s := newScheduledServer(t)
	exact := func(args ...string) {
		t.Helper()
		cmd := s.cluster.Vault(t.Context(), s.cluster.Nodes[0], args...)
		cmd.Env = append(cmd.Env, s.env...)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%q: %v\n%s", args, err, out)
		}
	}

	exact("write", "sys/mounts/ m", "type=kv")
	exact("write", "/ m/a", "v=good")
	exact("kv", "put", "secret/s/x /", "v=good")
	s.ok("kv put secret/s/web v=good")
	s.ok(snapshot + "backup")
	s.ok("kv put secret/s/web v=bad")
	s.ok("kv put secret/d/web v=bad")
	s.ok(snapshot + "backup")

	exact("recover", "-from=/ m/a", "/ m/b")
	exact("read", "/ m/b")

	s.exits(2, "recover -recursive -overwrite -from=secret/s secret/d", "ends with a space")
	s.ok("kv get -field=v secret/d/web", `\Agood\z`)
	s.exits(2, "recover -recursive -format=json -from=secret/s secret/d", `"outcome": "failed"`)
}
