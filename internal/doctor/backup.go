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

func (s Schedule) host() string {
	_, host, ok := strings.Cut(s.Endpoint, "://")
	if !ok {
		host = s.Endpoint
	}
	u, err := url.Parse("//" + strings.ToLower(host))
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// offsite is false for a directory and for a Kubernetes Service. Any other endpoint may be a tunnel, even on loopback,
// so the summary names it for the reader to judge.
func (f Facts) offsite(s Schedule) bool {
	host := s.host()
	service := strings.HasSuffix(host, ".svc") || strings.Contains(host, ".svc.cluster.") || f.Namespace != "" && host != "" && !strings.ContainsAny(host, ".:")
	return s.Bucket != "" && !service
}

func (s Schedule) path(route string) string {
	return quote("sys/storage/raft/snapshot-auto/" + route + "/" + s.Name)
}

func (f Facts) checkBackup(c *Check) {
	good := slices.DeleteFunc(slices.Clone(f.Schedules), func(s Schedule) bool { return !f.offsite(s) || s.Stale || s.Rehearsal != nil })
	severity := Warning
	if len(good) == 0 {
		severity = Critical
	}
	for _, s := range f.Schedules {
		s.check(c, severity, f.Now)
	}
	if !slices.ContainsFunc(f.Schedules, f.offsite) {
		c.add(Critical, "backup_missing", addSchedule, "There is no off-site backup: no schedule writes to a bucket outside the cluster")
	}
	if len(good) == 0 {
		return
	}
	best := slices.MaxFunc(good, func(a, b Schedule) int { return a.Taken.Compare(b.Taken) })
	if best.Behind > maxBehind {
		c.add(Warning, "backup_behind", "vault write "+best.path("config")+" on_change=10s", "Changes have waited %s for an off-site backup", duration(best.Behind))
	}
	for _, s := range good {
		s.checkDelay(c)
	}
	if !slices.ContainsFunc(good, func(s Schedule) bool { return s.RestoreBlock == nil }) {
		c.add(Warning, "restore_misconfigured", f.commands().configure(f.active(), "--set server.restore.url=<URL> --set server.restore.at=", "ssh -t {node} sudoedit <CONFIG_FILE>  # and restart"),
			"The restore block would not restore the newest off-site snapshot: %v", best.RestoreBlock)
	}
	seal, ok := f.findSeal(func(s Seal) bool { return s.unseals() && !s.PerNode })
	keys := fmt.Sprintf("the key of the seal %q", seal.Name)
	switch {
	case f.Keys.SharesUnseal && ok:
		keys += ", or " + f.Keys.shares()
	case f.Keys.SharesUnseal:
		keys = f.Keys.shares()
	case !ok:
		c.add(f.withoutSeal(), "backup_unrestorable", sealsStatus, "No working seal could decrypt a snapshot on a new machine")
	}
	c.Summary = best.describe(f.Now) + " A restore needs " + keys + "."
}

func (s Schedule) describe(now time.Time) string {
	place, content := fmt.Sprintf("The bucket %q", s.Bucket), "is up to date"
	if s.host() != "" {
		place += " at " + s.host()
	}
	if s.Behind > 0 {
		content = "is " + duration(s.Behind) + " behind"
	}
	if age := now.Sub(s.Listed); age >= time.Minute {
		place += ", last checked " + duration(age) + " ago,"
	}
	return fmt.Sprintf("%s %s. The last rehearsal passed %s ago.", place, content, duration(now.Sub(s.Rehearsed)))
}

func (s Schedule) checkDelay(c *Check) {
	if s.Delay == 0 {
		return
	}

	delay := s.Delay.Round(time.Minute)
	fix := fmt.Sprintf("vault write %s on_change=%.0fm  # accepts the delay; interval=2m shortens it instead, with 720 uploads a day",
		s.path("config"), delay.Minutes())
	c.add(Warning, "backup_behind", fix,
		"Changes wait up to %s for the schedule %q, far beyond its on_change. They are too frequent for snapshots this large or slow",
		duration(delay), s.Name)
}

// check adds the schedule's findings. severity applies to those that leave it without a usable backup.
func (s Schedule) check(c *Check, severity Status, now time.Time) {
	backup := "vault operator raft snapshot backup " + quote(s.Name)
	repair := "vault write " + s.path("config") + " <SETTING>=<VALUE>  # or remove the cause that the error names\n" + backup
	switch {
	case s.Rival:
		c.add(severity, "backup_failing", s.rivalFix(), "%s", s.Problem)
		return
	case s.Failing:
		c.add(Warning, "backup_failing", repair, "%s", s.Problem)
	}
	switch {
	case s.Taken.IsZero() && !s.Failing:
		c.add(Unknown, "backup_not_rehearsed", rerun, "The schedule %q is taking its first snapshot", s.Name)
	case s.Taken.IsZero():
		c.add(severity, "backup_stale", backup, "The schedule %q has not stored a snapshot yet", s.Name)
	case s.Stale:
		c.add(severity, "backup_stale", backup, "The last snapshot of the schedule %q is %s old, and the next is overdue", s.Name, duration(now.Sub(s.Taken)))
	case s.Rehearsing:
		c.add(Unknown, "backup_not_rehearsed", rerun, "The backup of the schedule %q is being rehearsed", s.Name)
	case s.Shared:
		c.add(severity, "backup_unrestorable", "vault write "+s.path("config")+" path_prefix=<NEW_PREFIX>",
			"The prefix of the schedule %q has snapshots of several clusters, so a restore would not choose one by itself", s.Name)
	case s.Unrestorable:
		c.add(severity, "backup_unrestorable", backup, "The backup of the schedule %q failed its rehearsal: %v", s.Name, s.Rehearsal)
	case s.Rehearsal != nil:
		c.add(Unknown, "backup_not_rehearsed", repair, "The backup of the schedule %q was not rehearsed: %v", s.Name, s.Rehearsal)
	}
}

// rivalFix offers both histories. Owners paste a whole fix, so a command that may choose the wrong one is a comment.
func (s Schedule) rivalFix() string {
	resume := "vault write -f " + s.path("resume")
	restore := "vault operator raft snapshot restore " + quote(s.RivalURL)
	if s.RivalAhead {
		return "vault operator raft snapshot load " + quote(s.RivalURL) + "  # to read its secrets with -snapshot-id\n" +
			"# Then replace this cluster's data: " + restore + "\n" +
			"# Or give up that snapshot's changes: " + resume
	}

	resume += "  # after you have stopped the other cluster, if there is one"
	if s.RivalURL == "" {
		return resume
	}
	return resume + "\n# Or replace this cluster's data: " + restore
}

// duration formats d in its largest fitting unit.
func duration(d time.Duration) string {
	switch {
	case d < 2*time.Minute:
		return plural(int(max(d, time.Second).Seconds()), "second")
	case d < 2*time.Hour:
		return plural(int(d.Minutes()), "minute")
	case d < 48*time.Hour:
		return plural(int(d.Hours()), "hour")
	}
	return plural(int(d.Hours()/24), "day")
}
