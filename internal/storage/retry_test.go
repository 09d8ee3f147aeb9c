package storage

import (
	"context"
	"errors"
	"testing"
)

func TestRetryContinuesUntilCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	const want = 100 * MaxAttempts
	attempts := 0
	err := Retry(ctx, func() error {
		attempts++
		if attempts == want {
			cancel()
		}
		return ErrConflict
	})
	if !errors.Is(err, context.Canceled) || attempts != want {
		t.Errorf("got %v after %d attempts, want cancellation after %d", err, attempts, want)
	}
}
