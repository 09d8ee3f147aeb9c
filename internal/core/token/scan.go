package token

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// VisitValid calls visit for each valid service token of records, except wrapping tokens. It stops at the first error.
func VisitValid(ctx context.Context, store storage.Store, records *Records, mounts Mounts, visit func(*Token) error) error {
	return storage.Begin(store).View(records.recordKey("")).Visit(ctx, func(_ string, value []byte) error {
		t, err := decode(value)
		if err != nil {
			return err
		}
		if t.Wraps || t.expiredAt(time.Now()) {
			return nil
		}

		_, err = records.checkAncestry(ctx, storage.Begin(store), t, mounts)
		if err == ErrInvalid {
			return nil
		}
		if err != nil {
			return err
		}
		return visit(t)
	})
}
