package storage

import (
	"context"
	"errors"
	"math"
)

// MaxAttempts is the limit for work that may give up after conflicts, such as a client's request.
const MaxAttempts = 64

// RetryUpTo repeats do after a conflict, until ctx is done. It returns ErrConflict only if all attempts conflicted.
// It never sleeps, because the caller may hold a lock.
func RetryUpTo(ctx context.Context, attempts int, do func() error) error {
	err := ErrConflict
	for range attempts {
		err = do()
		if !errors.Is(err, ErrConflict) {
			return err
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return err
}

// Retry is RetryUpTo without a limit, for work that must not give up, such as expiry.
func Retry(ctx context.Context, do func() error) error {
	return RetryUpTo(ctx, math.MaxInt, do)
}

// Transact runs do in a new transaction and commits it. After a conflict, it starts over like Retry.
func Transact(ctx context.Context, store Store, do func(*Tx) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	return Retry(ctx, func() error {
		tx := Begin(store)
		if err := do(tx); err != nil {
			return err
		}
		return tx.Commit(ctx)
	})
}
