// Package lease knows when a token, or a secret that is lent, is to be renewed or replaced.
package lease

import (
	"time"

	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/operator/throttle"
)

// MaxRetryDelay lies between two looks whether a server is back.
const MaxRetryDelay = 10 * time.Second

// Schedule is the time that a server grants, and goes on granting.
type Schedule struct {
	expiresAt time.Time // zero: never
	due       time.Time
	granted   time.Duration
	threshold float64 // of what cannot be renewed
	renewable bool
}

// New is the life of what was granted for some seconds; 0 is for ever. What cannot be renewed is due for a replacement at a share of its time, threshold.
func New(seconds int, renewable bool, threshold float64) *Schedule {
	l := &Schedule{threshold: threshold}
	l.Update(seconds, renewable)
	return l
}

// Update notes what was granted. Less than before means that the end is near which no renewal moves: a replacement comes next.
func (l *Schedule) Update(seconds int, renewable bool) {
	granted := throttle.Seconds(seconds)
	if granted == 0 && l.granted > 0 { // from a renewal, 0 means that no time is left
		l.expiresAt, l.due, l.renewable = time.Now(), time.Now(), false
		return
	}
	capped := l.granted > 0 && granted < l.granted-time.Second
	l.granted, l.renewable = granted, renewable && !capped
	fraction := l.threshold
	if l.renewable {
		fraction = 2.0 / 3
	}
	now := time.Now()
	l.expiresAt, l.due = time.Time{}, time.Time{}
	if granted > 0 {
		l.expiresAt, l.due = now.Add(granted), now.Add(remote.Jitter(time.Duration(fraction*float64(granted))))
	}
}

// ScheduleRetry is after a renewal that got no answer.
func (l *Schedule) ScheduleRetry() {
	l.due = time.Now().Add(remote.Jitter(min(l.granted/20+time.Second, MaxRetryDelay)))
}

// Expired is whether the end has come.
func (l *Schedule) Expired() bool { return !l.expiresAt.IsZero() && time.Now().After(l.expiresAt) }

// Next is when to renew, or to replace what cannot be renewed. What never ends is never due.
func (l *Schedule) Next() (due <-chan time.Time, renewable bool) {
	if l.due.IsZero() {
		return make(chan time.Time), false
	}
	return time.After(time.Until(l.due)), l.renewable
}
