package setup_test

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// backupAdvice returns what a recommended cluster prints. Only a real pod's server knows that it is one.
func backupAdvice(schedules ...doctor.Schedule) string {
	return doctor.Evaluate(doctor.Facts{
		Namespace:   "ns",
		Recommended: "safe",
		Members:     []doctor.Member{{Active: true}},
		Keys:        doctor.Keys{SharesUnseal: true},
		Schedules:   schedules,
	}).Check(doctor.Backup).Findings[0].Fix
}

// followAdvice does what kubectl would, for a kit with this password and BACKUP_URL. The backup must then be in order.
func (p *pod) followAdvice(t *testing.T, fix, password, url string) {
	t.Helper()
	for line := range strings.SplitSeq(fix, "\n") {
		switch line {
		case "kubectl apply -f recovery-kit.yaml":
			p.write(t, "recovery/BACKUP_URL", url)
		case "kubectl rollout restart -n ns statefulset/safe &&":
			i := slices.IndexFunc(p.env, func(v string) bool { return strings.HasPrefix(v, "BACKUP_URL=") })
			p.env[i] = "BACKUP_URL=" + url // the node shares this slice
			if err := p.Nodes[0].Restart(t.Context()); err != nil {
				t.Fatal(err)
			}
		case "kubectl rollout status -n ns statefulset/safe":
			if _, err := p.Leader(t.Context()); err != nil {
				t.Fatal(err)
			}
		case "kubectl exec -it -n ns safe-0 -- vault login -method=userpass username=admin":
			p.vault(t, "Success", "login", "-method=userpass", "username=admin", "password="+password)
		case "(umask 077; kubectl exec -i -n ns safe-0 -- vault operator setup -check-kit >> recovery-kit.yaml < recovery-kit.yaml)":
			p.shell(t, line)
			p.vault(t, url, "operator", "raft", "snapshot", "backup", "recommended")
		default:
			if !strings.HasPrefix(line, "#") {
				t.Fatalf("unknown command %q", line)
			}
		}
	}
	p.vault(t, "The last rehearsal passed", "operator", "doctor")
}

func TestBackupAdvice(t *testing.T) {
	t.Parallel()
	const schedule = "sys/storage/raft/snapshot-auto/config/recommended"
	s3 := s3test.New(t)
	p := newPod(t, s3.Access, "1")
	kit := p.vault(t, "You have confirmed", "operator", "setup", "-dir="+p.dir, "-confirm-offsite")
	password := regexp.MustCompile(`admin: (\w+)`).FindStringSubmatch(kit)[1]

	// The schedule has left the kit's endpoint, and the kit gets a new prefix.
	other := s3test.New(t)
	p.vault(t, "Success", "write", schedule, "aws_s3_endpoint="+other.Endpoint, "aws_s3_bucket="+other.Bucket,
		"aws_access_key_id="+other.AccessKeyID, "aws_secret_access_key="+other.SecretAccessKey)
	diverted := doctor.Schedule{Name: "recommended", Bucket: "b", Taken: time.Now(), RestoreBlock: errors.New("outdated")}
	p.followAdvice(t, backupAdvice(diverted), password, s3.URL("moved"))
	p.vault(t, "environment", "read", "-field=credentials_source", schedule)
	p.vault(t, "You have confirmed", "operator", "doctor")

	p.vault(t, "Success", "delete", schedule)
	p.followAdvice(t, backupAdvice(), password, s3.URL("moved"))
}
