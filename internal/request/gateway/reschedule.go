package gateway

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Reschedule runs after the clock was set back. It offers every future item to its engine.Rescheduler, and retries failed revocations.
func (g *Gateway) Reschedule(ctx context.Context) error {
	for it, err := range lease.NotDue(ctx, g.store, DueKind, time.Now()) {
		if err != nil {
			return err
		}

		ns, rest, _ := strings.Cut(it.ID, "/")
		uuid, id, _ := strings.Cut(rest, "/")
		if err := g.rescheduleItem(ctx, ns, uuid, it.At, id); err != nil {
			return err
		}
	}

	queues, err := lease.WorkQueues(ctx, g.store)
	if err != nil {
		return err
	}
	for _, q := range queues {
		for it, err := range lease.NotDue(ctx, g.store, q.Kind, time.Now()) {
			if err != nil {
				return err
			}
			if err := g.rescheduleItem(ctx, q.Namespace, q.Mount, it.At, it.ID); err != nil {
				return err
			}
		}
	}

	return lease.RequeueExpired(ctx, g.store)
}

func (g *Gateway) rescheduleItem(ctx context.Context, ns, uuid string, at int64, id string) error {
	return storage.Transact(ctx, g.store, func(tx *storage.Tx) error {
		routing, err := g.places.mounts.Routing(ctx, tx, ns)
		if errors.Is(err, mount.ErrNoNamespace) {
			return nil
		}
		if err != nil {
			return err
		}

		m := routing.ByUUID(uuid)
		if m == nil {
			return nil
		}
		e, ok := m.Engine.(engine.Rescheduler)
		if !ok {
			return nil
		}
		return e.Reschedule(ctx, EngineRequest(tx, ns, m), at, id)
	})
}
