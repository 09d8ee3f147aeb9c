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
	// freeAttempts is how many conflicts a client's request meets before it locks its path.
	freeAttempts = 4
	// pathAttempts is how many it meets before it also takes the lock that all paths share.
	pathAttempts = 8
	// lockedAttempts is how many it meets before new writes wait for it, each for at most longestYield.
	lockedAttempts = 16
	longestYield   = 250 * time.Millisecond
)

var errContended = engine.Errorf(engine.Unavailable, "too many clients are writing the same data: try again")

// retry runs do until its transaction meets no conflict.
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

// pathLocks serialises requests for one path after repeated conflicts. Without them,
// if many clients write one key without a pause, some of them conflict every time.
// Requests for different paths can conflict too: all that change the table of mounts do.
// After more conflicts, a request also takes the common lock. A client that always wins takes no lock,
// so in the end new writes wait for the holder of the common lock.
type pathLocks struct {
	seed     maphash.Seed
	locks    [64]chan struct{} // of capacity 1: full while locked. Several paths share one.
	common   chan struct{}
	starving atomic.Pointer[chan struct{}] // closed when that request ends; nil: nobody has to wait
}

func newPathLocks() *pathLocks {
	l := &pathLocks{seed: maphash.MakeSeed(), common: make(chan struct{}, 1)}
	for i := range l.locks {
		l.locks[i] = make(chan struct{}, 1)
	}
	return l
}

// of is the lock of a path.
func (l *pathLocks) of(path string) chan struct{} {
	return l.locks[maphash.String(l.seed, path)%uint64(len(l.locks))]
}

// yield waits for a request that keeps losing, if there is one.
func (l *pathLocks) yield() {
	if ended := l.starving.Load(); ended != nil {
		select {
		case <-*ended:
		case <-time.After(longestYield):
		}
	}
}

// retry is the function retry for a client's request for path.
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
			next = l.of(path)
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
