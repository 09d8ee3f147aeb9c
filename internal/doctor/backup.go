package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// maxBehind is how long a change may wait for its off-site backup, whatever the schedule's interval. It allows a daily schedule.
const maxBehind = 25 * time.Hour

func (s Schedule) path(route string) string {
	return quote("sys/storage/raft/snapshot-auto/" + route + "/" + s.Name)
}

func (s Schedule) isUsable() bool { return !s.Stale && s.Rehearsal == nil && !s.hasRivals() }

// prefer returns the schedules that match, or all if none does.
func prefer(all []Schedule, matches func(Schedule) bool) []Schedule {
	if !slices.ContainsFunc(all, matches) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(s Schedule) bool { return !matches(s) })
}

func (f Facts) checkBackup(c *Check) {
	offsite := slices.DeleteFunc(slices.Clone(f.Schedules), func(s Schedule) bool { return f.locate(s).placement == inside })
	usableOffsite := slices.DeleteFunc(slices.Clone(offsite), func(s Schedule) bool { return !s.isUsable() })
	for _, s := range f.Schedules {
		severity := Warning
		if len(usableOffsite) == 0 || f.isKitSchedule(s) {
			severity = Critical
		}
		s.checkRivals(c)
		f.checkSchedule(c, s, severity)
		f.checkWeakened(c, s)
	}

	if len(offsite) == 0 {
		f.addBackupMissing(c)
	}
	if len(usableOffsite) == 0 {
		return
	}

	candidates := prefer(usableOffsite, func(s Schedule) bool { return s.RestoreBlock == nil })
	candidates = prefer(candidates, func(s Schedule) bool { return f.locate(s).placement == outside })
	best := slices.MaxFunc(candidates, func(a, b Schedule) int { return a.Taken.Compare(b.Taken) })

	where := f.locate(best)
	if where.placement == unclear {
		fix := "# If the bucket would survive the loss of every node, confirm that. Otherwise, see docs/operations/backup.md\n" +
			best.confirmFix()
		c.add(Warning, "backup_location_unconfirmed", fix, "%s may be inside the cluster. %s", best.describeBucket(), where.reason)
	}

	if best.Behind > maxBehind {
		c.add(Warning, "backup_behind", "vault write "+best.path("config")+" on_change=10s",
			"Changes have waited %s for an off-site backup", timing.Describe(best.Behind))
	}
	for _, s := range usableOffsite {
		s.checkDelay(c, f.isRecommended(s))
	}
	f.checkRestoreBlock(c, best)

	keys := f.restoreKeys()
	if keys == "" {
		c.addEffect(f.missingKeyCause(), f.noSealSeverity(), "backup_unrestorable", sealsStatus,
			"No working seal could decrypt a snapshot on a new machine")
	}
	c.Summary = fmt.Sprintf("%s %s The last rehearsal passed %s ago. A restore needs %s. Keep a copy of the bucket's credentials too.",
		best.describe(f.Now)+best.Retention.describe(f.Now), where.reason, timing.Describe(f.Now.Sub(best.Rehearsed)), keys)
}

func (f Facts) addBackupMissing(c *Check) {
	var message strings.Builder
	message.WriteString("There is no off-site backup: no schedule writes to a bucket outside the cluster.")
	var fix strings.Builder
	fix.WriteString(f.addOffsiteFix())
	for _, s := range f.Schedules {
		if s.Bucket != "" {
			fmt.Fprintf(&message, " %s is inside. %s", s.describeBucket(), f.locate(s).reason)
			fix.WriteString("\n# Or, if that address only forwards to another site: " + s.confirmFix())
		}
	}
	c.add(Critical, "backup_missing", fix.String(), "%s", message.String())
}

func (f Facts) checkRestoreBlock(c *Check, best Schedule) {
	// checkSchedule already reports a kit's schedule that is unusable.
	isReported := slices.ContainsFunc(f.Schedules, func(s Schedule) bool { return f.isKitSchedule(s) && !s.isUsable() })
	if best.RestoreBlock == nil || isReported {
		return
	}

	severity, subject := Warning, "restore block"
	if f.Recommended != "" && !best.RestorePinned { // the kit omits a time or a snapshot
		severity, subject = Critical, "recovery kit"
	}
	c.add(severity, "restore_misconfigured", f.restoreBlockFix(best),
		"The %s would not restore the newest off-site snapshot: %v", subject, best.RestoreBlock)
}

