package liveimport

import (
	"strings"
	"testing"
)

func TestSchedulesAreReportedAsLost(t *testing.T) {
	r := copyOf(t, `{"keys":["offsite"]}`)
	if err := r.copyClusterSettings(t.Context()); err != nil {
		t.Fatal(err)
	}

	if lost := r.report.FormatLosses(100); !strings.Contains(lost, "snapshot-auto/config/offsite") {
		t.Errorf("lost:\n%s", lost)
	}
}
