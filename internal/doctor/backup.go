package doctor

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
)

// maxBehind is how long a change may wait for its off-site backup, whatever the schedule's interval. It allows a daily schedule.
const maxBehind = 25 * time.Hour

// offsite is false for a directory and for a Kubernetes Service. Where any other endpoint keeps its data cannot be known.
func (s Schedule) offsite() bool {
	_, host, ok := strings.Cut(s.Endpoint, "://")
	if !ok {
		host = s.Endpoint
	}
	u, err := url.Parse("//" + strings.ToLower(host))
	return s.Bucket != "" && err == nil && !strings.HasSuffix(u.Hostname(), ".svc") && !strings.Contains(u.Hostname(), ".svc.cluster.")
}

func (s Schedule) path(route string) string {
	return quote("sys/storage/raft/snapshot-auto/" + route + "/" + s.Name)
}

func (s Schedule) restorable() bool { return s.offsite() && !s.Stale && s.Rehearsal == nil }

func (f Facts) checkBackup(c *Check) {
	good := slices.DeleteFunc(slices.Clone(f.Schedules), func(s Schedule) bool { return !s.restorable() })
	severity := Warning
	if len(good) == 0 {
		severity = Critical
	}
	for _, s := range f.Schedules {
		s.check(c, severity, f.Now)
	}
	if !slices.ContainsFunc(f.Schedules, Schedule.offsite) {
		c.add(Critical, "backup_missing", addSchedule, "There is no off-site backup: no schedule writes to a bucket outside the cluster")
	}
	if len(good) == 0 {
		return
	}
	best := slices.MaxFunc(good, func(a, b Schedule) int { return a.Taken.Compare(b.Taken) })
	if best.Behind > maxBehind {
		c.add(Warning, "backup_behind", "vault write "+best.path("config")+" on_change=10s", "Changes have waited %s for an off-site backup", duration(best.Behind))
	}
	if !slices.ContainsFunc(good, func(s Schedule) bool { return s.RestoreBlock == nil }) {
		c.add(Warning, "restore_misconfigured", f.commands().configure(f.active(), "--set server.restore.url=<URL> --set server.restore.at=", "ssh -t {node} sudoedit <CONFIG_FILE>  # and restart"),
			"The restore block would not restore the newest off-site snapshot: %v", best.RestoreBlock)
	}
	keys := f.Keys.shares()
	if !f.Keys.SharesUnseal {
		seal, ok := f.findSeal(func(s Seal) bool { return s.unseals() && !s.PerNode })
		if keys = fmt.Sprintf("the key of the seal %q", seal.Name); !ok {
			c.add(Critical, "backup_unrestorable", sealsStatus, "No working seal could decrypt a snapshot on a new machine")
		}
	}
	c.Summary = fmt.Sprintf("The backup in the bucket %q is %s old, and a restore was rehearsed %s ago. You need %s.",
		best.Bucket, duration(f.Now.Sub(best.Taken)), duration(f.Now.Sub(best.Rehearsed)), keys)
}

// check adds the schedule's findings. severity applies to those that leave it without a usable backup.
func (s Schedule) check(c *Check, severity Status, now time.Time) {
	backup := "vault operator raft snapshot backup " + quote(s.Name)
	repair := "vault write " + s.path("config") + " <SETTING>=<VALUE>  # or repair the storage\n" + backup
	switch {
	case s.Rival:
		c.add(severity, "backup_failing", "vault write -f "+s.path("resume")+"  # after you have stopped the other cluster", "%s", s.Problem)
		return
	case s.Failing:
		c.add(Warning, "backup_failing", repair, "%s", s.Problem)
	}
	switch {
	case s.Taken.IsZero():
		c.add(severity, "backup_stale", backup, "The schedule %q has not stored a snapshot yet", s.Name)
	case s.Stale:
		c.add(severity, "backup_stale", backup, "The last snapshot of the schedule %q is %s old, and the next is overdue", s.Name, duration(now.Sub(s.Taken)))
	case s.Unrestorable:
		c.add(severity, "backup_unrestorable", backup, "The backup of the schedule %q failed its rehearsal: %v", s.Name, s.Rehearsal)
	case s.Rehearsal != nil:
		c.add(Unknown, "backup_not_rehearsed", backup, "The backup of the schedule %q was not rehearsed: %v", s.Name, s.Rehearsal)
	}
}

// duration formats d in its largest fitting unit.
func duration(d time.Duration) string {
	switch {
	case d < 2*time.Minute:
		return plural(int(max(d, 0).Seconds()), "second")
	case d < 2*time.Hour:
		return plural(int(d.Minutes()), "minute")
	case d < 48*time.Hour:
		return plural(int(d.Hours()), "hour")
	}
	return plural(int(d.Hours()/24), "day")
}