// restoreKeys names what decrypts a snapshot on a new machine, or is "" if nothing does.
func (f Facts) restoreKeys() string {
	var keys []string
	if seal, ok := f.findSeal(func(s Seal) bool { return s.unseals() && !s.PerNode }); ok {
		keys = append(keys, fmt.Sprintf("the key of the seal %q", seal.Name))
	}
	if f.Keys.SharesUnseal && !f.Keys.Discarded {
		keys = append(keys, f.Keys.describeShares())
	}
	return strings.Join(keys, ", or ")
}

// missingKeyCause returns the code of the critical finding whose repair would also decrypt a snapshot, or "".
func (f Facts) missingKeyCause() string {
	_, isBroken := f.findSeal(func(s Seal) bool { return s.Enrolled && !s.PerNode && s.Status == Critical })
	if isBroken && !slices.ContainsFunc(f.Members, Member.hasWorkingSeal) {
		return "seal_unhealthy"
	}
	return ""
}

func (s Schedule) describeBucket() string {
	if host := hostOf(s.Endpoint); host != "" {
		return fmt.Sprintf("The bucket %q at %s", s.Bucket, host)
	}
	return fmt.Sprintf("The bucket %q", s.Bucket)
}

func (s Schedule) describe(now time.Time) string {
	place := s.describeBucket()
	if age := now.Sub(s.Listed); age >= time.Minute {
		place += ", last checked " + timing.Describe(age) + " ago,"
	}

	content := "up to date"
	if s.Behind > 0 {
		content = timing.Describe(s.Behind) + " behind"
	}
	return fmt.Sprintf("%s is %s, except for tokens and leases of the last %s.", place, content, timing.Describe(now.Sub(s.Taken)))
}

func (s Schedule) checkDelay(c *Check, isRecommended bool) {
	if s.Delay == 0 {
		return
	}

	delay := s.Delay.Round(time.Minute)
	fix := fmt.Sprintf("vault write %s on_change=%.0fm  # accepts the delay; interval=2m shortens it instead, with 720 uploads a day",
		s.path("config"), delay.Minutes())
	if isRecommended { // a longer on_change would only lead to backup_weakened
		fix = "vault write " + s.path("config") + " interval=2m  # 720 uploads a day; or accept this warning"
	}
	c.add(Warning, "backup_behind", fix,
		"Changes wait up to %s for the schedule %q, far beyond its on_change. They are too frequent for snapshots this large or slow",
		timing.Describe(delay), s.Name)
}

// checkSchedule adds at most one finding. severity applies if the schedule has no usable backup.
func (f Facts) checkSchedule(c *Check, s Schedule, severity Status) {
	fix, cause := s.backupFix(), ""
	if s.Failing {
		fix, cause = f.repairFix(s), s.Problem
	}

	switch {
	case s.Paused:
		c.add(severity, "backup_paused", f.pauseFix(s), "%s", s.Problem)
	case s.hasRivals() && !s.Failing: // checkRivals has explained the rehearsal
	case s.Taken.IsZero() && !s.Failing:
		c.add(Unknown, "backup_not_rehearsed", rerun, "The schedule %q is taking its first snapshot", s.Name)
	case s.Taken.IsZero():
		c.add(severity, "backup_stale", fix, "The schedule %q has not stored a snapshot yet. %s", s.Name, cause)
	case s.Stale:
		c.add(severity, "backup_stale", fix, "The backup of the schedule %q is %s old, and the next is overdue. %s",
			s.Name, timing.Describe(f.Now.Sub(s.Taken)), cause)
	case s.Shared:
		c.add(severity, "backup_unrestorable", f.newPrefixFix(s),
			"The prefix of the schedule %q has snapshots of several clusters, so a restore would not choose one by itself. %s",
			s.Name, cause)
	case s.Unrestorable:
		c.add(severity, "backup_unrestorable", fix,
			"The backup of the schedule %q failed its rehearsal: %v. %s", s.Name, s.Rehearsal, cause)
	case s.Failing && s.Rehearsal != nil:
		c.add(Unknown, "backup_failing", fix, "%s. The earlier snapshots could not be checked", cause)
	case s.Failing:
		c.add(Warning, "backup_failing", fix, "%s", cause)
	case s.Rehearsing:
		c.add(Unknown, "backup_not_rehearsed", rerun, "The backup of the schedule %q is being rehearsed", s.Name)
	case s.Rehearsal != nil:
		c.add(Unknown, "backup_not_rehearsed", f.repairFix(s), "The backup of the schedule %q was not rehearsed: %v", s.Name, s.Rehearsal)
	}
}
