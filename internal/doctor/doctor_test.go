package doctor

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/shirou/gopsutil/v4/disk"

	"github.com/strongroom/strongroom/internal/observe/health"
)

func healthy(nodes int) Facts {
	now := time.Now()
	f := Facts{Now: now, Keys: Keys{Shares: 5, Threshold: 3, Auto: true}, Schedules: []Schedule{{Name: "r2", Bucket: "b", Taken: now, Listed: now, Rehearsed: now}}}
	f.SecretExpiry = &SecretExpiry{Notice: 7 * 24 * time.Hour}
	for i := range nodes {
		local := &Local{Files: Files{Dir: "/data"}, AuditChecked: true, Audit: []AuditDevice{{Path: "file/"}}, Seals: []Seal{{Name: "kms", Status: OK, Enrolled: true}}}
		f.Members = append(f.Members, Member{ID: fmt.Sprint("n", i), Address: fmt.Sprintf("n%d.internal:8201", i), Active: i == 0,
			Voter: true, WantsVote: true, Responds: true, Autopilot: OK, Local: local})
	}
	return f
}

func codes(r Report) string {
	var all []string
	for _, c := range r.Checks {
		for _, f := range c.Findings {
			all = append(all, string(f.Severity)+" "+f.Code)
		}
	}
	return strings.Join(all, ", ")
}

