package storage

import "context"

// Visit calls visit for each committed entry of the view, in order, and stops at the first error.
// It is for reports: the entries do not become conditions of the transaction, and need not be of one moment.
func (v View) Visit(ctx context.Context, visit func(key string, value []byte) error) error {
	const pageSize = 1000
	for after := ""; ; {
		var page []string // so that no iterator stays open while visit runs
		for key, err := range v.tx.store.Keys(ctx, v.prefix, after) {
			if err != nil {
				return err
			}
			if page = append(page, key); len(page) == pageSize {
				break
			}
		}
		for _, after = range page {
			e, err := v.tx.store.Get(ctx, after)
			if err == nil && e.Exists() {
				err = visit(after[len(v.prefix):], e.Value)
			}
			if err == nil {
				err = ctx.Err()
			}
			if err != nil {
				return err
			}
		}
		if len(page) < pageSize {
			return nil
		}
	}
}
