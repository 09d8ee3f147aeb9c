package doctor

import (
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

const (
	// showRestoreFor is how long the report describes a restore.
	showRestoreFor = 7 * 24 * time.Hour
	// warnOfRestoreFor is short, because the owner may have chosen the old snapshot, and a warning stops the heartbeat.
	warnOfRestoreFor = 24 * time.Hour
)

// Restore is the cluster's latest restore or rollback. It is zero if there was none.
type Restore struct {
	Taken    time.Time // of the snapshot
	Restored time.Time
}

// isWithin also bounds a time in the future, from a clock that was ahead.
func (r Restore) isWithin(d time.Duration, now time.Time) bool {
	return !r.Restored.IsZero() && now.Sub(r.Restored).Abs() < d
}

func (r Restore) describe(now time.Time) string {
	text := fmt.Sprintf("The data was restored %s ago, from a snapshot taken at %s",
		timing.Describe(now.Sub(r.Restored)), r.Taken.UTC().Format(time.RFC3339))
	if r.Taken.After(r.Restored) {
		return text + ". Its age is unknown, because a clock was wrong."
	}
	return text + ", which was then " + timing.Describe(r.Restored.Sub(r.Taken)) + " old."
}

// WithRestore describes a recent restore, whatever the findings are.
func (r Report) WithRestore(last Restore) Report {
	if last.isWithin(showRestoreFor, r.CheckedAt) {
		r.Restore = last.describe(r.CheckedAt)
	}
	return r
}

// UnmarkedLocation is a bucket's prefix or a directory that the backups have left, and that has no marker.
type UnmarkedLocation struct {
	URL, Endpoint string
	Error         string // "" until the first attempt has failed
}

// checkOutdatedData reports old data that a restore has used, or would use.
func (f Facts) checkOutdatedData(c *Check) {
	last := f.LastRestore
	if age := last.Restored.Sub(last.Taken); age > maxBehind && last.isWithin(warnOfRestoreFor, f.Now) {
		c.add(Warning, "restored_old_snapshot",
			"# Check other buckets and recovery kits for a newer snapshot, before clients write here. If you chose this one, wait a day\n"+rerun,
			"This cluster was restored from a snapshot that was %s old, and lacks any changes from that period", timing.Describe(age))
	}

	for _, l := range f.UnmarkedLocations {
		place := l.URL
		if l.Endpoint != "" {
			place += " at " + l.Endpoint
		}

		if l.Error == "" {
			c.add(Unknown, "backup_move_unmarked", rerun, "The backups have moved, and %s is being marked as outdated", place)
			continue
		}
		c.add(Warning, "backup_move_unmarked",
			"# Let the server write there again: it retries hourly, for a week. Or replace every recovery kit that names that location\n"+rerun,
			"The backups have moved, but no marker could be left in %s. A restore from there would use outdated data without asking: %s",
			place, l.Error)
	}
}
