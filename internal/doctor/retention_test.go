package doctor

import (
	"strings"
	"testing"
	"time"
)

func TestWeakenedSchedule(t *testing.T) {
	const warning = "warning backup_weakened"
	for _, c := range []struct {
		name, statefulSet string
		hasStrongTwin     bool
		want              string
	}{
		{"recommended", "", false, warning},
		{"recommended", "vault", true, warning},
		{"renamed", "vault", false, warning},
		{"renamed", "vault", true, ""},
		{"daily", "", false, ""},
	} {
		f := healthy(3)
		f.Recommended = c.statefulSet
		if c.hasStrongTwin {
			f.Schedules = append(f.Schedules, f.Schedules[0])
		}
		f.Schedules[0].Name = c.name
		f.Schedules[0].Shortfall = Shortfall{Slow: true, Settings: []string{"on_change=10s"}}

		if got := backupCodes(f); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestDelayFixDoesNotWeaken(t *testing.T) {
	f := healthy(3)
	f.Schedules[0].Name = "recommended"
	f.Schedules[0].Delay = 16 * time.Minute

	if fix := Evaluate(f).Check(Backup).Findings[0].Fix; strings.Contains(fix, "on_change=") {
		t.Error(fix)
	}
}

func TestSummaryStatesTheHistory(t *testing.T) {
	f := healthy(3)
	if summary := Evaluate(f).Check(Backup).Summary; strings.Contains(summary, "history") {
		t.Errorf("without facts: %s", summary)
	}

	f.Schedules[0].Retention = Retention{Snapshots: 40, Oldest: f.Now.Add(-9 * 24 * time.Hour)}
	if summary := Evaluate(f).Check(Backup).Summary; !strings.Contains(summary, "reaches back 9 days, with 40 snapshots") {
		t.Error(summary)
	}
}
