package stale

import (
	"errors"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
)

func TestCommitRetriesUpToTheCommonLimit(t *testing.T) {
	attempts := 0
	err := commit(t.Context(), storage.NewMem(), func(*storage.Tx) error {
		attempts++
		return storage.ErrConflict
	})
	if !errors.Is(err, storage.ErrConflict) || attempts != storage.MaxAttempts {
		t.Errorf("got %v after %d attempts, want a conflict after %d", err, attempts, storage.MaxAttempts)
	}
}
