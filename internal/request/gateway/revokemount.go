package gateway

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// watchLimit is how long a request that disables or moves a mount waits for the mount's leases.
const watchLimit = 5 * time.Second

// Watch serves a request that leaves the leases of mounts, given by UUID, to background revocation. The returned function
// retries the failed leases under prefix, waits briefly, and warns of those that remain. The warning ends with advice.
func (r *LeaseRevoker) Watch(ctx context.Context, ns string, mounts []string, prefix, advice string) (call.AfterCommit, error) {
	p := &progress{revoker: r, ns: ns}
	for _, uuid := range mounts {
		for it, err := range lease.Open(ns).Queue(ctx, r.store, uuid) {
			if err != nil {
				return nil, err
			}
			if strings.HasPrefix(it.ID, prefix) {
				p.add(it.ID)
			}
		}
	}

	return func(ctx context.Context) ([]string, error) {
		ctx, cancel := p.limitWait(ctx)
		defer cancel()

		// After an error, the leases' stored errors may be stale, so all leases count as pending.
		if err := p.requeueFailed(ctx); err == nil {
			ctx, stop := context.WithTimeout(ctx, watchLimit)
			defer stop()
			_ = p.await(ctx, watchLimit) // however the wait ends, the request has succeeded
		}

		if p.revoked() == p.total {
			return nil, nil
		}
		return []string{fmt.Sprintf("%d of %d leases are not revoked yet, and their credentials may still work. %s %s",
			p.total-p.revoked(), p.total, p.describeRemaining(), advice)}, nil
	}, nil
}

// requeueFailed clears the errors of previously failed leases, and makes those leases due now.
func (p *progress) requeueFailed(ctx context.Context) error {
	book := lease.Open(p.ns)
	for ids := range slices.Chunk(p.pending, leaseBatch) {
		if err := ctx.Err(); err != nil {
			return err
		}

		err := retry(ctx, func() error {
			tx := storage.Begin(p.revoker.store)
			for _, id := range ids {
				if err := p.requeueIfFailed(ctx, tx, book, id); err != nil {
					return err
				}
			}
			return tx.Commit(ctx)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *progress) requeueIfFailed(ctx context.Context, tx *storage.Tx, book *lease.Book, id string) error {
	// Read outside tx first, or tx would conflict with the sweeper's work on the other leases.
	rec, _, err := book.Get(ctx, p.revoker.store, id)
	if err != nil {
		return err
	}
	if rec == nil || rec.Error == "" {
		return nil
	}

	rec, _, err = book.Get(ctx, tx, id)
	if err != nil {
		return err
	}
	if rec == nil {
		return nil
	}
	return lease.Open(p.ns).Requeue(tx, rec)
}

// Settle implements mount.Settle: it revokes the tokens and leases of a disabled mount.
// It reports whether none is left, and the mount's plugin has finished its work.
func (r *LeaseRevoker) Settle(ctx context.Context, ns string, e mount.Entry) (bool, error) {
	r.mu.Lock()
	queued := r.queuedMounts[e.UUID]
	r.mu.Unlock()
	if !queued {
		if err := r.revokeIssuedBy(ctx, ns, e); err != nil {
			return false, err
		}
	}

	done := true
	if e.Plugin != nil {
		done = r.plugins.Retire(ns, e)
	}
	for _, err := range lease.Open(ns).Queue(ctx, r.store, e.UUID) {
		if err != nil {
			return false, err
		}
		done = false // a lease is left
		break
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if done {
		delete(r.queuedMounts, e.UUID)
		r.mounts.Dismiss(e.UUID)
	} else {
		r.queuedMounts[e.UUID] = true
	}
	return done, nil
}

// revokeIssuedBy revokes the tokens of an auth method, or queues the leases of a secrets engine.
func (r *LeaseRevoker) revokeIssuedBy(ctx context.Context, ns string, e mount.Entry) error {
	if e.Auth() {
		return selection{ns: ns, prefix: e.Path, mount: e.UUID}.revokeAll(ctx, r, nil)
	}
	return r.queueMountLeases(ctx, ns, e.UUID)
}

// SweepMoved revokes the leases and tokens that moved mounts issued at their old paths.
func (r *LeaseRevoker) SweepMoved(ctx context.Context) (n int, err error) {
	for m, err := range lease.AllMoved(ctx, r.store) {
		if err != nil {
			return n, err
		}

		atOldPath := selection{ns: m.Namespace, prefix: m.Path, mount: m.Mount}
		err = atOldPath.revokeAll(ctx, r, func(tx *storage.Tx) error {
			m.Remove(tx)
			return nil
		})
		if err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

// pathBelow returns the path of the mount with this UUID if it is enabled at or below prefix, and otherwise "".
// A mount gets there by moving below its old path, or back to it.
func (r *LeaseRevoker) pathBelow(ctx context.Context, tx *storage.Tx, ns, prefix, uuid string) (string, error) {
	if uuid == "" {
		return "", nil
	}

	routing, err := r.mounts.Routing(ctx, tx, ns)
	if errors.Is(err, mount.ErrNoNamespace) {
		return "", nil
	}
	if err != nil {
		return "", err
	}

	if m := routing.ByUUID(uuid); m != nil && strings.HasPrefix(m.Entry.Path, prefix) {
		return m.Entry.Path, nil
	}
	return "", nil
}

// queueMountLeases queues all unexpired leases of a mount for revocation.
func (r *LeaseRevoker) queueMountLeases(ctx context.Context, ns, uuid string) error {
	book := lease.Open(ns)
	tx := storage.Begin(r.store)
	n := 0
	for it, err := range book.Queue(ctx, r.store, uuid) {
		if err != nil {
			return err
		}

		rec, _, err := book.Get(ctx, tx, it.ID)
		if err != nil {
			return err
		}
		if rec == nil || rec.Over(time.Now()) {
			continue
		}

		if err := book.Expire(tx, rec); err != nil {
			return err
		}

		n++
		if n%leaseBatch == 0 {
			if err := tx.Commit(ctx); err != nil {
				return err // the next sweep starts over, a second later
			}
			tx = storage.Begin(r.store)
		}
	}
	return tx.Commit(ctx)
}
