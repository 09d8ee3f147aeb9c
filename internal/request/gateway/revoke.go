package gateway

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/egress"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/pluginmount"
	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	revokeTimeout = time.Minute // per attempt
	leaseBatch    = 200         // maximum leases per transaction
)

// LeaseRevoker revokes leases and, through their engines, the secrets. Safe for concurrent use.
type LeaseRevoker struct {
	store     storage.Store
	mounts    *mount.Manager
	plugins   *pluginmount.Host
	tokens    *token.Store
	logger    hclog.Logger
	quotas    *quota.Store // nil: none
	failures  *metrics.Counter
	scheduler *scheduler
	groups    groupCommit
	inFlight  sync.Map // lease ID to *attemptResult
	abandoned abandonedLeases

	stopped  context.Context // cancelled when requests must stop revoking leases or waiting for them
	stop     context.CancelCauseFunc
	detached sync.WaitGroup // the attempts that requests started; added to under mu

	mu           sync.Mutex
	woken        []chan struct{}
	queuedMounts map[string]bool          // disabled mounts whose leases are all queued for revocation
	creating     map[string]chan struct{} // leases, by ID, whose secret is being created; closed when that is done
}

// NewLeaseRevoker takes an unsealed barrier and the root namespace's token store. quotas and registry may be nil.
func NewLeaseRevoker(
	store storage.Store, mounts *mount.Manager, plugins *pluginmount.Host, tokens *token.Store,
	quotas *quota.Store, registry *metrics.Registry, logger hclog.Logger) *LeaseRevoker {
	r := &LeaseRevoker{
		store:        store,
		mounts:       mounts,
		plugins:      plugins,
		tokens:       tokens,
		quotas:       quotas,
		logger:       logger,
		failures:     registry.Counter("expire.lease_expiration.error"),
		queuedMounts: map[string]bool{},
		creating:     map[string]chan struct{}{},
	}

	r.stopped, r.stop = context.WithCancelCause(context.Background())
	r.scheduler = newScheduler(store, lease.NewLeaseAgenda(store), r, logger, "cannot revoke some leases; will retry")
	return r
}

// Woken returns a new channel, which receives a value whenever a request waits for background revocations.
func (r *LeaseRevoker) Woken() <-chan struct{} {
	woken := make(chan struct{}, 1)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.woken = append(r.woken, woken)
	return woken
}

func (r *LeaseRevoker) wake() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, woken := range r.woken {
		select {
		case woken <- struct{}{}:
		default:
		}
	}
}

// settleLimit is how long a request waits for background work that it started. The poll interval grows from settleStep to
// settlePause, because each poll also starts a sweep of all leases, and slow revocations must not keep that running.
const (
	settleLimit = 2 * time.Second
	settleStep  = 10 * time.Millisecond
	settlePause = 100 * time.Millisecond
)

// wakeAndPoll wakes the sweepers and polls done. It gives up after settleLimit, but the work continues.
func (r *LeaseRevoker) wakeAndPoll(ctx context.Context, done func(context.Context) (bool, error)) bool {
	ctx, cancel := context.WithTimeout(ctx, settleLimit)
	defer cancel()

	for pause := settleStep; ; pause = timing.NextBackoff(pause, settleStep, settlePause) {
		finished, err := done(ctx)
		if finished || err != nil {
			return finished
		}

		r.wake()
		if !timing.Sleep(ctx, pause) {
			return false
		}
	}
}

// Sweep starts to revoke the leases that are due, and does not wait for that.
func (r *LeaseRevoker) Sweep(ctx context.Context) (int, error) {
	return r.scheduler.sweep(ctx)
}

// StopRevoking releases the requests that wait for revocations. The next active node finishes those revocations.
func (g *Gateway) StopRevoking() { g.issuer.revoker.stop(errStopped) }

// Wait cancels the revocations that requests started, and waits for them and for Sweep's. Cancel Sweep's context first.
func (r *LeaseRevoker) Wait() {
	r.mu.Lock()
	r.stop(errStopped)
	r.mu.Unlock()
	r.detached.Wait()
	r.scheduler.running.Wait()
}

