//go:build integration

package doctor_test

import (
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestDamagedBackups(t *testing.T) {
	t.Parallel()
	s, bucket := start(t, cluster.Options{}), s3test.New(t)
	s.backUpTo(bucket.Access)
	s.sh("vault write sys/storage/raft/snapshot-auto/config/offsite on_change=0; vault operator raft snapshot backup offsite")
	for text, damage := range map[string]func(key string){
		"SHA-256": func(key string) {
			content := bucket.Object(key)
			content[len(content)/2] ^= 1
			bucket.SetObject(key, content)
		},
		"size that it had": func(key string) { bucket.SetObject(key, []byte{}) },
		"is missing":       bucket.DeleteObject,
		"would choose":     func(key string) { bucket.DeleteObject(key + ".json") },
	} {
		s.sh("vault operator raft snapshot backup offsite")
		s.passes(doctor.Backup)
		url := s.sh("vault read -field=last_snapshot_url sys/storage/raft/snapshot-auto/status/offsite")
		damage(strings.TrimPrefix(url, "s3://"+bucket.Bucket+"/"))
		s.sh(s.finds(doctor.Backup, doctor.Critical, "backup_unrestorable", text).Fix)
		s.passes(doctor.Backup)
	}

	outage := bucket.Inject(s3test.Fault{Action: s3test.Refuse})
	const poll = "vault read -format=json sys/doctor cached=true"
	if report := s.sh(poll); strings.Contains(report, "backup_not_rehearsed") {
		t.Errorf("a poll contacted the bucket: %s", report)
	}
	s.finds(doctor.Backup, doctor.Unknown, "backup_not_rehearsed", "offsite")
	if report := s.sh(poll); !strings.Contains(report, "backup_not_rehearsed") {
		t.Errorf("a poll hides what the command found: %s", report)
	}
	outage.Release()
	s.passes(doctor.Backup)

	start(t, cluster.Options{}).backUpTo(bucket.Access, "allow_shared_prefix=true")
	fix := s.finds(doctor.Backup, doctor.Critical, "backup_unrestorable", "several clusters").Fix
	s.sh(strings.Replace(fix, "<NEW_PREFIX>", "own", 1))
	s.passes(doctor.Backup)
}

func TestRekeyWithoutNewSnapshot(t *testing.T) {
	t.Parallel()
	s, bucket := start(t, cluster.Options{}), s3test.New(t)
	s.backUpTo(bucket.Access)
	s.passes(doctor.Backup)
	outage := bucket.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put})
	rekey, err := s.client().Sys().RekeyInit(&api.RekeyInitRequest{SecretShares: 1, SecretThreshold: 1})
	must(t, err)
	for _, share := range s.Keys.Shares[:3] {
		_, err := s.client().Sys().RekeyUpdate(share, rekey.Nonce)
		must(t, err)
	}
	s.finds(doctor.Backup, doctor.Critical, "backup_unrestorable", "keep the old ones")
	s.finds(doctor.Backup, doctor.Critical, "backup_unrestorable", `"offsite" failed: `)
	outage.Release()
	s.passes(doctor.Backup)
}

func TestRestoreBlockWithAnotherPrefix(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t)
	s := start(t, cluster.Options{Env: bucket.Environ(), Config: `restore "aws-s3" { url = "` + bucket.URL("strongrom") + `" }`})
	s.backUpTo(bucket.Access)
	s.finds(doctor.Backup, doctor.Warning, "restore_misconfigured", "strongrom")
	s.sh("vault write sys/storage/raft/snapshot-auto/config/offsite path_prefix=strongrom")
	s.passes(doctor.Backup)
}
