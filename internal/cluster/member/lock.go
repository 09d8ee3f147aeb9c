package member

import (
	"context"

	"github.com/strongroom/strongroom/engine"
)

// Lock is held by whoever changes whether this node is a member, or unsealed: one
// initialization, unseal, join or restore at a time.
type Lock chan struct{}

// NewLock makes a Lock that nobody holds.
func NewLock() Lock { return make(Lock, 1) }

// Acquire waits for the Lock as long as ctx.
func (l Lock) Acquire(ctx context.Context) (release func(), err error) {
	select {
	case l <- struct{}{}:
		return func() { <-l }, nil
	case <-ctx.Done():
		return nil, engine.Errorf(engine.Unavailable, "another initialization or unseal of this node is in progress; nothing was changed: try again")
	}
}