// systemOf names the external system that revoking rec calls. Leases of different mounts never share a name.
func (r *LeaseRevoker) systemOf(ctx context.Context, ns string, rec *lease.Lease) string {
	m, _ := r.mounts.ByUUID(ctx, storage.Begin(r.store), ns, rec.Mount) // the revocation reports any error
	if m == nil {
		return rec.Mount
	}

	if e, ok := m.Engine.(engine.MultiSystem); ok {
		return rec.Mount + "/" + e.LeaseSystem(rec.Revoke)
	}
	return rec.Mount
}

// system implements queueHandler.
func (r *LeaseRevoker) system(ctx context.Context, q lease.MountQueue, it lease.Item) string {
	rec, _, _ := lease.Open(q.Namespace).Get(ctx, storage.Begin(r.store), it.ID) // process reports any error
	if rec == nil {
		return ""
	}
	return r.systemOf(ctx, q.Namespace, rec)
}

// process implements queueHandler.
func (r *LeaseRevoker) process(ctx context.Context, q lease.MountQueue, it lease.Item) error {
	rec, err := r.revokeLease(ctx, q.Namespace, it.ID, it.At, lease.Revocation{})
	if err != nil {
		return err
	}
	if rec == nil {
		return r.deleteStaleItem(ctx, q.Namespace, it)
	}
	return nil
}

// blockRevocation blocks the revocation of the lease id until done is called: the engine would find no secret to revoke yet.
func (r *LeaseRevoker) blockRevocation(id string) (done func()) {
	created := make(chan struct{})
	r.mu.Lock()
	defer r.mu.Unlock()
	r.creating[id] = created

	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.creating, id)
		close(created)
	}
}

// awaitCreation waits until the secret of the lease id is created, for at most revokeTimeout.
func (r *LeaseRevoker) awaitCreation(ctx context.Context, id string) {
	r.mu.Lock()
	created := r.creating[id]
	r.mu.Unlock()
	if created == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, revokeTimeout)
	defer cancel()
	select {
	case <-created:
	case <-ctx.Done():
	}
}

// deleteStaleItem deletes a queue item whose lease is gone or due at another time.
func (r *LeaseRevoker) deleteStaleItem(ctx context.Context, ns string, it lease.Item) error {
	tx := storage.Begin(r.store)
	rec, _, err := lease.Open(ns).Get(ctx, tx, it.ID)
	if err != nil {
		return err
	}
	if rec != nil && rec.Due == it.At {
		return nil
	}

	tx.Delete(it.Key())
	return tx.Commit(ctx)
}

// attemptRevocation does the work of revokeLease, which must be its only caller.
func (r *LeaseRevoker) attemptRevocation(ctx context.Context, ns, id string, due int64, how lease.Revocation) (*lease.Lease, error) {
	r.awaitCreation(ctx, id)
	if rec := r.groups.revokeLease(ctx, r, ns, id, due, how); rec != nil { // otherwise, try the lease alone
		return rec, nil
	}

	var memo engine.Memo
	var rec *lease.Lease
	err := storage.RetryUpTo(ctx, storage.MaxAttempts, func() (err error) {
		rec, err = r.revokeAndCommit(ctx, ns, id, due, how, &memo)
		return err
	})
	if errors.Is(err, storage.ErrConflict) {
		return nil, engine.Errorf(engine.Unavailable, "too many clients are changing the lease %q, so it was not revoked: try again", id)
	}
	return rec, err
}

// revokeAndCommit revokes a lease and commits the outcome. It may run again after a conflict, because the engine's Revoke is idempotent.
func (r *LeaseRevoker) revokeAndCommit(
	ctx context.Context, ns, id string, due int64, how lease.Revocation, memo *engine.Memo,
) (*lease.Lease, error) {
	book := lease.Open(ns)
	tx := storage.Begin(r.store)
	rec, _, err := book.Get(ctx, tx, id)
	if err != nil {
		return nil, err
	}
	if rec == nil || isRescheduled(rec, due) {
		return nil, nil
	}

	revokeErr := r.revoke(ctx, tx, ns, rec, memo)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if errors.Is(revokeErr, storage.ErrConflict) { // not a failure of the external system
		return nil, revokeErr
	}
	if revokeErr != nil {
		r.failures.Add(1)
		return r.commitFailure(ctx, book, id, due, revokeErr)
	}

	book.Remove(tx, rec)
	freeQuota(r.quotas, tx, rec)
	if how.Essential {
		tx.MarkEssential()
	}

	err = tx.Commit(ctx)
	if errors.Is(err, storage.ErrConflict) {
		return nil, err
	}
	return rec, err
}

