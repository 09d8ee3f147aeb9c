// Package timing has the cancellable sleep, the exponential backoff and the ticks of periodic work.
package timing

import (
	"context"
	"math"
	"time"
)

// Sleep waits for d. It returns false if ctx is done first.
func Sleep(ctx context.Context, d time.Duration) bool {
	return SleepOrWake(ctx, d, nil)
}

// SleepOrWake is like Sleep, but returns true early if it receives from wake.
func SleepOrWake(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()

	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
	case <-wake:
	}
	return true
}

// NoLimit is the limit of a backoff that keeps doubling.
const NoLimit time.Duration = math.MaxInt64

// Backoff returns first, doubled n times, but at most limit. A negative n is treated as 0.
func Backoff(n int, first, limit time.Duration) time.Duration {
	n = max(n, 0)
	if first > limit>>n { // unlike first<<n, this cannot overflow
		return limit
	}
	return first << n
}

// NextBackoff returns twice the previous delay, but at least first and at most limit.
func NextBackoff(previous, first, limit time.Duration) time.Duration {
	return min(max(Backoff(1, previous, limit), first), limit)
}

// UntilTick returns the time to the next multiple of period on the clock: more than 0, and at most period.
// Waking a process costs more than most periodic work, so all loops of a server wake at the same moments (go run ./test/bench -idle).
func UntilTick(period time.Duration) time.Duration {
	now := time.Now()
	return now.Truncate(period).Add(period).Sub(now)
}

// NextTick returns a channel that receives at the next multiple of period.
func NextTick(period time.Duration) <-chan time.Time { return time.After(UntilTick(period)) }
