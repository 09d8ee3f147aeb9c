package setup

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
)

func TestSetupDoesNotWaitForTheOwner(t *testing.T) {
	for _, test := range []struct {
		findings    string
		fewReplicas bool
		want        bool
	}{
		{"warning:backup_location_unconfirmed", false, true},
		{"critical:backup_missing", false, true},
		{"warning:disk_space", false, true},
		{"unknown:disk_space", false, false},
		{"unknown:disk_space warning:too_few_nodes", true, false},
		{"warning:disk_space warning:too_few_nodes", true, true},
		{"warning:disk_space warning:too_few_nodes", false, false},
		{"warning:audit_missing warning:too_few_nodes", true, true},
		{"critical:disk_space warning:audit_missing warning:too_few_nodes", true, true},
		{"critical:backup_stale warning:too_few_nodes", true, false},
		{"warning:backup_missing unknown:backup_not_rehearsed", false, false},
		{"warning:backup_location_unconfirmed warning:too_few_nodes", false, false},
	} {
		var report doctor.Report
		for finding := range strings.FieldsSeq(test.findings) {
			severity, code, _ := strings.Cut(finding, ":")
			found := doctor.Finding{Code: code, Severity: doctor.Status(severity)}
			report.Checks = append(report.Checks, doctor.Check{Findings: []doctor.Finding{found}})
		}

		if got := onlyOwnerCanFix(report, test.fewReplicas); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}

func TestSetupWaitsForAJoiningNode(t *testing.T) {
	report := doctor.Report{Checks: []doctor.Check{
		{Status: doctor.Warning, Findings: []doctor.Finding{{Code: "node_sealed", Severity: doctor.Warning}}},
		{Status: doctor.Unknown, Causes: []string{"node_sealed"}},
	}}
	if onlyOwnerCanFix(report, true) {
		t.Error("setup stops waiting, although the second node has not been checked")
	}
}
