// Package rotation holds what the engines that rotate external passwords share (ADR 27):
// the retry schedule, checks for delayed changes, and locks by name.
package rotation

import (
	"context"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

const (
	// MinPeriod is the shortest rotation_period.
	MinPeriod = 5 * time.Second
	// MaxBackoff is the longest wait between two attempts to rotate a password or to revoke a lease.
	// It bounds how long a credential stays valid after its system has recovered.
	MaxBackoff   = 2 * time.Minute
	firstBackoff = 10 * time.Second
)

// Backoff returns how long to wait after that many failed attempts.
func Backoff(tries int) time.Duration {
	return timing.Backoff(tries-1, firstBackoff, MaxBackoff)
}

// Locks is a set of mutexes by name. The zero value is ready to use.
type Locks struct{ held sync.Map }

// Take waits for the named lock until ctx is done, and returns the function that releases it.
func (l *Locks) Take(ctx context.Context, name string) (release func(), err error) {
	mine := make(chan struct{})
	for {
		holder, busy := l.held.LoadOrStore(name, mine)
		if !busy {
			return func() {
				l.held.Delete(name)
				close(mine)
			}, nil
		}

		select {
		case <-holder.(chan struct{}):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
