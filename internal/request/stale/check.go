package stale

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/kv"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/request/events"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	firstCheckDelay = time.Minute // lets standbys report first, and keeps a failover fast
	checkInterval   = time.Hour
	batchPause      = 50 * time.Millisecond // so that a burst of events does not disconnect subscribers
	maxSeries       = 500
)

type mountRef struct {
	namespace  *namespace.Namespace
	uuid, path string
}

// series holds the labels of the gauge.
type series struct {
	namespace, mount string
	reason           kv.Reason
}

// Run calls Check periodically, until ctx is done.
func (m *Monitor) Run(ctx context.Context) {
	for delay := firstCheckDelay; timing.Sleep(ctx, delay); delay = checkInterval {
		if err := m.Check(ctx); err != nil && ctx.Err() == nil {
			m.Logger.Warn("cannot check for stale secrets", "retry_in", checkInterval, "error", err)
		}
	}
}

// Check scans all KV mounts with the default thresholds. It updates the gauge, and publishes an event for each new finding.
func (m *Monitor) Check(ctx context.Context) error {
	if err := m.Recorder.Flush(ctx); err != nil {
		return err
	}

	mounts, err := m.listMounts(ctx)
	if err != nil {
		return err
	}
	tracked, err := m.extendTracking(ctx, mounts)
	if err != nil {
		return err
	}

	var firstErr error
	counts := map[series]int{}
	for _, ref := range mounts {
		err := m.checkMount(ctx, ref, tracked.Since[ref.uuid], counts)
		if firstErr == nil { // one failure does not hide the other mounts
			firstErr = err
		}
	}
	m.counts.Store(&counts)
	return firstErr
}

// EmitGauges emits the result of the last check.
func (m *Monitor) EmitGauges(emit metrics.Emit) {
	counts := m.counts.Load()
	if counts == nil {
		return
	}

	for s, n := range *counts {
		emit("kv.stale_secrets", float64(n), metrics.Label{Name: "namespace", Value: s.namespace},
			metrics.Label{Name: "mount_point", Value: s.mount}, metrics.Label{Name: "reason", Value: string(s.reason)})
	}
}

func (m *Monitor) listMounts(ctx context.Context) (mounts []mountRef, err error) {
	tree, err := namespace.Load(ctx, storage.Begin(m.Store))
	if err != nil {
		return nil, err
	}

	for _, n := range append([]*namespace.Namespace{tree.Root()}, tree.Below(tree.Root(), false)...) {
		routing, err := m.Mounts.Routing(ctx, storage.Begin(m.Store), n.ID)
		if errors.Is(err, mount.ErrNoNamespace) {
			continue // it is being deleted
		}
		if err != nil {
			return nil, err
		}

		for _, mounted := range kvMounts(routing) {
			mounts = append(mounts, mountRef{n, mounted.Entry.UUID, mounted.Entry.Path})
		}
	}
	return mounts, nil
}

func kvMounts(routing *mount.Routing) (mounts []*mount.Mounted) {
	all := routing.All()
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if kv.IsEngine(all[path].Engine) {
			mounts = append(mounts, all[path])
		}
	}
	return mounts
}

func (m *Monitor) checkMount(ctx context.Context, ref mountRef, since engine.Day, counts map[series]int) error {
	tx := storage.Begin(m.Store)
	mounted, err := m.findMount(ctx, tx, ref.namespace.ID, ref.uuid)
	if err != nil {
		return err
	}
	if mounted == nil {
		return nil
	}

	namespaceLabel := cmp.Or(strings.TrimSuffix(ref.namespace.Path, "/"), "root")
	mountLabel := ref.path
	if len(counts) >= maxSeries {
		namespaceLabel, mountLabel = "other", "other"
	}

	q := kv.StaleQuery{
		Now:           time.Now(),
		UnreadDays:    defaultUnreadDays,
		ExpiresWithin: defaultExpiresWithin,
		ExpiryNotice:  defaultExpiryNotice,
		TrackedSince:  since,
		MayRead:       func(string) bool { return true },
	}
	req := engineRequest(tx, mounted)
	b := batch{monitor: m, mount: ref}
	err = kv.ScanStale(ctx, req, q, func(status kv.Status) error {
		for _, f := range status.Findings {
			counts[series{namespaceLabel, mountLabel, f.Reason}]++
		}
		if !status.NeedsStoring() {
			return nil
		}
		return b.add(ctx, status.Name, func(req *engine.Request) error { return kv.StoreStatus(ctx, req, status) })
	})
	if err != nil {
		return err
	}

	err = kv.OrphanedUsage(ctx, req, func(name string) error {
		return b.add(ctx, name, func(req *engine.Request) error { return kv.DeleteOrphanedUsage(ctx, req, name) })
	})
	if err != nil {
		return err
	}
	return b.commit(ctx)
}

// batch groups a check's writes to one mount.
type batch struct {
	monitor *Monitor
	mount   mountRef
	writes  []func(*engine.Request) error
	bytes   int // total length of the secrets' names
}

func (b *batch) add(ctx context.Context, name string, write func(*engine.Request) error) error {
	b.writes = append(b.writes, write)
	b.bytes += len(name)
	if len(b.writes) < maxBatch && b.bytes < maxBatchBytes {
		return nil
	}

	if err := b.commit(ctx); err != nil {
		return err
	}
	timing.Sleep(ctx, batchPause)
	return ctx.Err()
}

func (b *batch) commit(ctx context.Context) error {
	writes := b.writes
	b.writes, b.bytes = nil, 0

	return commit(ctx, b.monitor.Store, func(tx *storage.Tx) error {
		mounted, err := b.monitor.findMount(ctx, tx, b.mount.namespace.ID, b.mount.uuid)
		if err != nil {
			return err
		}
		if mounted == nil {
			return nil
		}

		req := engineRequest(tx, mounted)
		for _, write := range writes {
			if err := write(req); err != nil {
				return err
			}
		}

		tx.OnApplied(func(version uint64) {
			for _, emitted := range req.Events() {
				e := events.New(emitted, b.mount.namespace.Path, mounted.Mount, "secret", version)
				e.Local = mounted.Entry.Local
				b.monitor.Events.Publish(e)
			}
		})
		return nil
	})
}
