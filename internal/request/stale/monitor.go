package stale

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/kv"
	"github.com/strongroom/strongroom/internal/request/events"
	"github.com/strongroom/strongroom/internal/storage"
)

// Monitor runs on the active node, where it stores reads and finds stale secrets. It is safe for concurrent use.
type Monitor struct {
	Store    storage.Store
	Mounts   *mount.Manager
	Events   *events.Bus
	Recorder *Recorder // of this node
	Logger   hclog.Logger

	counts atomic.Pointer[map[series]int] // from the last check
}

// StoreReport stores a node's reads in one commit. It ignores secrets and mounts that no longer exist.
func (m *Monitor) StoreReport(ctx context.Context, report Report) error {
	if report.Gap {
		if err := RestartTracking(ctx, m.Store); err != nil {
			return err
		}
	}

	today := engine.DayOf(time.Now())
	return commit(ctx, m.Store, func(tx *storage.Tx) error {
		for _, read := range report.Reads {
			mounted, err := m.findMount(ctx, tx, read.Namespace, read.Mount)
			if err != nil {
				return err
			}
			if mounted == nil {
				continue
			}

			day := min(read.Day, today+1) // the sender's clock may be wrong
			if err := kv.StoreRead(ctx, engineRequest(tx, mounted), read.Name, day); err != nil {
				return err
			}
		}
		return nil
	})
}

// findMount returns nil if the KV mount is gone. The lookup joins tx's read set, so nothing is written to a disabled mount.
func (m *Monitor) findMount(ctx context.Context, tx *storage.Tx, namespaceID, uuid string) (*mount.Mounted, error) {
	routing, err := m.Mounts.Routing(ctx, tx, namespaceID)
	if errors.Is(err, mount.ErrNoNamespace) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	if mounted := routing.ByUUID(uuid); mounted != nil && kv.IsEngine(mounted.Engine) {
		return mounted, nil
	}
	return nil, nil
}

func engineRequest(tx *storage.Tx, mounted *mount.Mounted) *engine.Request {
	return &engine.Request{Mount: mounted.Mount, Storage: tx.View(mounted.Prefix)}
}

// commit runs write in a transaction that triggers no backup, and retries after a conflict.
func commit(ctx context.Context, store storage.Store, write func(*storage.Tx) error) error {
	return storage.RetryUpTo(ctx, storage.MaxAttempts, func() error {
		tx := storage.Begin(store)
		tx.MarkRoutine()
		if err := write(tx); err != nil {
			return err
		}
		return tx.Commit(ctx)
	})
}
