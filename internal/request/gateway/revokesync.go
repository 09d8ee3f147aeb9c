package gateway

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// takeoverDelay is when the sweeper takes over a lease from its request. The sweeper still waits for an attempt in flight.
	takeoverDelay = 5 * time.Second
	// waitLimit is how long a request waits for revocations. Vault's clients give up after a minute, and would not see the counts.
	waitLimit = 50 * time.Second
)

// StartRevocation records in tx that the lease or token id, or everything under id, is to be revoked. The revocation is then durable,
// whatever happens to the request. The returned function waits for the result, and is nil if no wait is needed.
func (r *LeaseRevoker) StartRevocation(ctx context.Context, tx *storage.Tx, ns, id string, how lease.Revocation) (call.AfterCommit, error) {
	book := lease.Open(ns)
	rec, tokenID, err := book.Get(ctx, tx, id)
	if err != nil {
		return nil, err
	}
	if tokenID != "" {
		return nil, r.QueueRevocation(ctx, tx, ns, id)
	}

	p := &progress{revoker: r, ns: ns, forced: how.Force}
	if rec != nil {
		// The request revokes a single lease itself, so that it does not wait behind the mount's backlog.
		p.add(id)
		revoke := func(ctx context.Context) ([]string, error) { return p.revokeOne(ctx, how) }
		return revoke, lease.Open(ns).ExpireAndRetry(tx, rec, takeoverDelay)
	}

	p.prefix = new(withTrailingSlash(id))
	for id, err := range book.Under(ctx, r.store, *p.prefix, "") {
		if err != nil {
			return nil, err
		}
		p.add(id)
	}
	return p.awaitPrefix, r.QueueRevocation(ctx, tx, ns, id)
}

// revokeOne revokes the only lease of p.
func (p *progress) revokeOne(ctx context.Context, how lease.Revocation) ([]string, error) {
	ctx, cancel := p.limitWait(ctx)
	defer cancel()
	if p.forced {
		return p.removeFailed(ctx)
	}

	id := p.pending[0]
	rec, err := p.revoker.revokeDetached(ctx, p.ns, id, how)
	if cause, ok := p.revoker.abandoned.cause(id); ok && rec == nil {
		removed := engine.Errorf(engine.Upstream, "another request removed the lease %q by force. "+
			"Its credentials may still work, so delete them yourself. The revocation failed with: %s", id, cause)
		return nil, p.partialError(removed, nil)
	}
	if engineFailed(rec, err) {
		failed := engine.Errorf(engine.KindOf(err), "%v. %s", err, keepsRetrying)
		return nil, p.partialError(failed, nil)
	}
	if err != nil {
		unconfirmed := engine.Errorf(interruptionKind(err), "the lease %q has expired, but its revocation is not confirmed, because %s. "+
			"The server continues it in the background", id, describeInterruption(err))
		return nil, p.partialError(unconfirmed, err)
	}
	return nil, nil
}

// engineFailed reports whether the results of LeaseRevoker.revokeLease mean that the engine was called and failed.
func engineFailed(rec *lease.Lease, err error) bool {
	return rec != nil && err != nil && engine.KindOf(err) != engine.Internal
}

// awaitPrefix waits until the sweeper has tried every lease. Only the sweeper keeps a hung system from delaying others.
func (p *progress) awaitPrefix(ctx context.Context) ([]string, error) {
	ctx, cancel := p.limitWait(ctx)
	defer cancel()
	if !p.forced {
		err := p.await(ctx, waitLimit)
		return nil, p.result(err)
	}

	if err := p.await(ctx, forceStallLimit); err != nil && !errors.Is(err, errStalled) {
		return nil, p.result(err)
	}
	return p.removeFailed(ctx)
}

// limitWait returns the context in which a request waits for revocations. context.Cause says why it ended.
func (p *progress) limitWait(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancelDeadline := beforeDeadline(ctx)
	ctx, cancelLimit := context.WithTimeoutCause(ctx, waitLimit, errWaitLimit)
	ctx, cancel := p.revoker.untilStopped(ctx)
	return ctx, func() {
		cancel()
		cancelLimit()
		cancelDeadline()
	}
}

// beforeDeadline returns a context that ends shortly before ctx, so that there is time to audit and send the response.
func beforeDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}

	margin := min(time.Second, time.Until(deadline)/4)
	return context.WithDeadline(ctx, deadline.Add(-margin))
}
