package storage

import "context"

// VisitKeys calls visit for each key that starts with prefix, in order, and stops at the first error.
// It reads keys in pages, so that no iterator stays open while visit runs.
func (v View) VisitKeys(ctx context.Context, prefix string, visit func(key string) error) error {
	const pageSize = 512
	var page []string
	after := ""

	for {
		page = page[:0]
		for key, err := range v.Keys(ctx, prefix, after) {
			if err != nil {
				return err
			}
			page = append(page, key)
			if len(page) == pageSize {
				break
			}
		}

		for _, key := range page {
			if err := visit(key); err != nil {
				return err
			}
			if err := ctx.Err(); err != nil {
				return err
			}
		}

		if len(page) < pageSize {
			return nil
		}
		after = page[pageSize-1]
	}
}

// Visit is like VisitKeys, but passes every committed entry of the view with its value.
// It is for reports: the reads add no checks to the transaction, and are not a consistent snapshot.
func (v View) Visit(ctx context.Context, visit func(key string, value []byte) error) error {
	return v.VisitKeys(ctx, "", func(key string) error {
		e, err := v.tx.store.Get(ctx, v.prefix+key)
		if err != nil {
			return err
		}
		if !e.Exists() {
			return nil
		}
		return visit(key, e.Value)
	})
}
