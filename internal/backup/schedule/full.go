package schedule

import (
	"fmt"
)

// fullAdvice says what to do about a full store. It never advises turning off on_change, which would delay every backup.
func (a *attempt) fullAdvice() string {
	all := a.describe()

	var own int
	var ownBytes, otherBytes int64
	for i, s := range all {
		switch {
		case s.Own:
			own++
			ownBytes += s.Size
		case !a.listing.Snapshots[i].Deleted():
			otherBytes += s.Size
		}
	}

	advice := fmt.Sprintf("Add space, and backups continue by themselves. This schedule's snapshots take %d bytes", ownBytes)
	if otherBytes > 0 && a.plan.LocalMaxSpace == 0 {
		advice += fmt.Sprintf(", and others in the same place, which it never prunes, take %d", otherBytes)
	}

	if !a.canFreeSpace(all) {
		return advice + a.explainKept(all, own)
	}

	advice += ". If you cannot add space, lower retain and the retain_* parameters, which shortens the history"
	if a.plan.OnChange > 0 {
		advice += ". Leave on_change on, or changes wait a whole interval for their backup"
	}
	return advice
}

// canFreeSpace reports whether the lowest retention that a token may set would delete a snapshot.
func (a *attempt) canFreeSpace(all []Snapshot) bool {
	lowest := a.plan
	lowest.Retain = 1
	lowest.Thinning = Thinning{}
	if lowest.OnChange > 0 {
		lowest.Thinning.Recent = MinRecent
	}
	return len(a.spareProtected(lowest.expired(all, toRetain), toRetain)) > 0
}

// explainKept names what keeps the plan's own snapshots even at the lowest retention.
func (a *attempt) explainKept(all []Snapshot, own int) string {
	const start = ". No change to the retention frees space, because "
	const minimum = "the server's snapshot_min_retention keeps "
	recent := fmt.Sprintf("retain_recent cannot be less than %.0fm", MinRecent.Minutes())

	switch kept := len(protected(all, a.MinRetention, toRetain)); {
	case kept > 0 && kept == own:
		return start + minimum + "all its snapshots"
	case own <= 1: // the newest always remains
		return ""
	case kept == 0:
		return start + recent
	case a.plan.OnChange > 0:
		return fmt.Sprintf("%s%s%d of its %d snapshots, and %s", start, minimum, kept, own, recent)
	}
	return start + minimum + "all but the newest"
}