// test/integration/doctor causes the other findings on real clusters.
func TestFindings(t *testing.T) {
	for _, c := range []struct {
		want   string
		nodes  int
		change func(f *Facts, m *Member)
	}{
		{"", 3, func(*Facts, *Member) {}},
		{"", 4, func(_ *Facts, m *Member) { m.Voter, m.WantsVote = false, false }},
		{"warning too_few_nodes", 3, func(_ *Facts, m *Member) { m.Voter, m.WantsVote = false, false }},
		{"warning too_few_nodes", 2, func(*Facts, *Member) {}},
		{"warning node_not_voter", 3, func(_ *Facts, m *Member) { m.Voter = false }},
		{"critical node_behind", 4, func(_ *Facts, m *Member) { m.Autopilot = Warning }},
		{"warning node_behind", 5, func(_ *Facts, m *Member) { m.Autopilot = Warning }},
		{"unknown not_checked", 3, func(_ *Facts, m *Member) { m.Autopilot = Unknown }},
		{"warning version_mismatch", 3, func(_ *Facts, m *Member) { m.Version = "2" }},
		{"critical node_partitioned", 3, func(_ *Facts, m *Member) { m.Local.Unreachable = []string{"n2"} }},
		{"critical data_mismatch", 3, func(_ *Facts, m *Member) { m.Data.Diverged = true }},
		{"critical data_mismatch", 3, func(_ *Facts, m *Member) { m.Data.Differs = true }},
		{"critical data_mismatch", 3, func(_ *Facts, m *Member) { m.Fault = &health.Fault{Kind: health.DataForked} }},
		{"critical data_mismatch", 3, func(_ *Facts, m *Member) { m.Data.Forked, m.Autopilot = true, Warning }},
		{"critical data_mismatch, critical node_not_ready", 3, func(_ *Facts, m *Member) {
			m.Data.Forked, m.Fault = true, &health.Fault{Kind: health.DiskFull}
		}},
		{"critical data_copy_saved", 3, func(_ *Facts, m *Member) { m.Local.SavedData = &SavedData{States: []string{"raft/mismatch-7"}} }},
		{"critical data_copy_saved, critical node_unreachable", 3, func(_ *Facts, m *Member) {
			m.Data.Saved, m.Responds, m.Local = true, false, nil
		}},
		{"unknown data_not_compared", 3, func(_ *Facts, m *Member) { m.Data.Unreadable = true }},
		{"critical node_not_ready", 3, func(_ *Facts, m *Member) { m.Fault = &health.Fault{Message: "without a kind"} }},
		{"critical data_damaged", 3, func(_ *Facts, m *Member) { m.Local.Files.Damage = "rot" }},
		{"unknown not_checked", 3, func(_ *Facts, m *Member) { m.Local.Files.Unverified = "running" }},
		{"unknown not_checked", 3, func(_ *Facts, m *Member) { m.Local.Files.Age = 25 * time.Hour }},
		{"warning data_repaired", 3, func(_ *Facts, m *Member) { m.Local.Files.Repaired = "rot" }},
		{"warning node_address", 3, func(_ *Facts, m *Member) { m.Local.AddressWarning = "moved" }},
		{"critical storage_volatile", 3, func(_ *Facts, m *Member) { m.Local.Volatile = true }},
		{"critical seal_unhealthy", 3, func(_ *Facts, m *Member) { m.Local.Seals[0].Enrolled = false }},
		{"unknown not_checked", 3, func(_ *Facts, m *Member) { m.Local.Seals[0].Status = Unknown }},
		{"warning seal_unhealthy", 3, func(_ *Facts, m *Member) {
			m.Local.Seals = append(m.Local.Seals, Seal{Status: Critical})
		}},
		{"warning seal_change_pending", 3, func(_ *Facts, m *Member) { m.Local.SealMigration = true }},
		{"warning too_few_nodes, critical backup_unrestorable", 2, func(f *Facts, m *Member) { f.Members[0].Local.Seals[0].PerNode, m.Local.Seals[0].PerNode = true, true }},
		{"critical backup_missing", 3, func(f *Facts, _ *Member) { f.Schedules[0].Bucket = "" }},
		{"critical backup_missing", 3, func(f *Facts, _ *Member) { f.Schedules[0].Endpoint = "http://minio.minio.svc:9000" }},
		{"critical backup_missing", 3, func(f *Facts, _ *Member) { f.Schedules[0].Endpoint = "minio.minio.svc.cluster.local" }},
		{"critical backup_missing", 3, func(f *Facts, _ *Member) { f.Namespace, f.Schedules[0].Endpoint = "vault", "minio:9000" }},
		{"unknown backup_not_rehearsed", 3, func(f *Facts, _ *Member) { f.Schedules[0].Stale, f.Schedules[0].Taken = true, time.Time{} }},
		{"critical backup_stale", 3, func(f *Facts, _ *Member) { f.Schedules[0].Stale = true }},
		{"warning backup_stale", 3, func(f *Facts, _ *Member) { f.Schedules = append(f.Schedules, Schedule{Stale: true, Taken: f.Now}) }},
		{"warning backup_behind", 3, func(f *Facts, _ *Member) { f.Schedules[0].Behind = 48 * time.Hour }},
		{"warning backup_behind", 3, func(f *Facts, _ *Member) { f.Schedules[0].Delay = 16 * time.Minute }},
		{"unknown not_checked", 3, func(f *Facts, _ *Member) { f.Errors = map[string]error{Backup: errors.New("no storage")} }},
		{"unknown key_holders_unknown", 3, func(f *Facts, _ *Member) { f.Keys.MaybeDiscarded = true }},
		{"warning " + AppsRoleUnlimited, 3, func(f *Facts, _ *Member) { f.AppsRoleFallbackTTL = 768 * time.Hour }},
		{"warning unreadable_policy", 3, func(f *Facts, _ *Member) { f.UnreadablePolicies = []string{"admin"} }},
		{"unknown not_checked", 3, func(_ *Facts, m *Member) { m.Local.AuditChecked = false }},
		{"warning audit_failing", 3, func(_ *Facts, m *Member) { m.Local.Audit = append(m.Local.Audit, AuditDevice{Error: "full"}) }},
		{"warning revocation_overdue", 3, func(f *Facts, _ *Member) { f.OverdueLeases = 1 }},
		{"warning clock_skew", 3, func(_ *Facts, m *Member) { m.Skew = time.Minute }},
	} {
		f := healthy(c.nodes)
		c.change(&f, &f.Members[1])
		if r := Evaluate(f); codes(r) != c.want || (r.Status == OK) != (c.want == "") {
			t.Errorf("got %s with %q, want %q", r.Status, codes(r), c.want)
		}
	}
}

func TestCachedBackupCheckStatesItsAge(t *testing.T) {
	f := healthy(3)
	f.Schedules[0].Listed = f.Now.Add(-25 * time.Minute)

	if summary := Evaluate(f).Check(Backup).Summary; !strings.Contains(summary, "25 minutes ago") {
		t.Error(summary)
	}
}

func TestOnlyComparedDataIsCalledEqual(t *testing.T) {
	f := healthy(3)
	f.Members[1].Data.Equal = true
	if summary := Evaluate(f).Check(Nodes).Summary; strings.Contains(summary, "equal") || !strings.Contains(summary, "n2") {
		t.Errorf("n2 was not compared, but the summary is %q", summary)
	}
}

