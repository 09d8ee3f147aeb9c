package gateway

import (
	"context"

	"github.com/strongroom/strongroom/internal/core/lease"
)

// attemptResult has the results of LeaseRevoker.revokeLease, once done is closed.
type attemptResult struct {
	done chan struct{}
	rec  *lease.Lease
	err  error
}

// dueOnRequest is the due time of a revocation that a client requested. It matches a lease that is queued for any time.
const dueOnRequest = 0

// revokeLease revokes the lease id and returns its record. due is the time of the lease's queue item, or dueOnRequest.
// The record is nil if there is no such lease, or if it is queued for another time. If the engine fails, it records
// the error and returns it.
//
// Each lease has one attempt at a time. A request shares the result of the attempt in flight; the sweeper waits and rereads.
func (r *LeaseRevoker) revokeLease(ctx context.Context, ns, id string, due int64, how lease.Revocation) (*lease.Lease, error) {
	own := &attemptResult{done: make(chan struct{})}
	for {
		running, found := r.inFlight.LoadOrStore(id, own)
		if !found {
			break
		}

		other := running.(*attemptResult)
		select {
		case <-other.done:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		if due == dueOnRequest && other.rec != nil { // without a record, that attempt says nothing about the lease
			return other.rec, other.err
		}
	}

	defer close(own.done)
	defer r.inFlight.Delete(id)
	own.rec, own.err = r.attemptRevocation(ctx, ns, id, due, how)
	return own.rec, own.err
}

// revokeDetached is revokeLease for a request: ctx limits only the wait. An external system may keep running a cancelled call,
// and the sweeper's attempt would then overlap it.
func (r *LeaseRevoker) revokeDetached(ctx context.Context, ns, id string, how lease.Revocation) (*lease.Lease, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}

	result := &attemptResult{done: make(chan struct{})}
	r.mu.Lock()
	if r.stopped.Err() != nil {
		r.mu.Unlock()
		return nil, errStopped
	}
	r.detached.Go(func() {
		defer close(result.done)
		ctx, cancel := r.untilStopped(context.WithoutCancel(ctx))
		defer cancel()
		result.rec, result.err = r.revokeLease(ctx, ns, id, dueOnRequest, how)
	})
	r.mu.Unlock()

	select {
	case <-result.done:
		if result.err != nil && r.stopped.Err() != nil { // the call was cancelled, which is not the external system's failure
			return nil, errStopped
		}
		return result.rec, result.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// untilStopped returns a context that is also cancelled, with the cause errStopped, when r stops.
func (r *LeaseRevoker) untilStopped(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	unregister := context.AfterFunc(r.stopped, func() { cancel(errStopped) })
	return ctx, func() {
		unregister()
		cancel(nil)
	}
}
