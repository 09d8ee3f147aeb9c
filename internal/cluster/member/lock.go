package member

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
)

// Lock serializes the changes of a node's membership or seal state: init, unseal, join and restore.
type Lock chan struct{}

func NewLock() Lock { return make(Lock, 1) }

// Acquire waits for the lock until ctx is done. A caller that has already given up never gets it.
func (l Lock) Acquire(ctx context.Context) (release func(), err error) {
	if ctx.Err() != nil {
		return nil, engine.Errorf(engine.Unavailable, "the request timed out or was canceled; nothing was changed: try again")
	}

	select {
	case l <- struct{}{}:
		return func() { <-l }, nil
	case <-ctx.Done():
		return nil, engine.Errorf(engine.Unavailable,
			"another initialization or unseal of this node is in progress; nothing was changed: try again")
	}
}