func TestAdviceReplacesOnlyDataThatWasOutvotedAndSaved(t *testing.T) {
	for _, namespace := range []string{"", "vault"} {
		f := healthy(3)
		f.Namespace = namespace
		odd := &f.Members[1]
		fix := func() string { return Evaluate(f).Check(Nodes).Findings[0].Fix }
		replaces := func() bool { return takesData.MatchString(fix()) }

		odd.Data = Data{Diverged: true}
		if replaces() {
			t.Errorf("without a saved copy, the advice is %q", fix())
		}

		odd.Local.SavedData = &SavedData{Dir: "/data", Identity: "identity", States: []string{"raft/mismatch-5"}}
		if replaces() {
			t.Errorf("with only the copy of an earlier mismatch, the advice is %q", fix())
		}

		odd.Local.SavedData.States = append(odd.Local.SavedData.States, "raft/mismatch-7")
		odd.Local.SavedData.IsCurrent = true
		f.Members[2].Responds = false
		if !strings.Contains(fix(), "raft/mismatch-7") || replaces() {
			t.Errorf("while the quorum needs the node, the advice is %q", fix())
		}

		f.Members[2].Responds = true
		save, replace, _ := strings.Cut(fix(), "n1-mismatch-7.tar) &&\n")
		if !strings.Contains(save, "raft/mismatch-5 raft/mismatch-7") || !takesData.MatchString(replace) {
			t.Errorf("the advice is %q", fix())
		}
		if out, err := exec.Command("sh", "-n", "-c", fix()).CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s", fix(), err, out)
		}

		odd.Data = Data{Differs: true}
		if !strings.Contains(fix(), "raft/mismatch-7") || replaces() {
			t.Errorf("without a majority, the advice is %q", fix())
		}
	}
}

func TestMismatchWithAMissingMember(t *testing.T) {
	for name, c := range map[string]struct {
		oddResponds  bool
		third        Data
		message, fix string
	}{
		"the second node is down":   {false, Data{}, "either may serve", "ssh n1.internal sudo journalctl"},
		"the third node is hashing": {true, Data{}, "either may serve", "ssh n2.internal sudo journalctl"},
		"an outvoted node is down":  {false, Data{Equal: true}, "n1 differed from the majority", "ssh n1.internal sudo journalctl"},
	} {
		f := healthy(3)
		f.Members[1].Responds = c.oddResponds
		f.Members[1].Data = Data{Differs: true}
		f.Members[2].Data = c.third

		var check Check
		f.checkData(&check)
		got := check.Findings[0]
		if !strings.Contains(got.Message, c.message) || !strings.Contains(got.Fix, c.fix) || strings.Count(got.Fix, "ssh") != 1 {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestNothingIsOKInAnOutage(t *testing.T) {
	for _, o := range []Outage{{},
		{Reason: health.Sealed}, {Reason: health.NoActiveNode},
		{Reason: health.NotAudited}, {Denied: true}, {Removed: true}, {Uninitialized: true}} {
		for _, c := range o.Report(time.Now()).Checks {
			if c.Status.Rank() < Unknown.Rank() {
				t.Errorf("%+v: %s is %s", o, c.ID, c.Status)
			}
		}
	}
}

func TestNamesStayOneShellWord(t *testing.T) {
	for _, name := range []string{"r2", "a b", "it's", "a$(echo b)c", "a;b", "*", "a\nb"} {
		if out, err := exec.Command("sh", "-c", "printf %s. "+quote(name)).Output(); err != nil || string(out) != name+"." {
			t.Errorf("%q became %q: %v", name, out, err)
		}
	}
}

func TestDiskWarnsBeforeEviction(t *testing.T) {
	const gib = 1 << 30
	for _, c := range []struct {
		total, free, freeInodes uint64
		want                    Status
	}{
		{100, 16, 160_000, OK},
		{100, 14, 160_000, Warning},
		{100, 6, 160_000, Critical},
		{100, 16, 140_000, Warning},
		{100, 16, 60_000, Critical},
		{1000, 100, 160_000, OK},
		{1000, 65, 160_000, Warning},
		{1000, 53, 160_000, Critical},
	} {
		usage := &disk.UsageStat{Total: c.total * gib, Free: c.free * gib, InodesTotal: 1_000_000, InodesFree: c.freeInodes}
		if got := CheckDiskInUse(usage); got.Status != c.want {
			t.Errorf("%+v: %+v", c, got)
		}
		if got := CheckDisk(usage); got.Status == Critical {
			t.Errorf("%+v would fail diagnose: %+v", c, got)
		}
	}
}

// Advice about a lost quorum would lead the owner to recover the cluster from this node's data.
func TestRefusedLeaderIsNoLostQuorum(t *testing.T) {
	report := Outage{Reason: health.NoActiveNode, Faults: []health.Fault{{Kind: health.LeaderRefused}}}.Report(time.Now())

	findings := report.Check(Nodes).Findings
	if len(findings) != 1 || !strings.Contains(findings[0].Message, "reverted") {
		t.Errorf("the findings are %+v", findings)
	}
}
