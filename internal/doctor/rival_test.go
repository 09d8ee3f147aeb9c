package doctor

import (
	"strings"
	"testing"
	"time"
)

func TestPastedFixNeverBuriesNewerData(t *testing.T) {
	const restore = "vault operator raft snapshot restore s3://backups/other.snap"
	const resume = "vault write -f sys/storage/raft/snapshot-auto/resume/r2"

	for ahead, want := range map[bool][2]string{true: {restore, resume}, false: {resume, restore}} {
		var c Check
		Schedule{Name: "r2", Problem: "There is a rival", Rival: true, RivalURL: "s3://backups/other.snap", RivalAhead: ahead}.check(&c, Critical, time.Now())

		command, comment, _ := strings.Cut(c.Findings[0].Fix, "\n#")
		if !strings.HasPrefix(command, want[0]) || !strings.HasSuffix(comment, want[1]) {
			t.Errorf("the rival is ahead: %t, and the fix is %q", ahead, c.Findings[0].Fix)
		}
	}
}
