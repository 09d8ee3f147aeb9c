package doctor

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"
)

func TestBucketLocation(t *testing.T) {
	const missing, unconfirmed = "critical backup_missing", "warning backup_location_unconfirmed"
	for _, c := range []struct{ endpoint, peers, want string }{
		{"minio.minio:9000", "10.43.7.7", missing},
		{"minio.minio:9000", "proxy", unconfirmed},
		{"minio-0.minio.storage", "proxy", unconfirmed},
		{"MINIO.minio.svc.k8s.example.com.", "10.100.0.9", missing},
		{"minio.minio.svc.k8s.example.com", "proxy", unconfirmed},
		{"10.43.7.7:9000", "proxy", unconfirmed},
		{"10.42.1.9:9000", "", unconfirmed},
		{"127.0.0.1:9000", "", unconfirmed},
		{"[::ffff:192.0.2.10]:30900", "", missing},
		{"s3.example.com", "192.0.2.10", missing},
		{"s3.example.com", "192.0.2.11", unconfirmed},
		{"s3.example.com", "2001:db8:0:1::5", unconfirmed},
		{"s3.example.com", "100.100.1.1", unconfirmed},
		{"s3.example.com", "203.0.113.5 192.168.1.240", unconfirmed},
		{"s3.example.com", "", unconfirmed},
		{"s3.example.com", "203.0.113.5", ""},
		{"s3.example.com", "proxy", ""},
		{"s3.eu-west-1.amazonaws.com", "10.0.0.5", ""},
		{"s3.eu-west-1.amazonaws.com", "10.43.7.7", unconfirmed},
		{"internal-minio.eu-west-1.elb.amazonaws.com", "10.0.0.5", unconfirmed},
		{"s3-minio.eu-west-1.elb.amazonaws.com", "10.0.0.5", unconfirmed},
	} {
		f := healthy(3)
		f.Namespace = "vault"
		f.KubernetesService = netip.MustParseAddr("10.43.0.1")
		f.Members[2].Local.Addresses = []netip.Addr{netip.MustParseAddr("192.0.2.10"), netip.MustParseAddr("2001:db8::1")}

		s := &f.Schedules[0]
		s.Endpoint = c.endpoint
		for peer := range strings.FieldsSeq(c.peers) {
			address, _ := netip.ParseAddr(peer)
			s.Peers = append(s.Peers, address)
		}
		if got := backupCodes(f); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}

		s.ConfirmedOffsite = true
		if got := backupCodes(f); got != "" {
			t.Errorf("%+v, confirmed: got %q", c, got)
		}
	}
}

func backupCodes(f Facts) string { return codes(Report{Checks: []Check{*Evaluate(f).Check(Backup)}}) }

func TestOneFindingForEachBackupFault(t *testing.T) {
	now, refused := time.Now(), errors.New("refused")
	for _, c := range []struct {
		want, fix string
		schedule  Schedule
	}{
		{"warning backup_failing", "operator setup", Schedule{Taken: now, Failing: true}},
		{"unknown backup_failing", "operator setup", Schedule{Taken: now, Failing: true, Rehearsal: refused}},
		{"critical backup_stale", "operator setup", Schedule{Taken: now, Failing: true, Stale: true}},
		{"critical backup_stale", "operator setup", Schedule{Failing: true, Stale: true}},
		{"critical backup_unrestorable", "snapshot backup", Schedule{Taken: now, Rehearsal: refused, Unrestorable: true}},
		{"critical backup_paused", "unused prefix", Schedule{Paused: true, Stale: true}},
		{"critical backup_paused", "\n# Or share the prefix", Schedule{Paused: true, Taken: now, Failing: true}},
		{"critical restore_misconfigured", "operator setup", Schedule{Taken: now, RestoreBlock: refused}},
		{"warning restore_misconfigured", "helm upgrade", Schedule{Taken: now, RestoreBlock: refused, RestorePinned: true}},
	} {
		s := c.schedule
		s.Name, s.Bucket, s.Problem = "recommended", "b", "The upload was refused"
		f := healthy(3)
		f.Namespace, f.Recommended = "vault", "vault"
		f.Schedules = []Schedule{s}

		if got := backupCodes(f); got != c.want {
			t.Fatalf("got %q, want %q", got, c.want)
		}
		finding := Evaluate(f).Check(Backup).Findings[0]
		if !strings.Contains(finding.Message, "refused") || !strings.Contains(finding.Fix, c.fix) {
			t.Errorf("want the cause and %q: %+v", c.fix, finding)
		}
	}
}

func TestBackupSummaryStatesItsLimits(t *testing.T) {
	f := healthy(3)
	f.Keys.SharesUnseal, f.Keys.Discarded = true, true
	f.Schedules[0].Endpoint = "127.0.0.1:9000"

	summary := Evaluate(f).Check(Backup).Summary
	for _, want := range []string{"only if that is a tunnel", "except for tokens", `the seal "kms".`, "credentials"} {
		if !strings.Contains(summary, want) {
			t.Errorf("want %q in %q", want, summary)
		}
	}
}

func TestBrokenOnlySealIsOneFinding(t *testing.T) {
	broken := Seal{Name: "kms", Status: Critical, Enrolled: true}
	tpm := Seal{Name: "tpm", Status: OK, Enrolled: true, PerNode: true}
	brokenTPM := tpm
	brokenTPM.Status = Critical

	for want, seals := range map[string][]Seal{
		"critical seal_unhealthy":                               {broken},
		"warning seal_unhealthy, critical backup_unrestorable":  {broken, tpm},
		"critical seal_unhealthy, critical backup_unrestorable": {brokenTPM},
	} {
		f := healthy(3)
		for _, m := range f.Members {
			m.Local.Seals = seals
		}

		if r := Evaluate(f); codes(r) != want || r.Check(Backup).Status != Critical {
			t.Errorf("got %q, want %q; the backup check is %s", codes(r), want, r.Check(Backup).Status)
		}
	}
}

func TestNameCannotEndAComment(t *testing.T) {
	const url = "s3://b/x\nreboot\n#.snap"
	s := Schedule{Name: "a", Rivals: Rivals{URLs: []string{url}, OwnURL: url}}
	if fixes := s.rivalFix(); strings.Contains(fixes, "\nreboot") {
		t.Error(fixes)
	}
}
