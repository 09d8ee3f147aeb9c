package gateway

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// A request that keeps conflicting gains priority in steps, so that no client starves.
const (
	// After freeAttempts conflicts, a request locks its path.
	freeAttempts = 4
	// After pathAttempts conflicts, it also takes the common lock.
	pathAttempts = 8
	// After lockedAttempts conflicts, new writes wait for it, each for at most longestYield.
	lockedAttempts = 16
	longestYield   = 250 * time.Millisecond
	// longestHold is how long a request keeps the common lock, and how long new writes yield to it.
	// Its handler may be waiting for a tenant's server.
	longestHold = 2 * time.Second
)

var errContended = engine.Errorf(engine.Unavailable, "too many clients are writing the same data: try again")

// retry repeats do after a conflict.
func retry(ctx context.Context, do func() error) error {
	_, err := tryUpTo(ctx, storage.MaxAttempts, do)
	return err
}

// tryUpTo runs do at most n times. done is false if every attempt conflicted.
func tryUpTo(ctx context.Context, n int, do func() error) (done bool, err error) {
	err = storage.RetryUpTo(ctx, n, do)
	if errors.Is(err, storage.ErrConflict) {
		return false, errContended
	}
	return true, err
}

// pathLocks prevents starvation by serializing a path's requests after repeated conflicts. Requests for different paths can
// conflict too, for example on the mount table, so after more conflicts a request also takes the common lock.
// A client that always wins takes no lock, so as a last resort new writes wait for the starving request.
type pathLocks struct {
	common   chan struct{}                   // capacity 1, full while locked
	starving atomic.Pointer[<-chan struct{}] // closed when the starving request finishes, or after longestHold; nil: there is none

	mu    sync.Mutex
	paths map[lockKey]*pathLock // only those in use
}

// lockKey names a path's lock. Paths such as auth/token/renew-self are served in the token's namespace.
type lockKey struct{ namespace, tokenNamespace, path string }

type pathLock struct {
	held  chan struct{} // capacity 1, full while locked
	users int           // the holder and the waiters; guarded by pathLocks.mu
}

func newPathLocks() *pathLocks {
	return &pathLocks{common: make(chan struct{}, 1), paths: map[lockKey]*pathLock{}}
}

// lockFor returns the lock of key. Call unref after its last use.
func (l *pathLocks) lockFor(key lockKey) (held chan struct{}, unref func()) {
	l.mu.Lock()
	defer l.mu.Unlock()

	lock := l.paths[key]
	if lock == nil {
		lock = &pathLock{held: make(chan struct{}, 1)}
		l.paths[key] = lock
	}
	lock.users++

	return lock.held, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		lock.users--
		if lock.users == 0 {
			delete(l.paths, key)
		}
	}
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
func (l *pathLocks) retry(ctx context.Context, req *Request, do func() error) error {
	if !req.Operation.Reads() {
		l.yield()
	}
	if done, err := tryUpTo(ctx, freeAttempts, do); done {
		return err
	}

	// Take turns with the other requests for this path.
	lock, unref := l.lockFor(lockKey{req.Namespace, token.Namespace(req.Token), req.Path})
	defer unref()
	if err := acquire(ctx, lock); err != nil {
		return err
	}
	defer func() { <-lock }()
	if done, err := tryUpTo(ctx, pathAttempts-freeAttempts, do); done {
		return err
	}

	// Take turns with conflicting requests for other paths too. This lock is released on return, or after longestHold.
	if err := acquire(ctx, l.common); err != nil {
		return err
	}
	holdCtx, release := context.WithTimeout(ctx, longestHold)
	defer release()
	context.AfterFunc(holdCtx, func() { <-l.common })
	if done, err := tryUpTo(ctx, lockedAttempts-pathAttempts, do); done {
		return err
	}

	// As a last resort, make new writes yield to this request.
	starvingCtx, stop := context.WithTimeout(ctx, longestHold)
	defer stop()
	ended := starvingCtx.Done()
	l.starving.Store(&ended)
	defer l.starving.CompareAndSwap(&ended, nil)
	_, err := tryUpTo(ctx, storage.MaxAttempts-lockedAttempts, do)
	return err
}

func acquire(ctx context.Context, lock chan<- struct{}) error {
	select {
	case lock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
