package lease

import (
	"context"
	"testing"

	"github.com/strongroom/strongroom/internal/storage"
)

func TestExpiryRetriesConflictsWithoutLimit(t *testing.T) {
	conflicts := 2 * storage.MaxAttempts
	err := expireTogether(t.Context(), storage.NewMem(), []Item{{}}, func(context.Context, *storage.Tx, Item) error {
		if conflicts == 0 {
			return nil
		}
		conflicts--
		return storage.ErrConflict
	})
	if err != nil || conflicts != 0 {
		t.Errorf("got %v with %d conflicts left", err, conflicts)
	}
}
