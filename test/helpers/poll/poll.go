// Package poll waits for a condition. Every wait has a deadline, so a broken test fails with its last error and does not hang.
package poll

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

// Timeout is the default deadline. It only stops a test that hangs, so it is long enough for a busy machine.
const Timeout = 2 * time.Minute

// Wait calls check until it returns nil. It gives up when ctx is done, or after [Timeout] if ctx has no deadline.
func Wait(ctx context.Context, check func(context.Context) error) error {
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, Timeout)
		defer cancel()
	}
	var last error
	for start := time.Now(); ; {
		err := check(ctx)
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil { // a check that the deadline interrupted says nothing about the cause
			last = err
		}
		// Short waits stay short, and long ones cost little CPU time.
		pause := min(max(time.Since(start)/10, time.Millisecond), 250*time.Millisecond)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return fmt.Errorf("gave up after %v: %w\nlast check: %w", time.Since(start).Round(time.Millisecond), context.Cause(ctx), last)
		}
	}
}

// Within fails the test unless check returns nil within limit. Pass [Timeout], unless the limit is what the test is about.
func Within(t testing.TB, limit time.Duration, check func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit) // t.Context is canceled before cleanup functions run
	defer cancel()
	if err := Wait(ctx, func(context.Context) error { return check() }); err != nil {
		t.Fatal(err)
	}
}

// Until fails the test unless done returns true within [Timeout].
func Until(t testing.TB, what string, done func() bool) {
	t.Helper()
	Within(t, Timeout, func() error {
		if !done() {
			return errors.New("still waiting for: " + what)
		}
		return nil
	})
}
