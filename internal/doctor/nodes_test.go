package doctor

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/observe/health"
)

func TestOneCauseGivesOneFinding(t *testing.T) {
	for _, c := range []struct {
		code     string
		affected string
		status   Status
		change   func(*Member)
	}{
		{"node_unreachable", Power, Unknown, func(m *Member) { m.Responds, m.Local = false, nil }},
		{"node_not_checked", Resources, Unknown, func(m *Member) { m.Local = nil }},
		{"version_mismatch", Audit, Unknown, func(m *Member) { m.Outdated, m.Responds, m.Local = true, false, nil }},
		{"node_sealed", Audit, Unknown, func(m *Member) { m.Sealed = true }},
		{"data_mismatch", Audit, Unknown, func(m *Member) { m.Data.Diverged = true }},
		{"storage_missing", Nodes, Critical, func(m *Member) { m.Local.DataMissing = true }},
		{"audit_failing", Nodes, Critical, func(m *Member) { m.Local.Audit[0].Error = "gone" }},
		{"data_damaged", Nodes, Critical, func(m *Member) { m.Fault, m.Local.Files.Damage = &health.Fault{Kind: health.DataDamaged}, "rot" }},
		{"volume_unwritable", Power, Unknown, func(m *Member) { m.Fault, m.Local = &health.Fault{Kind: health.DiskStalled, Unwritable: true}, nil }},
	} {
		f := healthy(3)
		c.change(&f.Members[1])

		r := Evaluate(f)
		if _, got, _ := strings.Cut(codes(r), " "); got != c.code {
			t.Errorf("got %q, want only %s", codes(r), c.code)
		}

		check := r.Check(c.affected)
		if check.Status != c.status || r.Status.Rank() < c.status.Rank() || !slices.Equal(check.Causes, []string{c.code}) {
			t.Errorf("%s: the report is %s, with %+v", c.code, r.Status, check)
		}
	}
}

func TestPartitionIsOneFinding(t *testing.T) {
	f := healthy(3)
	f.Members[1].Local.Unreachable = []string{"n2"}
	f.Members[2].Local.Unreachable = []string{"n1"}

	if got := codes(Evaluate(f)); got != "critical node_partitioned" {
		t.Error(got)
	}
}

func TestQuorumOnOneMachine(t *testing.T) {
	for machines, want := range map[string]Status{"abc": OK, "aab": Warning, "aabc": Warning, "aabbc": OK} {
		pods := healthy(len(machines))
		pods.Namespace = "vault"
		hosts := healthy(len(machines))
		for i, machine := range strings.Split(machines, "") {
			pods.Members[i].Local.HostIP = machine
			hosts.Members[i].Address = machine + ":8201"
		}

		for _, f := range []Facts{pods, hosts} {
			if c := Evaluate(f).Check(Nodes); c.Status != want {
				t.Errorf("%s in namespace %q: %+v", machines, f.Namespace, c)
			}
		}
	}
}

func TestFullAuditDiskIsOneFinding(t *testing.T) {
	const full = "/data/audit.log: no space left on device"
	for _, c := range []struct {
		want, auditError string
		fault            *health.Fault
		disk             Status
	}{
		{"critical disk_space", full, &health.Fault{Kind: health.DiskFull}, Critical},
		{"critical disk_space", full, nil, Critical},
		{"critical audit_failing, critical disk_space", "permission denied", nil, Critical},
		{"critical audit_failing, warning disk_space", full, nil, Warning},
	} {
		f := healthy(3)
		l := f.Members[1].Local
		l.Audit[0].Error, l.Audit[0].DiskFull = c.auditError, c.auditError == full
		f.Members[1].Fault = c.fault
		l.Disks = []Reading{{Status: c.disk}}

		if r := Evaluate(f); codes(r) != c.want || r.Check(Audit).Status != Critical {
			t.Errorf("%+v: got %q, and the audit check is %s", c, codes(r), r.Check(Audit).Status)
		}
	}
}

func TestOutageNamesThePodAndItsVolume(t *testing.T) {
	for _, kind := range []health.Kind{health.DiskReadOnly, health.DiskStalled} {
		outage := health.Outage{
			Reason:    health.NoActiveNode,
			Faults:    []health.Fault{{Kind: kind, NodeID: "a", Unwritable: true}},
			Namespace: "ns",
			Addresses: map[string]string{"a": "vault-1.vault-internal:8201"},
		}

		fix := Outage{Outage: outage}.Report(time.Now()).Check(Nodes).Findings[1].Fix
		if !strings.Contains(fix, "pvc -n ns data-vault-1") || !strings.Contains(fix, "only then run: kubectl delete pod -n ns vault-1") {
			t.Errorf("%s:\n%s", kind, fix)
		}
	}
}

func TestOutageReportsAForkBesideAVolume(t *testing.T) {
	outage := health.Outage{Reason: health.NoActiveNode, Faults: []health.Fault{
		{Kind: health.DataForked, NodeID: "rival"},
		{Kind: health.DiskReadOnly, NodeID: "other", Unwritable: true},
	}}

	findings := Outage{Outage: outage}.Report(time.Now()).Check(Nodes).Findings
	for code, node := range map[string]string{"data_mismatch": "rival", "volume_unwritable": "other"} {
		if !slices.ContainsFunc(findings, func(f Finding) bool { return f.Code == code && strings.Contains(f.Message, node) }) {
			t.Errorf("no %s names %s: %+v", code, node, findings)
		}
	}
}

func TestRivalDoesNotCountAsReady(t *testing.T) {
	f := healthy(5)
	f.Members[1].Data.Forked = true
	f.Members[2].Responds = false

	if got := codes(Evaluate(f)); !strings.Contains(got, "critical node_unreachable") {
		t.Errorf("with three of five voters ready, got %q", got)
	}
}

func TestRunningMajorityNeedsNoQuorumRecovery(t *testing.T) {
	outage := health.Outage{Reason: health.NoActiveNode, LeadsWithoutQuorum: true}
	fix := Outage{Outage: outage}.Report(time.Now()).Check(Nodes).Findings[0].Fix
	if !strings.Contains(fix, volumeRunbook) || strings.Contains(fix, "if most are lost for good") {
		t.Errorf("the fix is:\n%s", fix)
	}
}
