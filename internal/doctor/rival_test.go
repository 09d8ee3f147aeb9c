package doctor

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestRivalFixLeavesTheChoiceToTheOwner(t *testing.T) {
	const restore = "vault operator raft snapshot restore 's3://b/other copy.snap'"
	const resume = "vault write -f sys/storage/raft/snapshot-auto/resume/other"
	const diff = "vault operator raft snapshot diff s3://b/own.snap 's3://b/other copy.snap'"

	for _, ahead := range []bool{false, true} {
		f := healthy(3) // its schedule has a good backup
		rivals := Rivals{URLs: []string{"s3://b/other copy.snap"}, OwnURL: "s3://b/own.snap", Ahead: ahead, Problem: "there is a rival"}
		f.Schedules = append(f.Schedules, Schedule{Name: "other", Taken: time.Now(), Rivals: rivals})
		if got := backupCodes(f); got != "critical backup_failing" {
			t.Fatalf("ahead: %t, and the findings are %q", ahead, got)
		}

		fix := Evaluate(f).Check(Backup).Findings[0].Fix
		commands := slices.DeleteFunc(strings.Split(fix, "\n"), func(line string) bool { return strings.HasPrefix(line, "#") })
		if !slices.Equal(commands, []string{diff}) || !strings.Contains(fix, restore) || strings.Contains(fix, resume) == ahead {
			t.Errorf("ahead: %t, and the fix is:\n%s", ahead, fix)
		}
	}
}

func TestFailedUploadHidesNoRival(t *testing.T) {
	f := healthy(3)
	f.Schedules[0].Failing = true
	f.Schedules[0].Rivals = Rivals{URLs: []string{"s3://b/other.snap"}}

	if got := backupCodes(f); got != "critical backup_failing, warning backup_failing" {
		t.Errorf("got %q", got)
	}
}

// Choosing between two copies leaves a snapshot's name in the restore block.
func TestPinnedRestoreBlockGetsItsPrefixBack(t *testing.T) {
	f := healthy(3)
	f.Schedules[0].URL = "s3://b/prefix"
	f.Schedules[0].RestoreBlock = errors.New("it names a snapshot")
	f.Schedules[0].RestorePinned = true

	if got := backupCodes(f); got != "warning restore_misconfigured" {
		t.Fatalf("the findings are %q", got)
	}
	if fix := Evaluate(f).Check(Backup).Findings[0].Fix; !strings.Contains(fix, "url to s3://b/prefix") {
		t.Errorf("the fix is:\n%s", fix)
	}

	f.Schedules[0].RestoreClusterID = "own-id"
	if fix := Evaluate(f).Check(Backup).Findings[0].Fix; !strings.Contains(fix, "cluster_id to own-id") {
		t.Errorf("with another cluster's ID, the fix is:\n%s", fix)
	}
}
