package cli

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
)

func TestSetupDoesNotWaitForTheBucketLocation(t *testing.T) {
	for codes, want := range map[string]bool{
		"backup_location_unconfirmed":               true,
		"backup_missing":                            true,
		"backup_missing backup_not_rehearsed":       false,
		"backup_location_unconfirmed too_few_nodes": false,
	} {
		var report doctor.Report
		for _, code := range strings.Fields(codes) {
			report.Checks = append(report.Checks, doctor.Check{Status: doctor.Warning, Findings: []doctor.Finding{{Code: code}}})
		}
		if onlyBucketLocationRemains(report) != want {
			t.Errorf("%s: want %t", codes, want)
		}
	}
}
