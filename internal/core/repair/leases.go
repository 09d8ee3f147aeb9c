package repair

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/engine/rotation"
	"github.com/strongroom/strongroom/internal/storage"
)

// requeuePostponedLeases makes irrevocable leases due now if their next attempt is beyond the longest backoff. Such leases were
// once retried only daily. It reads no other lease, and returns how many it requeued.
func requeuePostponedLeases(ctx context.Context, store storage.Store) (requeued int, err error) {
	queues, err := lease.Queues(ctx, store)
	if err != nil {
		return 0, err
	}

	for id, err := range lease.AllIrrevocable(ctx, store, queues) {
		if err != nil {
			return requeued, err
		}

		wasPostponed, err := requeueIfPostponed(ctx, store, id)
		if err != nil {
			return requeued, err
		}
		if wasPostponed {
			requeued++
		}
	}
	return requeued, nil
}

func requeueIfPostponed(ctx context.Context, store storage.Store, id string) (isPostponed bool, err error) {
	book := lease.Open(lease.Namespace(id))
	err = storage.Transact(ctx, store, func(tx *storage.Tx) error {
		l, _, err := book.Get(ctx, tx, id)
		if err != nil {
			return err
		}

		isPostponed = l != nil && l.Due > time.Now().Add(rotation.MaxBackoff).Unix()
		if !isPostponed {
			return nil
		}
		return book.Expire(tx, l)
	})
	return isPostponed, err
}
