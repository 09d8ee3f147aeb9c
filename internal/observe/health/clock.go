package health

import (
	"fmt"
	"time"
)

const (
	// ClockLayout formats the time in a message about a clock.
	ClockLayout = "2006-01-02 15:04 MST"
	// ClockCommand corrects a machine's clock.
	ClockCommand = "sudo timedatectl set-ntp true"
	// ClockCure ends a message about a wrong clock.
	ClockCure = `Correct every clock that is wrong, for example with "` + ClockCommand + `". No restart is needed.`
)

// DescribeSpan rounds the size of a clock's error to days, hours or minutes.
func DescribeSpan(d time.Duration) string {
	const day = 24 * time.Hour

	switch d = d.Abs(); {
	case d >= 2*day:
		return fmt.Sprintf("%d days", d.Round(day)/day)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d hours", d.Round(time.Hour)/time.Hour)
	}
	return fmt.Sprintf("%d minutes", (d+time.Minute-1)/time.Minute)
}

// DescribeClockJump returns a sentence about a jump of the whole cluster's clock, or "" if that is small enough for a correction or
// for downtime.
func DescribeClockJump(offset time.Duration, now time.Time) string {
	const maxSetback, maxDowntime = 90 * time.Minute, 30 * 24 * time.Hour

	shows := now.UTC().Format(ClockLayout)
	switch {
	case offset < -maxSetback:
		return fmt.Sprintf("The clock went back by %s, and shows %s.", DescribeSpan(offset), shows)
	case offset > maxDowntime:
		return fmt.Sprintf("The clock went forward by %s, or the data was unused that long. It shows %s.", DescribeSpan(offset), shows)
	}
	return ""
}
