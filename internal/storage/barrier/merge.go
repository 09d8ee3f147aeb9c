package barrier

import (
	"context"

	"github.com/strongroom/strongroom/internal/storage"
)

// Merge implements storage.Merger. Like Apply, it checks the keyring's version, so a concurrent rotation is a conflict.
func (b *Barrier) Merge(ctx context.Context, m storage.Merge) error {
	if b.Sealed() {
		return ErrSealed
	}
	r, err := b.refresh(ctx)
	if err != nil {
		return err
	}

	plain := m.Puts
	m.Checks = r.sealBatch(storage.Batch{Checks: m.Checks}).Checks
	m.Puts = func(yield func(storage.Write, error) bool) {
		for w, err := range plain {
			if err != nil {
				yield(w, err)
				return
			}
			if b.Sealed() {
				yield(w, ErrSealed)
				return
			}

			w.Value = r.seal(w.Key, w.Value)
			if !yield(w, nil) {
				return
			}
		}
	}

	return storage.ApplyMerge(ctx, b.store, m)
}
