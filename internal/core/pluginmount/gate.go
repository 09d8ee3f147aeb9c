package pluginmount

import (
	"context"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// drainTimeout bounds how long a plugin can delay a step-down, a seal or a shutdown.
const drainTimeout = 10 * time.Second

// Gate tracks each plugin call until its result is stored. A node drains the calls before it steps down, because a secret would otherwise
// be left without a lease. The zero Gate is open. Safe for concurrent use.
// Renewals, revocations and rotations are not tracked: their lease or password is already stored, so they are safe to interrupt.
type Gate struct {
	mu       sync.Mutex
	calls    map[string]int // by the UUID of their mount
	drains   int
	deadline time.Time     // of the current drains
	err      error         // set by close
	changed  chan struct{} // closed at the next change; nil if nobody waits
}

// Enter tracks a call until leave is called. During a drain, it waits for the drain to finish and returns storage.ErrNotLeader, so that
// the request is retried on the active node.
func (g *Gate) Enter(ctx context.Context, mountUUID string) (leave func(), err error) {
	g.mu.Lock()
	defer g.mu.Unlock()

	draining := g.drains > 0
	if err := g.await(ctx, func() bool { return g.drains == 0 || g.err != nil }); err != nil {
		return nil, err
	}
	if g.err != nil {
		return nil, g.err
	}
	if draining {
		return nil, storage.ErrNotLeader
	}

	if g.calls == nil {
		g.calls = map[string]int{}
	}
	g.calls[mountUUID]++

	return func() {
		g.update(func() {
			g.calls[mountUUID]--
			if g.calls[mountUUID] == 0 {
				delete(g.calls, mountUUID)
			}
		})
	}, nil
}

// Drain blocks new calls until resume is called, and waits for those in flight. Overlapping drains share one timeout.
func (g *Gate) Drain(ctx context.Context) (resume func()) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.drains++
	if g.drains == 1 {
		g.deadline = time.Now().Add(drainTimeout)
	}

	ctx, cancel := context.WithDeadline(ctx, g.deadline)
	defer cancel()
	_ = g.await(ctx, func() bool { return len(g.calls) == 0 }) // an interrupted call logs its own error

	return func() { g.update(func() { g.drains-- }) }
}

// close makes Enter fail with err.
func (g *Gate) close(err error) { g.update(func() { g.err = err }) }

// closedError returns the error that close was given, or nil. It takes precedence over the error of a call that the closing interrupted.
func (g *Gate) closedError() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.err
}

func (g *Gate) idle(mountUUID string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.calls[mountUUID] == 0
}

func (g *Gate) update(change func()) {
	g.mu.Lock()
	defer g.mu.Unlock()

	change()
	if g.changed != nil {
		close(g.changed)
		g.changed = nil
	}
}

// await waits until done returns true. The caller holds g.mu, which await releases while it waits.
func (g *Gate) await(ctx context.Context, done func() bool) error {
	for !done() {
		if ctx.Err() != nil {
			return ctx.Err()
		}

		if g.changed == nil {
			g.changed = make(chan struct{})
		}
		changed := g.changed

		g.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		g.mu.Lock()
	}
	return nil
}
