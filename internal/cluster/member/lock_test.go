package member

import (
	"context"
	"testing"
)

func TestCanceledCallerDoesNotGetAFreeLock(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	// A select would pick either case at random.
	for range 100 {
		if _, err := NewLock().Acquire(ctx); err == nil {
			t.Fatal("a canceled caller got the lock")
		}
	}
}
