package storage

import (
	"cmp"
	"context"
)

// VisitKeys calls visit for each key that starts with prefix, in order, and stops at the first error.
// It reads keys in pages, so that no iterator stays open while visit runs.
func (v View) VisitKeys(ctx context.Context, prefix string, visit func(key string) error) error {
	const pageSize = 512
	var page []string
	for after := ""; ; after, page = page[pageSize-1], page[:0] {
		for key, err := range v.Keys(ctx, prefix, after) {
			if err != nil {
				return err
			}
			if page = append(page, key); len(page) == pageSize {
				break
			}
		}

		for _, key := range page {
			if err := cmp.Or(visit(key), ctx.Err()); err != nil {
				return err
			}
		}

		if len(page) < pageSize {
			return nil
		}
	}
}

// Visit is like VisitKeys, but passes every committed entry of the view with its value.
// It is for reports: the reads add no checks to the transaction, and are not a consistent snapshot.
func (v View) Visit(ctx context.Context, visit func(key string, value []byte) error) error {
	return v.VisitKeys(ctx, "", func(key string) error {
		e, err := v.tx.store.Get(ctx, v.prefix+key)
		if err != nil || !e.Exists() {
			return err
		}
		return visit(key, e.Value)
	})
}
