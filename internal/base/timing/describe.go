package timing

import (
	"fmt"
	"time"
)

// Describe returns d in its largest unit that gives at least 2, such as "90 minutes". It is at least "1 second".
func Describe(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < 2*time.Second:
		return "1 second"
	case d < 2*time.Minute:
		return fmt.Sprintf("%d seconds", d/time.Second)
	case d < 2*time.Hour:
		return fmt.Sprintf("%d minutes", d/time.Minute)
	case d < 2*day:
		return fmt.Sprintf("%d hours", d/time.Hour)
	}
	return fmt.Sprintf("%d days", d/day)
}