// isRescheduled reports whether rec is no longer queued for the time due.
func isRescheduled(rec *lease.Lease, due int64) bool {
	return due != dueOnRequest && rec.Due != due
}

// commitFailure records that the engine failed to revoke the lease id, and returns the error to report.
// It uses a new transaction, to discard the engine's writes.
func (r *LeaseRevoker) commitFailure(ctx context.Context, book *lease.Book, id string, due int64, cause error) (*lease.Lease, error) {
	tx := storage.Begin(r.store)
	rec, _, err := book.Get(ctx, tx, id)
	if err != nil {
		return nil, err
	}
	if rec == nil {
		return nil, nil
	}

	if due == dueOnRequest {
		err = book.RequestFailed(tx, rec, cause)
	} else {
		err = book.RecordFailure(tx, rec, cause)
	}
	if err != nil {
		return rec, err
	}

	err = tx.Commit(ctx)
	if errors.Is(err, storage.ErrConflict) {
		return nil, err
	}
	if err != nil {
		return rec, err
	}

	err = fmt.Errorf("failed to revoke %q: %w", id, cause)
	if engine.KindOf(cause) == engine.Internal { // only the engine's failure is upstream, not that of our storage
		return rec, &engine.Error{Kind: engine.Upstream, Text: err.Error()}
	}
	return rec, err
}

// revoke asks the engine to revoke rec's secret, if the mount still exists.
func (r *LeaseRevoker) revoke(ctx context.Context, tx *storage.Tx, ns string, rec *lease.Lease, memo *engine.Memo) error {
	if err := egress.Check(ctx); err != nil {
		return errTrial
	}

	m, err := r.mounts.ByUUID(ctx, tx, ns, rec.Mount)
	if err != nil {
		return err
	}
	if m == nil {
		r.logger.Warn("dropped a lease because its mount no longer exists", "lease_id", rec.ID)
		return nil
	}
	e, ok := m.Engine.(engine.Revoker)
	if !ok {
		return fmt.Errorf("the engine at %s cannot revoke leases", m.Entry.Path)
	}

	ctx, cancel := context.WithTimeout(ctx, revokeTimeout)
	defer cancel()
	storage.MarkExternal(ctx)
	return callEngine(r.logger, m.Entry.Path, func() error {
		return e.Revoke(ctx, leaseRequest(tx, ns, m, rec, 0, memo), rec.Revoke)
	})
}

// deleteLease deletes the lease id without calling its engine. It reports whether the lease existed.
func (r *LeaseRevoker) deleteLease(ctx context.Context, ns, id string) (found bool, err error) {
	err = retry(ctx, func() error {
		tx := storage.Begin(r.store)
		rec, _, err := lease.Open(ns).Get(ctx, tx, id)
		found = rec != nil
		if err != nil {
			return err
		}
		if !found {
			return nil
		}

		lease.Open(ns).Remove(tx, rec)
		freeQuota(r.quotas, tx, rec)
		return tx.Commit(ctx)
	})
	return found, err
}

// queueLease queues the lease id for the next Sweep.
func (r *LeaseRevoker) queueLease(ctx context.Context, ns, id string) error {
	return retry(ctx, func() error {
		tx := storage.Begin(r.store)
		rec, _, err := lease.Open(ns).Get(ctx, tx, id)
		if err != nil {
			return err
		}
		if rec == nil {
			return nil
		}

		if err := lease.Open(ns).Expire(tx, rec); err != nil {
			return err
		}
		return tx.Commit(ctx)
	})
}
