package storage

import "context"

// deleteBatch is the most keys that DeletePrefix deletes in one transaction.
const deleteBatch = 500

// DeletePrefix deletes all keys that begin with prefix, in bounded batches, and returns their number.
// If finish is set, it adds its writes to the last transaction.
func DeletePrefix(ctx context.Context, store Store, prefix string, finish func(*Tx)) (deleted int, err error) {
	// Each batch starts after the previous one, because a scan must skip every deleted key until a compaction drops it.
	after := ""
	for {
		tx := Begin(store)
		n, last, err := deleteNext(ctx, tx, prefix, after)
		if err != nil {
			return deleted, err
		}

		// Only a scan from the start proves that no key was written behind the others meanwhile.
		reachedEnd := n < deleteBatch
		isLast := reachedEnd && after == ""
		if isLast && finish != nil {
			finish(tx)
		}
		if err := tx.Commit(ctx); err != nil {
			return deleted, err
		}

		deleted += n
		switch {
		case isLast:
			return deleted, nil
		case reachedEnd:
			after = ""
		default:
			after = last
		}
	}
}

// deleteNext deletes up to deleteBatch keys that follow the key after.
func deleteNext(ctx context.Context, tx *Tx, prefix, after string) (n int, last string, err error) {
	for key, err := range tx.Store().Keys(ctx, prefix, after) {
		if err != nil {
			return 0, "", err
		}

		tx.Delete(key)
		last = key
		n++
		if n == deleteBatch {
			break
		}
	}
	return n, last, nil
}
