package sys

import (
	"context"
	"errors"
	"slices"
	"uuid"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// remountRoutes serve sys/remount
// (https://developer.hashicorp.com/vault/api-docs/system/remount). A mount's data
// is stored by its UUID, so a move is one write of the mount table. Its leases and tokens name the old
// path, and are revoked in the background.
func remountRoutes(leases Leases, quotas *quota.Store) []engine.Route {
	write := func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
		return remount(ctx, c, req, leases, quotas)
	}
	return []engine.Route{
		{Path: "remount", Help: "Move a mount to another path.", Answers: engine.Answers{engine.Update: engine.TopLevel{Data: moveBegun{}}}, Sudo: true, Write: call.Handle(write), Fields: []engine.Field{
			{Name: "from", Required: true, Help: "Current path of the mount. For an auth method, it begins with auth/."}, {Name: "to", Required: true, Help: "New path of the mount."}}},
		{Path: "remount/status/{migration_id}", Help: "Read the status of a remount. The status is 'in-progress' until the mount's leases and service tokens are no longer valid. The status then changes to 'success'.", Answers: engine.Answers{engine.Read: engine.TopLevel{Data: moveState{}}}, Fields: []engine.Field{{Name: "migration_id", Help: "ID that sys/remount returned."}}, Read: call.Handle(remountStatus)},
	}
}

type moveBegun struct {
	ID string `json:"migration_id"`
}

type moveState struct {
	ID   string   `json:"migration_id"`
	Info moveInfo `json:"migration_info"`
}

type moveInfo struct {
	From   string `json:"source_mount"`
	To     string `json:"target_mount"`
	Status string `json:"status"`
}

// moves are the latest moves, for status requests.
type moves []move

type move struct {
	ID   string `json:"id"`
	From string `json:"source_mount"`
	To   string `json:"target_mount"`
	// Mount is the UUID of the mount, if the move revokes its leases or tokens.
	Mount string `json:"mount,omitempty"`
}

func (m move) revocation(ns string) lease.Moved {
	return lease.Moved{Namespace: ns, ID: m.ID, Mount: m.Mount, Path: m.From}
}

// revokesOnMove reports whether the mount issues tokens or leases that a move revokes.
func revokesOnMove(m *mount.Mounted) bool {
	_, leases := m.Engine.(engine.Revoker)
	_, kept := m.Engine.(engine.MoveKeepsLeases)
	return m.Entry.Auth() || leases && !kept
}

const keptMoves = 64

func movesKey(ns string) string { return "ns/" + ns + "/moves" }

func remount(ctx context.Context, c *call.Call, req *engine.Request, leases Leases, quotas *quota.Store) (*engine.Response, error) {
	from, err := mount.CleanPath(req.Data.String("from"))
	if err != nil {
		return nil, err
	}
	to, err := mount.CleanPath(req.Data.String("to"))
	if err != nil {
		return nil, err
	}
	for _, path := range []string{from, to} { // a mount belongs to its namespace, with its leases, tokens and identities
		if err := rejectShadowedPath(ctx, c, path); err != nil {
			return nil, err
		}
	}
	table, err := mount.Load(ctx, c.Tx, c.Namespace)
	if err != nil {
		return nil, err
	}
	if err := table.Move(from, to); err != nil {
		return nil, err
	}

	err = quotas.Move(ctx, c.Tx, c.Here.Path+from, c.Here.Path+to)
	if conflict, isConflict := errors.AsType[*quota.ConflictError](err); isConflict {
		return nil, engine.Invalidf("cannot remount %q to %q: %v: choose another path, or delete one of these quotas", from, to, conflict)
	}
	if err != nil {
		return nil, err
	}

	var kept moves
	if _, err := storage.GetJSON(ctx, c.Tx, movesKey(c.Namespace), &kept); err != nil {
		return nil, err
	}
	m := move{ID: uuid.NewV4().String(), From: from, To: to}
	if mounted := c.Routing.All()[from]; mounted != nil && revokesOnMove(mounted) {
		m.Mount = mounted.Entry.UUID
		m.revocation(c.Namespace).Add(c.Tx)
		if c.AfterCommit, err = leases.Watch(ctx, c.Namespace, []string{m.Mount}, from, leftoverAdvice(from)); err != nil {
			return nil, err
		}
	}
	kept = append(kept[max(0, len(kept)-keptMoves+1):], m)
	if err := storage.PutJSON(c.Tx, movesKey(c.Namespace), kept); err != nil {
		return nil, err
	}
	if err := table.Save(c.Tx, c.Namespace); err != nil {
		return nil, err
	}
	return &engine.Response{TopLevel: true, Data: map[string]any{"migration_id": m.ID}}, nil
}

func remountStatus(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	id := req.Data.String("migration_id")
	var kept moves
	if _, err := storage.GetJSON(ctx, c.Tx, movesKey(c.Namespace), &kept); err != nil {
		return nil, err
	}
	i := slices.IndexFunc(kept, func(m move) bool { return m.ID == id })
	if i < 0 {
		return nil, engine.ErrNotFound
	}
	m, status := kept[i], "success"
	if pending, err := m.revocation(c.Namespace).Pending(ctx, c.Tx); err != nil {
		return nil, err
	} else if pending {
		status = "in-progress"
	}
	return &engine.Response{TopLevel: true, Data: map[string]any{
		"migration_id": m.ID, "migration_info": map[string]any{"source_mount": m.From, "target_mount": m.To, "status": status},
	}}, nil
}
