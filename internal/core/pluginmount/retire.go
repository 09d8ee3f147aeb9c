package pluginmount

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const retireTimeout = 10 * time.Second

// AwaitRetired waits until no disabled mount needs the plugin to revoke its leases. Any database mount may need any database plugin. It
// returns an Invalid error after retireTimeout.
func (h *Host) AwaitRetired(ctx context.Context, id catalog.ID) error {
	var ns string // of the mount that FindDisabled returns, which is the last one that it tests
	needsPlugin := func(mountNS string, e mount.Entry) bool {
		ns = mountNS
		runsPlugin := e.Plugin != nil && pluginID(e) == id
		mayUsePlugin := id.Type == catalog.Database && e.Type == "database"
		return runsPlugin || mayUsePlugin
	}

	deadline := time.Now().Add(retireTimeout)
	for {
		e, err := mount.FindDisabled(ctx, h.Store, needsPlugin)
		if err != nil {
			return err
		}
		if e == nil {
			return nil
		}

		if time.Now().After(deadline) {
			return h.stillNeededError(ctx, id, ns, e.Path)
		}
		if !timing.Sleep(ctx, 100*time.Millisecond) {
			return ctx.Err()
		}
	}
}

// stillNeededError builds AwaitRetired's error. It does not suggest revoking by path, because a new mount may use that path by now.
func (h *Host) stillNeededError(ctx context.Context, id catalog.ID, ns, path string) error {
	tree, err := namespace.Load(ctx, storage.Begin(h.Store))
	if err != nil {
		return err
	}

	n := tree.ByID(ns)
	if n == nil || n.Deleting {
		return engine.Invalidf("a namespace is being deleted, and the %s may still be needed to revoke that namespace's leases: "+
			"try again when the deletion has finished", id)
	}
	return engine.Invalidf("the disabled mount %s may still need the %s to revoke its leases: try again later. "+
		"The server's log lists the leases that cannot be revoked. "+
		"To abandon a lease, run \"vault lease revoke -force -prefix LEASE_ID\" in the lease's namespace", n.Path+path, id)
}

// Retire reports whether the plugin of a disabled mount can be stopped: its requests have finished, and a last
// rollback has run. It starts that rollback, and does not wait for it.
func (h *Host) Retire(ns string, e mount.Entry) bool {
	if !h.Gate.idle(e.UUID) {
		return false
	}

	r := h.instance(place{ns, e.UUID}, pluginID(e))
	if r.rolledBack.Load() {
		return true
	}

	if claimed := r.rollingBack.CompareAndSwap(false, true); claimed {
		go func() {
			defer r.rollingBack.Store(false)

			// With "immediate", the SDK also rolls back recent WAL entries, which no request can complete any more.
			_, err := r.rollback(`{"immediate":true}`)
			if errors.Is(err, storage.ErrNotLeader) || h.Gate.closedError() != nil { // the active node tries again
				return
			}
			if err != nil {
				h.logger(r.id).Warn("the final rollback of a disabled mount failed: "+
					"partially created secrets may remain in the plugin's external system, so check that system",
					"mount", e.Path, "error", err)
			}
			r.rolledBack.Store(true)
		}()
	}
	return r.rolledBack.Load()
}
