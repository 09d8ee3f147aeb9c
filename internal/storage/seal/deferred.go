package seal

import (
	"context"
	"fmt"
	"io"
	"sync"
)

// Renewer is a seal with credentials that expire.
type Renewer interface {
	// Renew keeps the credentials valid until ctx is done, and reports each failure.
	Renew(ctx context.Context, report func(error))
}

// Deferred is a seal that could not be created at startup, for example because its key file was missing.
// Each use retries, so that one of several seals never keeps a server from starting.
type Deferred struct {
	kind  string
	open  func() (Auto, error)
	ready chan struct{} // closed once auto is set

	mu       sync.Mutex
	auto     Auto
	closed   bool
	isMember MemberCheck // nil outside a node
}

// NewDeferred returns a seal that calls open on each use until it succeeds.
func NewDeferred(kind string, open func() (Auto, error)) *Deferred {
	return &Deferred{kind: kind, open: open, ready: make(chan struct{})}
}

// Get returns the underlying seal, or ErrSettings if it cannot be created.
func (d *Deferred) Get() (Auto, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.closed { // a call that races with a reload must not start a process that nobody would stop
		return nil, fmt.Errorf("%w: a configuration reload has replaced the seal; try again", ErrUnreachable)
	}

	if d.auto == nil {
		auto, err := d.open()
		if err != nil {
			return nil, fmt.Errorf("%w: %v", ErrSettings, err)
		}
		if d.isMember != nil {
			SetMemberCheck(auto, d.isMember)
		}
		d.auto = auto
		close(d.ready)
	}
	return d.auto, nil
}

func (d *Deferred) Type() string { return d.kind }

func (d *Deferred) Wrap(ctx context.Context, key []byte) ([]byte, error) {
	auto, err := d.Get()
	if err != nil {
		return nil, err
	}
	return auto.Wrap(ctx, key)
}

func (d *Deferred) Unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	auto, err := d.Get()
	if err != nil {
		return nil, err
	}
	return auto.Unwrap(ctx, wrapped)
}

func (d *Deferred) Stale(ctx context.Context, wrapped []byte) (bool, error) {
	auto, err := d.Get()
	if err != nil {
		return false, err
	}
	return auto.Stale(ctx, wrapped)
}

// Check implements Checker.
func (d *Deferred) Check(ctx context.Context) error {
	auto, err := d.Get()
	if err != nil {
		return err
	}
	return CheckNextStart(ctx, auto)
}

// Renew waits until the seal is created, and then renews its credentials.
func (d *Deferred) Renew(ctx context.Context, report func(error)) {
	select {
	case <-ctx.Done():
	case <-d.ready:
		if r, ok := d.auto.(Renewer); ok {
			r.Renew(ctx, report)
		}
	}
}

// Close closes the underlying seal, if any, and fails later calls.
func (d *Deferred) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.closed = true
	if c, ok := d.auto.(io.Closer); ok {
		return c.Close()
	}
	return nil
}
