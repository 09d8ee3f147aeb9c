package cli

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
)

func TestSetupDoesNotWaitForTheOwner(t *testing.T) {
	for _, test := range []struct {
		codes       string
		fewReplicas bool
		want        bool
	}{
		{"backup_location_unconfirmed", false, true},
		{"backup_missing", false, true},
		{"disk_space", false, true},
		{"disk_space too_few_nodes", true, true},
		{"disk_space too_few_nodes", false, false},
		{"backup_missing backup_not_rehearsed", false, false},
		{"backup_location_unconfirmed too_few_nodes", false, false},
	} {
		var report doctor.Report
		for _, code := range strings.Fields(test.codes) {
			report.Checks = append(report.Checks, doctor.Check{Status: doctor.Warning, Findings: []doctor.Finding{{Code: code}}})
		}
		if got := onlyOwnerCanFix(report, test.fewReplicas); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}

func TestSetupWaitsAfterAFailedDiskReading(t *testing.T) {
	unreadable := doctor.Finding{Code: "disk_space", Severity: doctor.Unknown}
	report := doctor.Report{Checks: []doctor.Check{{Findings: []doctor.Finding{unreadable}}}}
	if onlyOwnerCanFix(report, false) {
		t.Error("setup stops waiting, although the next reading can succeed")
	}
}
