package gateway

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/storage"
)

// recounter reassigns leases to quotas after the quotas change.
type recounter struct {
	store   storage.Store
	quotas  *quota.Store
	places  *places
	counter *leaseCounter
}

// Recount applies new or changed quotas to existing leases. It runs on the active node.
func (g *Gateway) Recount(ctx context.Context) (int, error) {
	if g.recounter == nil {
		return 0, nil
	}
	return g.recounter.run(ctx)
}

// run returns how many leases it moved between quotas. If no recount is due, it sweeps the quota store instead.
func (r *recounter) run(ctx context.Context) (int, error) {
	rules, err := r.quotas.Rules(ctx, storage.Begin(r.store))
	if err != nil {
		return 0, err
	}

	recountDue := false
	for _, rule := range rules.All {
		if rule.Type == quota.LeaseCount && !rule.Counted {
			recountDue = true
		}
	}
	if !rules.Has(quota.LeaseCount) || !recountDue {
		return r.quotas.Sweep(ctx, r.store)
	}

	moved, err := r.recountAll(ctx)
	if err != nil {
		return moved, err
	}
	return moved, r.markCounted(ctx, rules)
}

// markCounted records that the lease-count quotas in counted are up to date.
// A quota stays due if its ID has changed since, or if the number of quotas has changed.
func (r *recounter) markCounted(ctx context.Context, counted *quota.Rules) error {
	return retry(ctx, func() error {
		tx := storage.Begin(r.store)
		err := r.quotas.Change(ctx, tx, func(current *quota.Rules) error {
			for i := range current.All {
				rule := &current.All[i]
				if old, ok := counted.Find(rule.Type, rule.Name); ok && rule.Type == quota.LeaseCount {
					rule.Counted = old.ID == rule.ID && len(current.All) == len(counted.All)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		return tx.Commit(ctx)
	})
}

// recountAll recounts every token and lease, each in its own transaction.
func (r *recounter) recountAll(ctx context.Context) (moved int, err error) {
	commitIfChanged := func(recount func(tx *storage.Tx) (bool, error)) error {
		return retry(ctx, func() error {
			tx := storage.Begin(r.store)
			changed, err := recount(tx)
			if err != nil {
				return err
			}
			if !changed {
				return nil
			}

			if err := tx.Commit(ctx); err != nil {
				return err
			}
			moved++
			return nil
		})
	}

	tree, _, err := r.places.forest.Tree(ctx, r.store)
	if err != nil {
		return moved, err
	}
	for _, n := range append(tree.Below(tree.Root(), false), tree.Root()) {
		for id, err := range r.places.root.Tokens.At(n.ID).IDs(ctx, r.store) {
			if err != nil {
				return moved, err
			}
			err = commitIfChanged(func(tx *storage.Tx) (bool, error) { return r.recountToken(ctx, tx, tree, n, id) })
			if err != nil {
				return moved, err
			}
		}
	}

	queues, err := lease.Queues(ctx, r.store)
	if err != nil {
		return moved, err
	}
	for _, q := range queues {
		for it, err := range lease.Queue(ctx, r.store, q.Kind) {
			n := tree.ByID(q.Namespace)
			if n == nil {
				continue
			}
			if err != nil {
				return moved, err
			}
			err = commitIfChanged(func(tx *storage.Tx) (bool, error) { return r.recountLease(ctx, tx, n, it.ID) })
			if err != nil {
				return moved, err
			}
		}
	}
	return moved, nil
}

// recountToken assigns a token to the quota that now applies, and reports whether that changed.
func (r *recounter) recountToken(
	ctx context.Context, tx *storage.Tx, tree *namespace.Tree, n *namespace.Namespace, id string,
) (bool, error) {
	p, err := r.places.place(ctx, tx, tree, n)
	if errors.Is(err, mount.ErrNoNamespace) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	t, err := p.Tokens.ByID(ctx, tx, id, p.Issuers)
	if errors.Is(err, token.ErrInvalid) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if !t.Counts() {
		return false, nil
	}

	m := p.Routing.ByUUID(t.Mount)
	if m == nil { // disabled concurrently
		return false, nil
	}

	mark, moved, err := r.reassignMark(ctx, tx, t.Quota, n.Path, m.Entry.Path, t.Path, t.Role)
	if err != nil {
		return false, err
	}
	if !moved {
		return false, nil
	}
	return true, p.Tokens.Mark(tx, t, mark)
}

// recountLease is like recountToken, for a secret's lease. A lease of a disabled mount keeps its quota until it is revoked.
func (r *recounter) recountLease(ctx context.Context, tx *storage.Tx, n *namespace.Namespace, id string) (bool, error) {
	routing, err := r.places.mounts.Routing(ctx, tx, n.ID)
	if errors.Is(err, mount.ErrNoNamespace) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	rec, _, err := lease.Open(n.ID).Get(ctx, tx, id)
	if err != nil {
		return false, err
	}
	if rec == nil {
		return false, nil
	}

	m := routing.ByUUID(rec.Mount)
	if m == nil {
		return false, nil
	}

	mark, moved, err := r.reassignMark(ctx, tx, rec.Quota, n.Path, m.Entry.Path, pathOf(id), "")
	if err != nil {
		return false, err
	}
	if !moved {
		return false, nil
	}

	freeQuota(r.quotas, tx, rec)
	return true, lease.Open(n.ID).Mark(tx, rec, mark)
}

// reassignMark returns the mark of the quota that now applies. moved reports whether oldMark belongs to a different quota.
func (r *recounter) reassignMark(
	ctx context.Context, tx *storage.Tx, oldMark, ns, mount, path, role string,
) (mark string, moved bool, err error) {
	rule, err := r.counter.rule(ctx, tx, ns, mount, path, role)
	if err != nil {
		return oldMark, false, err
	}
	if quota.Holds(oldMark, rule) {
		return oldMark, false, nil
	}

	if rule != nil {
		mark, err = r.quotas.Adopt(ctx, tx, rule)
	}
	return mark, true, err
}
