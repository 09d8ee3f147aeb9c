package sys

import (
	"cmp"
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// lockoutRoutes serve sys/locked-users
// (https://developer.hashicorp.com/vault/api-docs/system/user-lockout).
type lockoutRoutes struct{ guard *lockout.Guard }

func (r lockoutRoutes) routes() []engine.Route {
	return []engine.Route{
		{Path: "locked-users", Help: "List the users who are locked out after too many failed logins.", Read: call.Handle(r.listLocked), Answers: engine.Answers{engine.Read: lockedUsers{}},
			Fields: []engine.Field{{Name: "mount_accessor", Help: "Accessor of an auth method. Only that method's users are listed."}}},
		{Path: "locked-users/{mount_accessor}/unlock/{alias_identifier...}", Help: "Unlock a user who is locked out.", Write: ignoringCase("alias_identifier", r.unlock), Answers: engine.Answers{engine.Update: engine.Nothing{}},
			Fields: []engine.Field{
				{Name: "mount_accessor", Help: "Accessor of the auth method."},
				{Name: "alias_identifier", Help: "The user's name in the auth method, such as a username or an AppRole's role_id."},
			}},
	}
}

type lockedUsers struct {
	Namespaces []lockedNamespace `json:"by_namespace"`
	Total      int               `json:"total"`
}

type lockedNamespace struct {
	ID     string        `json:"namespace_id"`
	Path   string        `json:"namespace_path"`
	Counts int           `json:"counts"`
	Mounts []lockedMount `json:"mount_accessors"`
}

type lockedMount struct {
	Accessor string   `json:"mount_accessor"`
	Count    int      `json:"counts"`
	Aliases  []string `json:"alias_identifiers"`
}

// listLocked covers the request's namespace and its descendants. Mounts with the most locked users come first.
func (r lockoutRoutes) listLocked(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	only, total := req.Data.String("mount_accessor"), 0
	in := []*namespace.Namespace{c.Here}
	if only == "" {
		in = append(in, c.Tree.Below(c.Here, false)...)
	}
	names, namespaces := r.guard.List(), []map[string]any{}
	for _, n := range in {
		mounts, count := lockedIn(names, n.ID, only)
		if total += count; count > 0 {
			namespaces = append(namespaces, map[string]any{"namespace_id": n.ID, "namespace_path": n.Path, "counts": count, "mount_accessors": mounts})
		}
	}
	slices.SortStableFunc(namespaces, func(a, b map[string]any) int { return cmp.Compare(b["counts"].(int), a["counts"].(int)) })
	return &engine.Response{Data: map[string]any{"by_namespace": namespaces, "total": total}}, nil
}

// lockedIn groups the locked users of ns by mount. If only is set, it selects one accessor.
func lockedIn(names []lockout.Name, ns, only string) (mounts []*lockedMount, total int) {
	for _, n := range names {
		if n.Namespace != ns || (only != "" && n.Accessor != only) {
			continue
		}
		if len(mounts) == 0 || mounts[len(mounts)-1].Accessor != n.Accessor {
			mounts = append(mounts, &lockedMount{Accessor: n.Accessor})
		}
		m := mounts[len(mounts)-1]
		m.Count++
		m.Aliases = append(m.Aliases, n.Alias)
		total++
	}
	slices.SortStableFunc(mounts, func(a, b *lockedMount) int { return cmp.Compare(b.Count, a.Count) })
	return mounts, total
}

func (r lockoutRoutes) unlock(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	r.guard.Clear(lockout.Name{
		Namespace: c.Namespace, Accessor: req.Data.String("mount_accessor"), Alias: req.Data.String("alias_identifier"),
	})
	return nil, nil
}
