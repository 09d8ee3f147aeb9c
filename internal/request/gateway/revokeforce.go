package gateway

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// forceStallLimit is how long a forced revocation leaves the work to the sweeper while no lease is revoked.
	forceStallLimit = 2 * time.Second
	// hungLimit is how long a forced revocation waits for a system that neither revokes a lease nor refuses promptly.
	hungLimit     = 30 * time.Second
	promptRefusal = 2 * time.Second
)

var errHung = fmt.Errorf("the external system revoked no lease for %v", hungLimit)

// removeFailed removes the leases that have failed. It tries each pending lease once, and removes that too if it fails.
func (p *progress) removeFailed(ctx context.Context) ([]string, error) {
	f := &forcedRevocation{revoker: p.revoker, ns: p.ns, dropped: map[string]string{}}
	err := f.run(ctx, p.failed, p.pending)

	// These removals are reported even if storage cannot be read any more.
	for _, id := range p.remaining() {
		if cause, ok := f.dropped[id]; ok {
			p.dropped = append(p.dropped, failure{id, cause})
		}
	}
	p.failed = slices.DeleteFunc(p.failed, func(l failure) bool { return f.dropped[l.id] != "" })
	p.pending = slices.DeleteFunc(p.pending, func(id string) bool { return f.dropped[id] != "" })

	updateErr := p.update(context.WithoutCancel(ctx))
	if err == nil { // report the first error
		err = updateErr
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		return nil, p.result(err)
	}

	if len(p.dropped) == 0 {
		return nil, nil
	}
	return []string{fmt.Sprintf("Removed %d of %d leases without revoking them. "+
		"Their credentials may still work, so delete those yourself. The server's log lists every lease. %s",
		len(p.dropped), p.total, describeFailures(p.dropped))}, nil
}

// forcedRevocation revokes or removes the leases of one request.
type forcedRevocation struct {
	revoker *LeaseRevoker
	ns      string

	mu      sync.Mutex
	dropped map[string]string // why each removed lease was not revoked, by ID
}

// run removes the failed leases, and then tries the pending ones.
func (f *forcedRevocation) run(ctx context.Context, failed []failure, pending []string) error {
	err := forEachConcurrently(failed, func(l failure) error { return f.drop(ctx, l.id, l.cause) })
	if err != nil {
		return err
	}
	return f.tryAll(ctx, pending)
}

// tryAll handles all systems concurrently, so that the waits for those that hang do not add up.
func (f *forcedRevocation) tryAll(ctx context.Context, ids []string) error {
	r := f.revoker
	bySystem := map[string][]string{}
	var tokens []string
	for _, id := range ids {
		rec, tokenID, err := lease.Open(f.ns).Get(ctx, r.store, id)
		if err != nil {
			return err
		}

		switch {
		case tokenID != "":
			tokens = append(tokens, id)
		case rec != nil:
			system := r.systemOf(ctx, f.ns, rec)
			bySystem[system] = append(bySystem[system], id)
		}
	}

	errs := make(chan error)
	for _, ids := range bySystem {
		go func() { errs <- f.trySystem(ctx, ids) }()
	}

	lastErr := forEachConcurrently(tokens, func(id string) error { return f.revokeToken(ctx, id) })
	for range bySystem {
		if err := <-errs; err != nil {
			lastErr = err
		}
	}
	return lastErr
}

// trySystem tries the leases of one system. Once that system hangs, it removes the rest without trying them.
func (f *forcedRevocation) trySystem(ctx context.Context, ids []string) error {
	untilHung, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	hungTimer := time.AfterFunc(hungLimit, func() { cancel(errHung) })
	defer hungTimer.Stop()

	return forEachConcurrently(ids, func(id string) error {
		start := time.Now()
		rec, err := f.revoker.revokeDetached(untilHung, f.ns, id, lease.Revocation{Essential: true})
		succeededOrFailedFast := err == nil || time.Since(start) < promptRefusal
		if succeededOrFailedFast {
			hungTimer.Reset(hungLimit)
		}

		if engineFailed(rec, err) || errors.Is(err, errHung) {
			return f.drop(ctx, id, err.Error())
		}
		return err
	})
}

func (f *forcedRevocation) revokeToken(ctx context.Context, id string) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	return retry(ctx, func() error {
		tx := storage.Begin(f.revoker.store)
		single := selection{ns: f.ns}
		if err := single.revokeOrQueue(ctx, f.revoker, tx, id); err != nil {
			return err
		}
		return tx.Commit(ctx)
	})
}

// drop removes a lease that was not revoked because of cause.
func (f *forcedRevocation) drop(ctx context.Context, id, cause string) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	forget := f.revoker.abandoned.add(id, cause) // first, so that no request mistakes the missing lease for a revoked one
	// A cancelled commit could still succeed, and would then be missing from the log and the counts.
	found, err := f.revoker.deleteLease(context.WithoutCancel(ctx), f.ns, id)
	if !found {
		forget()
		return err
	}

	time.AfterFunc(2*waitLimit, forget) // by then, no request still waits for the lease
	if errors.Is(err, storage.ErrUnknownOutcome) {
		f.revoker.logger.Warn("may have removed a lease by force; its credentials may still work", "lease_id", id, "error", cause)
	}
	if err != nil {
		return err
	}

	f.revoker.logger.Warn("removed a lease by force; its credentials may still work", "lease_id", id, "error", cause)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.dropped[id] = cause
	return nil
}

// abandonedLeases lists leases that were just removed by force, because other requests may be waiting for them.
// The zero value is ready to use.
type abandonedLeases struct {
	mu   sync.Mutex
	byID map[string]abandonedLease
}

type abandonedLease struct {
	cause    string
	requests int
}

// add lists the lease id until every request that added it has called forget.
func (a *abandonedLeases) add(id, cause string) (forget func()) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.byID == nil {
		a.byID = map[string]abandonedLease{}
	}
	a.byID[id] = abandonedLease{cause, a.byID[id].requests + 1}

	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()

		l := a.byID[id]
		l.requests--
		if l.requests == 0 {
			delete(a.byID, id)
		} else {
			a.byID[id] = l
		}
	}
}

// cause returns why the lease id was not revoked, if it is listed.
func (a *abandonedLeases) cause(id string) (string, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	l, ok := a.byID[id]
	return l.cause, ok
}
