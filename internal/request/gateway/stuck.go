package gateway

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/rotation"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// overdueAfter is how long an item may be due before it counts as stuck. If a system hangs, most of its items wait for
	// a worker, and record no failure.
	overdueAfter = rotation.MaxBackoff
	// retryHorizon is the longest delay with which the retry of a rotation may be queued, in old data too.
	retryHorizon = 10 * time.Minute
)

// Stuck counts the revocations and rotations that are not succeeding, in all namespaces.
type Stuck struct {
	IrrevocableLeases int // as listed by sys/leases?type=irrevocable
	OverdueLeases     int // due for longer than overdueAfter; some may also be irrevocable
	FailingRotations  int // the last attempt failed, or the rotation is overdue
}

// CountStuck reads only storage, so its result is correct right after a restart or failover. It reads no lease's record,
// and no rotation that is planned beyond retryHorizon. After an error, the counts are lower bounds.
func CountStuck(ctx context.Context, store storage.Store, mounts *mount.Manager) (Stuck, error) {
	var s Stuck
	err := errors.Join(s.countLeases(ctx, store), s.countRotations(ctx, store, mounts))
	return s, err
}

func (s *Stuck) countLeases(ctx context.Context, store storage.Store) error {
	queues, err := lease.Queues(ctx, store)
	if err != nil {
		return err
	}

	for _, err := range lease.AllIrrevocable(ctx, store, queues) {
		if err != nil {
			return err
		}
		s.IrrevocableLeases++
	}

	for _, q := range queues {
		for _, err := range lease.DueAfter(ctx, store, q.Kind, "", time.Now().Add(-overdueAfter)) {
			if err != nil {
				return err
			}
			s.OverdueLeases++
		}
	}
	return nil
}

func (s *Stuck) countRotations(ctx context.Context, store storage.Store, mounts *mount.Manager) error {
	queues, err := lease.WorkQueues(ctx, store)
	if err != nil {
		return err
	}

	now := time.Now()
	for _, q := range queues {
		for it, err := range lease.DueAfter(ctx, store, q.Kind, "", now.Add(retryHorizon)) {
			if err != nil {
				return err
			}

			status, err := rotationStatus(ctx, store, mounts, q, it.ID)
			if err != nil {
				return err
			}
			if status == nil {
				continue
			}

			isOverdue := it.At <= now.Add(-overdueAfter).Unix()
			if status.Failed || isOverdue {
				s.FailingRotations++
			}
		}
	}
	return nil
}

// rotationStatus returns nil if the work item id is not a rotation, or if its mount is disabled.
func rotationStatus(
	ctx context.Context, store storage.Store, mounts *mount.Manager, q lease.MountQueue, id string,
) (*engine.RotationStatus, error) {
	tx := storage.Begin(store)
	routing, err := mounts.Routing(ctx, tx, q.Namespace)
	if errors.Is(err, mount.ErrNoNamespace) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	m := routing.ByUUID(q.Mount)
	if m == nil {
		return nil, nil
	}
	if e, ok := m.Engine.(engine.Rotator); ok {
		return e.RotationStatus(ctx, EngineRequest(tx, q.Namespace, m), id)
	}
	return nil, nil
}
