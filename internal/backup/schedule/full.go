package schedule

import (
	"fmt"
)

// fullAdvice says what to do about a full store. It never advises turning off on_change, which would delay every backup.
func (a *attempt) fullAdvice() string {
	all := a.describe()
	kept := protected(all, a.MinRetention, toRetain)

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

	if own > 0 && len(kept) == own {
		return advice + ". No change to the schedule frees space, because the server's snapshot_min_retention keeps all its snapshots"
	}
	if own <= 1 { // the newest always remains
		return advice
	}

	advice += ". If you cannot add space, lower retain and the retain_* parameters, which shortens the history"
	if a.plan.OnChange > 0 {
		advice += ". Leave on_change on, or changes wait a whole interval for their backup"
	}
	return advice
}
