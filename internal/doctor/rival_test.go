package doctor

import (
	"strings"
	"testing"
	"time"
)

func TestPastedFixLosesNoData(t *testing.T) {
	const restore = "vault operator raft snapshot restore s3://backups/other.snap"
	const resume = "vault write -f sys/storage/raft/snapshot-auto/resume/r2"

	for ahead, want := range map[bool]string{true: "vault operator raft snapshot load", false: resume} {
		var c Check
		s := Schedule{Name: "r2", Problem: "There is a rival", Rival: true, RivalURL: "s3://backups/other.snap", RivalAhead: ahead}
		Facts{Now: time.Now()}.checkSchedule(&c, s, Critical)

		fix := c.Findings[0].Fix
		runsOneCommand := strings.Count(fix, "\n") == strings.Count(fix, "\n#")
		offersBoth := strings.Contains(fix, restore) && strings.Contains(fix, resume)
		if !strings.HasPrefix(fix, want) || !runsOneCommand || !offersBoth {
			t.Errorf("the rival is ahead: %t, and the fix is %q", ahead, fix)
		}
	}
}
