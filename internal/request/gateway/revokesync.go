package gateway

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// takeoverDelay is how long the sweeper leaves a lease to the request that revokes it.
	takeoverDelay = 5 * time.Second
	// stallLimit is how long a request waits while no lease is revoked. Vault's clients give up after a minute, and would not see the counts.
	stallLimit = 50 * time.Second
	// forceStallLimit is how long a forced revocation leaves the work to the sweeper while no lease is revoked.
	forceStallLimit = 2 * time.Second
)

// End records in tx that the lease or token with that ID, or everything under id, is to be revoked. The revocation is
// then durable, whatever happens to the request. The returned function waits for the result; it is nil if there is no need to.
func (r *LeaseRevoker) End(ctx context.Context, tx *storage.Tx, ns, id string, how lease.Revocation) (call.AfterCommit, error) {
	book := lease.Open(ns)
	rec, tok, err := book.Get(ctx, tx, id)
	if err != nil {
		return nil, err
	}
	if tok != "" {
		return nil, r.EndLater(ctx, tx, ns, id)
	}
	p := &progress{revoker: r, ns: ns}
	if rec != nil {
		// The request revokes a single lease itself, so that it does not wait behind the mount's backlog.
		p.add(id)
		return func(ctx context.Context) ([]string, error) { return p.revokeOne(ctx, how) }, lease.OpenRequests(ns).ExpireAndRetry(tx, rec, takeoverDelay)
	}
	p.prefix = folder(id)
	for id, err := range book.Under(ctx, r.store, p.prefix, "") {
		if err != nil {
			return nil, err
		}
		p.add(id)
	}
	return func(ctx context.Context) ([]string, error) { return p.awaitPrefix(ctx, how) }, r.EndLater(ctx, tx, ns, id)
}

// revokeOne revokes the only lease of p.
func (p *progress) revokeOne(ctx context.Context, how lease.Revocation) ([]string, error) {
	ctx, cancel := beforeDeadline(ctx)
	defer cancel()
	if how.Force {
		return p.force(ctx)
	}
	id := p.pending[0]
	rec, err := p.revoker.end(ctx, p.ns, id, 0, how)
	switch {
	case err == nil:
		return nil, nil
	case engineFailed(rec, err):
		return nil, engine.Errorf(engine.KindOf(err), "%v. %s", err, keepsRetrying)
	}
	return nil, engine.Errorf(engine.Unavailable, "the lease %q has expired, but its revocation is not confirmed, because %s. The server continues it in the background", id, interruption(err))
}

// engineFailed reports whether the results of LeaseRevoker.end mean that the engine was asked, and failed.
func engineFailed(rec *lease.Lease, err error) bool {
	return rec != nil && err != nil && engine.KindOf(err) != engine.Internal
}

// awaitPrefix waits until the sweeper has tried every lease. The sweeper does the work because it keeps a hung system from delaying others.
func (p *progress) awaitPrefix(ctx context.Context, how lease.Revocation) ([]string, error) {
	ctx, cancel := beforeDeadline(ctx)
	defer cancel()
	if !how.Force {
		return nil, p.result(p.await(ctx, stallLimit))
	}
	if err := p.await(ctx, forceStallLimit); err != nil && !errors.Is(err, errStalled) {
		return nil, p.result(err)
	}
	return p.force(ctx)
}

// force removes the leases that have failed. It tries each pending lease once, and removes that too if it fails.
func (p *progress) force(ctx context.Context) ([]string, error) {
	var mu sync.Mutex
	dropped := map[string]bool{}
	drop := func(f failure) error {
		if err := p.revoker.drop(ctx, p.ns, f.id); err != nil {
			return err
		}
		p.revoker.logger.Warn("removed a lease by force; its credentials may still work", "lease_id", f.id, "error", f.cause)
		mu.Lock()
		defer mu.Unlock()
		p.dropped, dropped[f.id] = append(p.dropped, f), true
		return nil
	}
	err := each(p.failed, drop)
	if err == nil {
		err = each(p.pending, func(id string) error { return p.forceOne(ctx, id, drop) })
	}
	p.failed = slices.DeleteFunc(p.failed, func(f failure) bool { return dropped[f.id] })
	p.pending = slices.DeleteFunc(p.pending, func(id string) bool { return dropped[id] })
	if err != nil {
		_ = p.update(context.WithoutCancel(ctx)) // after an error, the previous counts are reported
		return nil, p.result(err)
	}
	if len(p.dropped) == 0 {
		return nil, nil
	}
	return []string{fmt.Sprintf("Removed %d of %d leases without revoking them. Their credentials may still work, so delete those yourself. The server's log lists every lease. %s",
		len(p.dropped), p.total, describeFailures(p.dropped))}, nil
}

func (p *progress) forceOne(ctx context.Context, id string, drop func(failure) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	r := p.revoker
	if _, tok, err := lease.Open(p.ns).Get(ctx, r.store, id); err != nil {
		return err
	} else if tok != "" {
		return retry(ctx, func() error {
			tx := storage.Begin(r.store)
			if err := r.EndLater(ctx, tx, p.ns, id); err != nil {
				return err
			}
			return tx.Commit(ctx)
		})
	}
	rec, err := r.end(ctx, p.ns, id, 0, lease.Revocation{Essential: true})
	if engineFailed(rec, err) {
		return drop(failure{id, err.Error()})
	}
	return err
}

// beforeDeadline returns a context that ends shortly before ctx, so that there is time to audit and send the response.
func beforeDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithDeadline(ctx, deadline.Add(-min(time.Second, time.Until(deadline)/4)))
}
