// Package builddate derives a lower bound for the wall clock from the date of a build.
package builddate

import "time"

// beforeFirstRelease is for a build that has no date, or the one that a reproducible build has made up.
var beforeFirstRelease = time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)

// Earliest returns a date that has certainly passed. It allows a day for the clock of the machine that made the commit.
func Earliest(built time.Time) time.Time {
	if built.After(beforeFirstRelease) {
		return built.Add(-24 * time.Hour)
	}
	return beforeFirstRelease
}
