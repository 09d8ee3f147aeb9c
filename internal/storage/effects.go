package storage

import (
	"context"
	"errors"
	"sync/atomic"
)

// Effects is a context that records what a request has changed, so that an error response can report it.
// It counts every Tx that commits with it or a derived context. Safe for concurrent use.
type Effects struct {
	context.Context
	Committed atomic.Int64 // transactions that were written
	Unknown   atomic.Int64 // transactions that failed with ErrUnknownOutcome
	External  atomic.Bool  // see MarkExternal
}

type effectsKey struct{}

func (e *Effects) Value(key any) any {
	if key == (effectsKey{}) {
		return e
	}
	return e.Context.Value(key)
}

// MarkExternal records that the request of ctx is about to call code that may change something outside storage.
func MarkExternal(ctx context.Context) {
	if e, ok := ctx.Value(effectsKey{}).(*Effects); ok {
		e.External.Store(true)
	}
}

// countCommit records the result of a transaction that had writes.
func countCommit(ctx context.Context, err error) {
	e, ok := ctx.Value(effectsKey{}).(*Effects)
	if !ok {
		return
	}

	switch {
	case err == nil:
		e.Committed.Add(1)
	case errors.Is(err, ErrUnknownOutcome):
		e.Unknown.Add(1)
	}
}
