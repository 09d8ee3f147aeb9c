package gateway

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/pluginmount"
	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	revokeTimeout = time.Minute // of one attempt to end a lease
	leaseBatch    = 200         // leases that one transaction changes at the most
)

// LeaseRevoker ends leases, and has engines revoke the secrets. Each mount has workers
// of its own, so that a system that does not answer delays no other mount. It keeps in
// memory only which mounts it is working on. Safe for concurrent use.
type LeaseRevoker struct {
	store   storage.Store
	mounts  *mount.Manager
	plugins *pluginmount.Host
	tokens  *token.Store
	logger  hclog.Logger
	quotas  *quota.Store // nil: none
	woken   chan struct{}
	stopped atomic.Bool // nothing sweeps any more
	groups  groupCommit

	mu      sync.Mutex
	busy    map[string]bool          // mounts, by UUID, whose leases are being ended
	settled map[string]bool          // disabled mounts all of whose leases have been told to end
	acting  map[string]chan struct{} // leases, by id, whose effect is under way; closed when it is over
	work    sync.WaitGroup
}

// NewLeaseRevoker makes a LeaseRevoker over an open barrier. tokens are those of the root
// namespace; without quotas, that is nil.
func NewLeaseRevoker(store storage.Store, mounts *mount.Manager, plugins *pluginmount.Host, tokens *token.Store, quotas *quota.Store, logger hclog.Logger) *LeaseRevoker {
	return &LeaseRevoker{store: store, mounts: mounts, plugins: plugins, tokens: tokens, quotas: quotas, logger: logger,
		woken: make(chan struct{}, 1), busy: map[string]bool{}, settled: map[string]bool{}, acting: map[string]chan struct{}{}}
}

// Woken has something to read when somebody waits for what the jobs that end leases do.
func (r *LeaseRevoker) Woken() <-chan struct{} { return r.woken }

// settleLimit is how long an answer waits for background work that it began. The time between two looks grows from settleStep to
// settlePause: each look also starts the sweep of all leases, which many slow revocations must not keep running.
const (
	settleLimit = 2 * time.Second
	settleStep  = 10 * time.Millisecond
	settlePause = 100 * time.Millisecond
)

// settle waits until done says that background work is over, and wakes who does it. It gives up after settleLimit: the work goes on.
func (r *LeaseRevoker) settle(ctx context.Context, done func(context.Context) (bool, error)) bool {
	ctx, cancel := context.WithTimeout(ctx, settleLimit)
	defer cancel()
	for pause := settleStep; ; pause = min(2*pause, settlePause) {
		if over, err := done(ctx); over || err != nil {
			return over
		}
		select {
		case r.woken <- struct{}{}:
		default:
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return false
		}
	}
}

// Sweep starts to end the leases that are due, and does not wait for it.
func (r *LeaseRevoker) Sweep(ctx context.Context) (int, error) {
	queues, err := lease.Queues(ctx, r.store)
	if err != nil {
		return 0, err
	}
	started := 0
	for _, q := range queues {
		items, err := lease.Open(q[1]).Due(ctx, r.store, q[0], 1)
		if err != nil {
			return started, err
		}
		r.mu.Lock()
		if len(items) > 0 && !r.busy[q[0]] {
			r.busy[q[0]] = true
			r.work.Go(func() { r.workOff(ctx, q[1], q[0]) })
			started++
		}
		r.mu.Unlock()
	}
	return started, nil
}

// Wait waits for what Sweep has started; its context has ended.
func (r *LeaseRevoker) Wait() {
	r.stopped.Store(true)
	r.work.Wait()
}

// workOff ends the due leases of one mount, until one cannot be ended.
func (r *LeaseRevoker) workOff(ctx context.Context, ns, uuid string) {
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.busy, uuid)
	}()
	book := lease.Open(ns)
	for ctx.Err() == nil {
		items, err := book.Due(ctx, r.store, uuid, leaseBatch)
		if err != nil {
			r.logger.Error("cannot find the leases to revoke; will retry", "error", err)
		}
		if err != nil || len(items) == 0 {
			return
		}
		err = each(items, func(it lease.Item) error {
			rec, err := r.end(ctx, ns, it.ID, it.At, lease.Revocation{})
			if err == nil && rec == nil {
				err = r.forget(ctx, ns, it)
			}
			return err
		})
		if err != nil {
			if ctx.Err() == nil {
				r.logger.Warn("cannot revoke some leases; will retry", "mount", uuid, "error", err)
			}
			return
		}
	}
}

