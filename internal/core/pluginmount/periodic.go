package pluginmount

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/storage"
)

// Run starts the plugins of all mounts, and calls their rollback and periodic functions immediately and then every minute. It returns
// when ctx is done. Calls in flight stop only when the Host is closed.
func (h *Host) Run(ctx context.Context) {
	for {
		if err := h.runRound(ctx); err != nil && ctx.Err() == nil {
			h.Logger.Error("cannot list the plugin mounts; retrying in a minute", "error", err)
		}

		select {
		case <-ctx.Done():
			return
		case <-timing.NextTick(time.Minute):
		}
	}
}

// runRound stops the plugins of removed mounts, and starts the periodic work of all others.
func (h *Host) runRound(ctx context.Context) error {
	instances, _ := h.selectInstances(selectAll)
	for _, r := range instances {
		if _, err := h.currentMount(ctx, r.place); errors.Is(err, errDisabled) {
			h.Drop(r.uuid)
		}
	}

	ids, err := h.Catalog.List(ctx, h.Store)
	if err != nil {
		return err
	}
	if len(ids) == 0 && len(instances) == 0 { // most servers have no plugins, and may have many namespaces
		return nil
	}

	tree, err := namespace.Load(ctx, storage.Begin(h.Store))
	if err != nil {
		return err
	}

	for _, n := range append(tree.Below(tree.Root(), false), tree.Root()) {
		table, err := mount.Load(ctx, storage.Begin(h.Store), n.ID)
		if err != nil {
			return err
		}
		for _, e := range table.Entries {
			if e.Plugin != nil {
				go h.instance(place{n.ID, e.UUID}, pluginID(e)).runPeriodic()
			}
		}
	}
	return nil
}

// runPeriodic sends the rollback operation, unless the last one is still running.
func (r *mountInstance) runPeriodic() {
	if claimed := r.rollingBack.CompareAndSwap(false, true); !claimed {
		return
	}
	defer r.rollingBack.Store(false)

	path, err := r.rollback("{}")
	if wasSent := path != ""; wasSent && err != nil { // withPlugin has logged a failed start
		r.host.logger(r.id).Warn("the plugin's periodic work failed; retrying in a minute", "mount", path, "error", err)
	}
}

// rollback sends the rollback operation with data. mountPath is "" if it was not sent.
func (r *mountInstance) rollback(data string) (mountPath string, err error) {
	ctx := context.Background()
	leave, err := r.host.Gate.Enter(ctx, r.uuid)
	if err != nil {
		return "", err
	}
	defer leave()

	err = r.withPlugin(ctx, func(a *pluginhost.Attachment) error {
		m, err := r.host.currentMount(ctx, r.place)
		if err != nil {
			return err
		}

		req := newRequest(m.Mount, "rollback", "")
		req.Data = data
		mountPath = m.Entry.Path
		reply, err := handle(ctx, a, req)
		if err != nil {
			return err
		}
		return replyError(reply)
	})
	if engine.KindOf(err) == engine.Unsupported {
		err = nil
	}
	return mountPath, err
}
