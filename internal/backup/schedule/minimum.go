package schedule

import (
	"slices"
	"time"
)

// maxGap is the most that the time between two snapshots adds to the age of older ones. A longer gap may be a jump of the clock.
const maxGap = 24 * time.Hour

// protected returns the URLs of the snapshots that the server's minimum retention keeps. all is in Raft log order, newest first.
//
// A token can write the plan and its status, so this depends on neither. It keeps the first snapshot of each period, unlike
// Thinning: the last would be one from after the damage. The history ends with the first snapshot that is older than minimum.
func protected(all []Snapshot, minimum time.Duration, how pruning) map[string]bool {
	own := slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return !s.Own })
	if minimum <= 0 || len(own) == 0 {
		return nil
	}

	urls := map[string]bool{}
	var age time.Duration
	reached := own[0].Created
	for i, s := range own {
		// Only a date before all later ones adds to the age, so a clock that jumps back and forth counts once.
		if s.Created.Before(reached) {
			age += min(reached.Sub(s.Created), maxGap)
			reached = s.Created
		}

		period := protectedPeriod(age, how)
		isOldest := i == len(own)-1
		startsPeriod := isOldest || !own[i+1].Created.Truncate(period).Equal(s.Created.Truncate(period))
		if !startsPeriod {
			continue
		}

		urls[s.URL] = true
		if age >= minimum {
			break
		}
	}
	return urls
}

// protectedPeriod returns the length of the periods whose first snapshot is protected at an age.
// Each length divides the next, so a snapshot that a longer period needs has survived the shorter ones.
func protectedPeriod(age time.Duration, how pruning) time.Duration {
	switch {
	case age >= 48*time.Hour:
		return 6 * time.Hour
	case age >= time.Hour:
		return time.Hour
	case how != routine: // a flood of snapshots must not keep the store full
		return time.Minute
	}
	return time.Millisecond // every snapshot
}

// spareProtected returns expired without the snapshots that the minimum retention keeps.
func (a *attempt) spareProtected(expired []Snapshot, how pruning) []Snapshot {
	urls := protected(a.describe(), a.MinRetention, how)
	return slices.DeleteFunc(expired, func(s Snapshot) bool { return urls[s.URL] })
}