// begin notes that the effect of the lease id is under way, until done is called. The
// lease does not end in that time: the engine would find nothing to revoke yet.
func (r *LeaseRevoker) begin(id string) (done func()) {
	over := make(chan struct{})
	r.mu.Lock()
	defer r.mu.Unlock()
	r.acting[id] = over
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.acting, id)
		close(over)
	}
}

// await waits until the effect of the lease id is over, at most revokeTimeout.
func (r *LeaseRevoker) await(ctx context.Context, id string) {
	r.mu.Lock()
	over := r.acting[id]
	r.mu.Unlock()
	if over == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, revokeTimeout)
	defer cancel()
	select {
	case <-over:
	case <-ctx.Done():
	}
}

// forget deletes an item of a queue if its lease is gone or due at another time.
func (r *LeaseRevoker) forget(ctx context.Context, ns string, it lease.Item) error {
	tx := storage.Begin(r.store)
	rec, _, err := lease.Open(ns).Get(ctx, tx, it.ID)
	if err != nil || rec != nil && rec.Due == it.At {
		return err
	}
	tx.Delete(it.Key())
	return tx.Commit(ctx)
}

// end ends the lease id and returns its record. The record is nil if there is no such
// lease, or if it is not due at the time due (0: at any time). If the engine fails, end
// notes the error and returns it; with how.Force it deletes the lease anyway.
func (r *LeaseRevoker) end(ctx context.Context, ns, id string, due int64, how lease.Revocation) (*lease.Lease, error) {
	book := lease.Open(ns)
	r.await(ctx, id)
	if rec := r.groups.end(ctx, r, ns, id, due, how); rec != nil {
		return rec, nil
	}
	var memo engine.Memo
	for range attempts {
		tx := storage.Begin(r.store)
		rec, _, err := book.Get(ctx, tx, id)
		if err != nil || rec == nil || due != 0 && rec.Due != due {
			return nil, err
		}
		cause := r.revoke(ctx, tx, ns, rec, &memo)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case errors.Is(cause, storage.ErrConflict): // the engine read a key that changed meanwhile
			continue
		case cause != nil: // what the engine has written is dropped
			tx = storage.Begin(r.store)
			if rec, _, err = book.Get(ctx, tx, id); err != nil || rec == nil {
				return nil, err
			}
		}
		if cause != nil && !how.Force {
			err = book.Failed(tx, rec, cause)
		} else {
			book.Remove(tx, rec)
			freeQuota(r.quotas, tx, rec)
			if how.Essential {
				tx.MarkEssential()
			}
		}
		if err == nil {
			err = tx.Commit(ctx)
		}
		if errors.Is(err, storage.ErrConflict) {
			continue // the engine's Revoke can be repeated
		}
		if err == nil && cause != nil && !how.Force {
			err = fmt.Errorf("failed to revoke %q: %w", id, cause)
			if engine.KindOf(cause) == engine.Internal { // only the engine's failure is upstream, not that of our storage
				err = &engine.Error{Kind: engine.Upstream, Text: err.Error()}
			}
		}
		return rec, err
	}
	return nil, engine.Errorf(engine.Unavailable, "too many clients are changing the lease %q, so it was not revoked: try again", id)
}

// revoke has the engine revoke rec's secret, if its mount is still known.
func (r *LeaseRevoker) revoke(ctx context.Context, tx *storage.Tx, ns string, rec *lease.Lease, memo *engine.Memo) error {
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
	return e.Revoke(ctx, leaseRequest(tx, ns, m, rec, 0, memo), rec.Revoke)
}

// drop deletes the lease id without a word to its engine.
func (r *LeaseRevoker) drop(ctx context.Context, ns, id string) error {
	return retry(ctx, func() error {
		tx := storage.Begin(r.store)
		rec, _, err := lease.Open(ns).Get(ctx, tx, id)
		if err != nil || rec == nil {
			return err
		}
		lease.Open(ns).Remove(tx, rec)
		freeQuota(r.quotas, tx, rec)
		return tx.Commit(ctx)
	})
}

// endSoon has the lease id ended by the next Sweep.
func (r *LeaseRevoker) endSoon(ctx context.Context, ns, id string) error {
	return retry(ctx, func() error {
		tx := storage.Begin(r.store)
		rec, _, err := lease.Open(ns).Get(ctx, tx, id)
		if err != nil || rec == nil {
			return err
		}
		if err := lease.Open(ns).End(tx, rec); err != nil {
			return err
		}
		return tx.Commit(ctx)
	})
}
