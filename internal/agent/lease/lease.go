// Package lease decides when to renew or replace a token or a leased secret.
package lease

import (
	"time"

	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/client/throttle"
)

// MaxRetryDelay is the longest delay between retries while the server is unreachable.
const MaxRetryDelay = 10 * time.Second

// Schedule tracks when a token or lease expires, and when it is due for renewal or replacement.
type Schedule struct {
	expiresAt time.Time // zero if the token or secret never expires
	due       time.Time
	granted   time.Duration
	threshold float64 // fraction of the TTL after which a non-renewable secret is replaced
	renewable bool
}

// New returns the schedule for a TTL in seconds. A TTL of 0 means no expiry. threshold is the fraction of the TTL after which a
// non-renewable token or secret is due for replacement.
func New(seconds int, renewable bool, threshold float64) *Schedule {
	l := &Schedule{threshold: threshold}
	l.Update(seconds, renewable)
	return l
}

// Update records a newly granted TTL. If the server grants a shorter TTL than before, the max TTL is near. Update then schedules
// a replacement instead of a renewal.
func (l *Schedule) Update(seconds int, renewable bool) {
	granted := throttle.Seconds(seconds)
	if granted == 0 && l.granted > 0 { // in a renewal response, a TTL of 0 means that no time is left
		l.expiresAt, l.due = time.Now(), time.Now()
		l.renewable = false
		return
	}

	capped := l.granted > 0 && granted < l.granted-time.Second // TTLs are whole seconds, so one less may be rounding
	l.granted = granted
	l.renewable = renewable && !capped

	fraction := l.threshold
	if l.renewable {
		fraction = 2.0 / 3
	}

	now := time.Now()
	l.expiresAt, l.due = time.Time{}, time.Time{}
	if granted > 0 {
		l.expiresAt = now.Add(granted)
		l.due = now.Add(remote.Jitter(time.Duration(fraction * float64(granted))))
	}
}

// ScheduleRetry schedules another attempt after a renewal that got no usable response.
func (l *Schedule) ScheduleRetry() {
	l.due = time.Now().Add(remote.Jitter(min(l.granted/20+time.Second, MaxRetryDelay)))
}

// Expired reports whether the TTL has run out.
func (l *Schedule) Expired() bool { return !l.expiresAt.IsZero() && time.Now().After(l.expiresAt) }

// Next returns a channel that fires when the token or secret is due for renewal. If renewable is false, the token or secret must
// be replaced instead. Without a TTL, the channel never fires.
func (l *Schedule) Next() (due <-chan time.Time, renewable bool) {
	if l.due.IsZero() {
		return make(chan time.Time), false
	}
	return time.After(time.Until(l.due)), l.renewable
}
