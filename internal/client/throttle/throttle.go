// Package throttle keeps clients out of tight loops. The operator, the agent and the CSI binaries schedule work from server responses,
// which can be wrong: a one-second TTL, a skewed clock, a flood of events. A Limiter sets a minimum delay for each such schedule. It uses
// only the process's monotonic clock and memory, so no response or lost status can shorten the delay.
package throttle

import (
	"context"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// Policy limits how often one action repeats. A repeat is early if it is requested less than Quiet after the previous one. The first Burst
// early repeats run at once. After that, the delay doubles each time, up to Max. Only early repeats wait.
type Policy struct {
	Quiet time.Duration
	Burst int
	Max   time.Duration
}

// Issues is the policy for the certificates and credentials of one secret.
func Issues() Policy { return Policy{Quiet: 3 * time.Second, Burst: 3, Max: 5 * time.Minute} }

// Logins is the policy for the successful logins of one identity. The caller backs off after failed ones.
func Logins() Policy { return Policy{Quiet: 3 * time.Second, Burst: 5, Max: 30 * time.Second} }

// Restarts is the policy for restarting a workload, or running a command, after a change.
func Restarts() Policy { return Policy{Quiet: 30 * time.Second, Burst: 5, Max: 30 * time.Second} }

// Reads is the policy for any attempt to sync one secret.
func Reads() Policy { return Policy{Quiet: 100 * time.Millisecond, Burst: 20, Max: time.Second} }

// Limiter applies a Policy to one action. It is not safe for concurrent use.
type Limiter struct {
	Policy
	last        time.Time // of the previous action; zero: there was none
	requestedAt time.Time // of the first request since then; zero: there was none
	strikes     int       // early repeats that quiet periods have not cancelled
}

// Delay requests the action, and returns how long it must wait. If the result is 0, perform the action and call Record.
func (l *Limiter) Delay() time.Duration {
	now := time.Now()
	if l.requestedAt.IsZero() {
		l.requestedAt = now
	}

	if !l.isEarlyRepeat() || l.strikes < l.Burst {
		return 0
	}
	return max(0, l.last.Add(l.minInterval()).Sub(now))
}

// Wait is Delay for callers that can block. It returns false if ctx is done.
func (l *Limiter) Wait(ctx context.Context) bool {
	if delay := l.Delay(); delay > 0 {
		timing.Sleep(ctx, delay)
	}
	return ctx.Err() == nil
}

// Record notes that the action happened.
func (l *Limiter) Record() {
	now := time.Now()
	if l.requestedAt.IsZero() {
		l.requestedAt = now
	}

	switch {
	case l.idle():
		l.strikes = 0
	case !l.isEarlyRepeat(): // each whole quiet period cancels one strike
		quietPeriods := int(l.requestedAt.Sub(l.last) / l.Quiet)
		l.strikes = max(0, l.strikes-quietPeriods)
	case l.strikes < l.Burst || l.minInterval() < l.Max: // strikes stop growing once the delay has reached Max
		l.strikes++
	}

	l.last = now
	l.requestedAt = time.Time{}
}

func (l *Limiter) isEarlyRepeat() bool {
	return !l.last.IsZero() && l.requestedAt.Sub(l.last) < l.Quiet
}

// minInterval is the minimum interval between actions after the burst.
func (l *Limiter) minInterval() time.Duration {
	return timing.Backoff(l.strikes-l.Burst, min(l.Quiet, time.Second), l.Max)
}

// idle reports whether the last action is so old that its strikes no longer apply.
func (l *Limiter) idle() bool { return l.last.IsZero() || time.Since(l.last) > 4*l.Max }

// Group holds one Limiter for each key, and drops idle ones. It is safe for concurrent use.
type Group[K comparable] struct {
	policy Policy

	mu       sync.Mutex
	limiters map[K]*Limiter
	pruned   time.Time
}

// NewGroup returns an empty Group.
func NewGroup[K comparable](policy Policy) *Group[K] {
	return &Group[K]{policy: policy, limiters: map[K]*Limiter{}}
}

// Delay is Limiter.Delay for the action of key.
func (g *Group[K]) Delay(key K) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	if l := g.limiters[key]; l != nil {
		return l.Delay()
	}
	return 0
}

// Reset forgets the earlier actions of key.
func (g *Group[K]) Reset(key K) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.limiters, key)
}

// Record is Limiter.Record for the action of key.
func (g *Group[K]) Record(key K) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if time.Since(g.pruned) > g.policy.Max {
		g.pruned = time.Now()
		for other, l := range g.limiters {
			if l.idle() {
				delete(g.limiters, other)
			}
		}
	}

	if g.limiters[key] == nil {
		g.limiters[key] = &Limiter{Policy: g.policy}
	}
	g.limiters[key].Record()
}

// Seconds converts a TTL from a response. Negative values become 0. Huge ones become ten years, so that arithmetic on the
// result cannot overflow into the past.
func Seconds[T int | int64](n T) time.Duration {
	const tenYears = 10 * 365 * 24 * 60 * 60
	return time.Duration(min(max(int64(n), 0), tenYears)) * time.Second
}
