// Package timing has the cancellable sleep and the exponential backoff.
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
