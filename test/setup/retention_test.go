package setup_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestTokenCannotEraseHistory(t *testing.T) {
	t.Parallel()
	const schedules = "sys/storage/raft/snapshot-auto/"
	p := newPodWith(t, s3test.New(t).Access, "1", `snapshot_min_retention = "7d"`)
	p.vault(t, "You have confirmed", "operator", "setup", "-dir="+p.dir, "-confirm-offsite")
	backup := func() string {
		out := p.vault(t, "s3://", "operator", "raft", "snapshot", "backup", "recommended")
		return regexp.MustCompile(`s3://\S+\.snap`).FindString(out)
	}
	beforeDamage := backup()
	backup() // retain=1 keeps this one anyway

	p.vault(t, "Success", "write", schedules+"config/recommended", "interval=2h", "retain=1",
		"on_change=0", "retain_recent=0", "retain_hourly=0", "retain_daily=0", "retain_weekly=0")
	for range 3 {
		backup()
	}
	p.vault(t, beforeDamage, "read", "-format=json", schedules+"snapshots/recommended")

	report := p.vault(t, "backup_weakened", "operator", "doctor")
	fix := regexp.MustCompile(`vault (write \S+/config/recommended .*)`).FindStringSubmatch(report)[1]
	p.vault(t, "Success", strings.Fields(fix)...)

	poll.Until(t, "a rehearsal", func() bool {
		report = strings.Join(strings.Fields(p.vault(t, "", "operator", "doctor")), " ")
		return strings.Contains(report, "The last rehearsal passed")
	})
	if strings.Contains(report, "backup_weakened") || !regexp.MustCompile(`history reaches back .* below 7 days`).MatchString(report) {
		t.Error(report)
	}
}
