package gateway

import (
	"context"
	"errors"
	"strings"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// DueKind is the kind of engines' own items in the due index.
const DueKind = "mount"

// due is the part of the due index that belongs to a visit's mount. Its items are called
// namespace/uuid/id, with the mount's UUID.
type due visit

// Add implements engine.Due.
func (d *due) Add(at int64, id string) { d.Tx.Put(d.key(at, id), nil) }

// Remove implements engine.Due.
func (d *due) Remove(at int64, id string) { d.Tx.Delete(d.key(at, id)) }

func (d *due) key(at int64, id string) string {
	return lease.DueKey(at, DueKind, d.Namespace+"/"+d.Mount.Entry.UUID+"/"+id)
}

// Expire is the lease.Expirer of DueKind: it has the engine expire an item that the
// engine added. Items of disabled mounts are deleted.
func (g *Gateway) Expire(ctx context.Context, tx *storage.Tx, it lease.Item) error {
	tx.Delete(lease.DueKey(it.At, it.Kind, it.ID))
	parts := strings.SplitN(it.ID, "/", 3)
	if len(parts) != 3 {
		return nil
	}
	routing, err := g.places.mounts.Routing(ctx, tx, parts[0])
	if errors.Is(err, mount.ErrNoNamespace) {
		return nil
	}
	if err != nil {
		return err
	}
	m := routing.ByUUID(parts[1])
	if m == nil {
		return nil
	}
	e, ok := m.Engine.(engine.Expirer)
	if !ok {
		return nil
	}
	if _, ok := e.(engine.RoutineExpirer); ok {
		tx.MarkRoutine()
	}

	req := EngineRequest(tx, parts[0], m)
	if err := e.Expire(ctx, req, it.At, parts[2]); err != nil {
		return err
	}
	return g.announceIn(ctx, tx, parts[0], m, req)
}

// EngineRequest is what the engine of m, a mount of namespace ns, gets of tx if no client's request is behind it.
func EngineRequest(tx *storage.Tx, ns string, m *mount.Mounted) *engine.Request {
	v := &visit{Call: call.Call{Tx: tx, Namespace: ns, Mount: m}}
	return &engine.Request{Namespace: ns, Mount: m.Mount, Storage: tx.View(m.Prefix), Due: (*due)(v), Work: (*work)(v), Passwords: passwords{tx, ns}}
}
