package gateway

import (
	"context"
	"errors"
	"hash/maphash"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// attempts is how often a transaction runs before the caller gets an error.
	attempts = 64
	// After freeAttempts conflicts, a request locks its path.
	freeAttempts = 4
	// After pathAttempts conflicts, it also takes the common lock.
	pathAttempts = 8
	// After lockedAttempts conflicts, new writes wait for it, each for at most longestYield.
	lockedAttempts = 16
	longestYield   = 250 * time.Millisecond
)

var errContended = engine.Errorf(engine.Unavailable, "too many clients are writing the same data: try again")

// retry repeats do after a conflict.
func retry(ctx context.Context, do func() error) error {
	for range attempts {
		if err := do(); !errors.Is(err, storage.ErrConflict) {
			return err
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return errContended
}

// pathLocks prevents starvation by serializing a path's requests after repeated conflicts. Requests for different paths can
// conflict too, for example on the mount table, so after more conflicts a request also takes the common lock.
// A client that always wins takes no lock, so as a last resort new writes wait for the holder of the common lock.
type pathLocks struct {
	seed     maphash.Seed
	locks    [64]chan struct{} // capacity 1, full while locked; several paths share one
	common   chan struct{}
	starving atomic.Pointer[chan struct{}] // closed when the starving request finishes; nil: there is none
}

func newPathLocks() *pathLocks {
	l := &pathLocks{seed: maphash.MakeSeed(), common: make(chan struct{}, 1)}
	for i := range l.locks {
		l.locks[i] = make(chan struct{}, 1)
	}
	return l
}

func (l *pathLocks) lockFor(path string) chan struct{} {
	return l.locks[maphash.String(l.seed, path)%uint64(len(l.locks))]
}

// yield waits for a starving request, if there is one.
func (l *pathLocks) yield() {
	if ended := l.starving.Load(); ended != nil {
		select {
		case <-*ended:
		case <-time.After(longestYield):
		}
	}
}

// retry is like the function retry, but takes more locks as conflicts repeat.
func (l *pathLocks) retry(ctx context.Context, op engine.Operation, path string, do func() error) error {
	if !op.Reads() {
		l.yield()
	}
	made := 0
	var held []chan struct{}
	defer func() {
		if made > lockedAttempts {
			close(*l.starving.Swap(nil))
		}
		for _, lock := range held {
			<-lock
		}
	}()
	return retry(ctx, func() error {
		var next chan struct{}
		switch made++; made {
		case freeAttempts + 1:
			next = l.lockFor(path)
		case pathAttempts + 1:
			next = l.common
		case lockedAttempts + 1:
			l.starving.Store(new(make(chan struct{})))
			return do()
		default:
			return do()
		}
		select {
		case next <- struct{}{}:
			held = append(held, next)
			return do()
		case <-ctx.Done():
			return ctx.Err()
		}
	})
}
