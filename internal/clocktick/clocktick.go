// Package clocktick aligns periodic work to the clock. Waking a process costs more than most of that work, so all loops of a server wake at
// the same moments (go run ./test/bench -idle).
package clocktick

import "time"

// Until returns the time to the next multiple of period on the clock: more than 0, and at most period.
func Until(period time.Duration) time.Duration {
	now := time.Now()
	return now.Truncate(period).Add(period).Sub(now)
}

// Next returns a channel that receives at the next multiple of period.
func Next(period time.Duration) <-chan time.Time { return time.After(Until(period)) }
