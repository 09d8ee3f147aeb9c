package httpapi

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// deadline is a lazy context.WithDeadline. It starts its timer only when something waits on it, which most
// reads never do (BenchmarkKVRead).
type deadline struct {
	parent context.Context
	at     time.Time
	limit  time.Duration // see timing.RequestLimit

	mu       sync.Mutex  // guards start and release
	released atomic.Bool // release was called
	started  atomic.Bool // inner and cancel are set
	inner    context.Context
	cancel   context.CancelFunc
}

// start returns the real context, and creates it on the first call.
func (d *deadline) start() context.Context {
	if d.started.Load() {
		return d.inner
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.started.Load() {
		d.inner, d.cancel = context.WithDeadline(d.parent, d.at)
		if d.released.Load() {
			d.cancel()
		}
		d.started.Store(true)
	}
	return d.inner
}

// release cancels the context and stops its timer.
func (d *deadline) release() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.released.Store(true)
	if d.started.Load() {
		d.cancel()
	}
}

// Deadline implements context.Context.
func (d *deadline) Deadline() (time.Time, bool) {
	if at, ok := d.parent.Deadline(); ok && at.Before(d.at) {
		return at, true
	}
	return d.at, true
}

// Done implements context.Context.
func (d *deadline) Done() <-chan struct{} { return d.start().Done() }

// Err implements context.Context.
func (d *deadline) Err() error {
	isLazy := !d.started.Load() && !d.released.Load()
	if isLazy && d.parent.Err() == nil && time.Until(d.at) > 0 {
		return nil
	}
	return d.start().Err()
}

// Value implements context.Context. Derived contexts find the real context through it, so they need no goroutine.
func (d *deadline) Value(key any) any {
	if _, ok := key.(timing.RequestLimitKey); ok {
		return d.limit
	}
	if d.started.Load() {
		return d.inner.Value(key)
	}
	return d.parent.Value(key)
}
