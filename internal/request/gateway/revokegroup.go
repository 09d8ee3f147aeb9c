package gateway

import (
	"context"
	"sync"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// groupCommit batches the revocations of an engine.GroupRevoker. Concurrent transactions would conflict, so each mount runs
// one at a time, for the leases that arrived during the previous one. The zero value is ready to use.
type groupCommit struct {
	mu      sync.Mutex
	waiting map[string][]*groupMember // by mount UUID; a mount has a key while a goroutine commits for it
}

type groupMember struct {
	ctx  context.Context
	id   string
	due  int64 // may be dueOnRequest
	how  lease.Revocation
	done chan *lease.Lease
}

// revokeLease revokes a lease like LeaseRevoker.revokeLease. It returns nil if the engine is not a GroupRevoker, or if the lease was
// not revoked. The caller then tries the lease alone, so that one failure does not count against the whole group.
func (g *groupCommit) revokeLease(ctx context.Context, r *LeaseRevoker, ns, id string, due int64, how lease.Revocation) *lease.Lease {
	rec, _, err := lease.Open(ns).Get(ctx, r.store, id)
	if err != nil || rec == nil {
		return nil
	}
	m, err := r.mounts.ByUUID(ctx, storage.Begin(r.store), ns, rec.Mount)
	if err != nil || m == nil {
		return nil
	}
	if _, ok := m.Engine.(engine.GroupRevoker); !ok {
		return nil
	}

	member := &groupMember{ctx, id, due, how, make(chan *lease.Lease, 1)}
	g.mu.Lock()
	if g.waiting == nil {
		g.waiting = map[string][]*groupMember{}
	}
	waiting, running := g.waiting[rec.Mount]
	g.waiting[rec.Mount] = append(waiting, member)
	g.mu.Unlock()

	if !running {
		go g.run(r, ns, rec.Mount) // exits when the queue is empty
	}
	return <-member.done
}

// run commits the mount's waiting members, group by group. If a group fails, its members receive nil from their closed channels.
func (g *groupCommit) run(r *LeaseRevoker, ns, mount string) {
	for group := g.next(mount); len(group) > 0; group = g.next(mount) {
		var revoked []*lease.Lease
		ctx := group[0].ctx
		err := retry(ctx, func() (err error) {
			revoked, err = commitGroup(ctx, r, ns, group)
			return err
		})

		for i, member := range group {
			if err == nil {
				member.done <- revoked[i]
			}
			close(member.done)
		}
	}
}

// next dequeues up to leaseBatch members. If there are none, it deletes the mount's key, so the next member starts a new run.
func (g *groupCommit) next(mount string) []*groupMember {
	g.mu.Lock()
	defer g.mu.Unlock()

	waiting := g.waiting[mount]
	n := min(len(waiting), leaseBatch)
	if n == 0 {
		delete(g.waiting, mount)
	} else {
		g.waiting[mount] = waiting[n:]
	}
	return waiting[:n]
}

// commitGroup returns the record of each member, or nil for a lease that is gone or due at another time.
func commitGroup(ctx context.Context, r *LeaseRevoker, ns string, group []*groupMember) ([]*lease.Lease, error) {
	book := lease.Open(ns)
	tx := storage.Begin(r.store)
	revoked := make([]*lease.Lease, len(group))
	for i, member := range group {
		rec, _, err := book.Get(ctx, tx, member.id)
		if err != nil {
			return nil, err
		}
		if rec == nil || isRescheduled(rec, member.due) {
			continue
		}

		if err := r.revoke(ctx, tx, ns, rec, new(engine.Memo)); err != nil {
			return nil, err
		}

		book.Remove(tx, rec)
		freeQuota(r.quotas, tx, rec)
		if member.how.Essential {
			tx.MarkEssential()
		}
		revoked[i] = rec
	}
	return revoked, tx.Commit(ctx)
}
