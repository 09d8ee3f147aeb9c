package approle

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
)

// foldRoleID returns the form in which role IDs must be unique. Two roles must not share an entity alias,
// which ignores case, or a lockout counter, which ignores surrounding spaces.
func foldRoleID(id string) string { return engine.FoldCase(strings.TrimSpace(id)) }

// roleIDKeys returns the index keys of a role ID. Logins use only the first.
func roleIDKeys(key []byte, id string) []string {
	keys := []string{roleIDFolder + hash(key, "", id)}
	if folded := foldRoleID(id); folded != id {
		keys = append(keys, roleIDFolder+hash(key, "folded", folded))
	}
	return keys
}

// indexRoleID assigns id to the named role, unless another role's ID has the same folded form.
func (m *Method) indexRoleID(ctx context.Context, req *engine.Request, key []byte, name, id string) error {
	folded := foldRoleID(id)
	unfolded, err := m.unfoldedRoles(ctx, req)
	if err != nil {
		return err
	}

	// Another role's ID may be id itself, its folded form, or a third spelling with that form.
	candidates := slices.Clone(unfolded[folded])
	for _, h := range []string{hash(key, "", id), hash(key, "", folded), hash(key, "folded", folded)} {
		owner, err := req.Storage.Get(ctx, roleIDFolder+h)
		if err != nil {
			return err
		}
		if owner.Exists() {
			candidates = append(candidates, string(owner.Value))
		}
	}

	for _, candidate := range candidates {
		other, err := m.roles.Load(ctx, req, candidate)
		if err != nil {
			return err
		}
		if candidate != name && other != nil && foldRoleID(other.RoleID) == folded { // a candidate can be stale
			return engine.Invalidf("this role_id is already in use by another role, ignoring case and surrounding spaces; " +
				"choose a different role_id")
		}
	}

	for _, indexKey := range roleIDKeys(key, id) {
		req.Storage.Put(indexKey, []byte(name))
	}
	return nil
}

// unfoldedRoles maps folded IDs to the roles whose IDs differ from that form. Old roles have no
// folded key. One scan is enough, because newer roles have that key.
func (m *Method) unfoldedRoles(ctx context.Context, req *engine.Request) (map[string][]string, error) {
	if names := m.unfolded.Load(); names != nil {
		return *names, nil
	}

	names := map[string][]string{}
	err := m.roles.Visit(ctx, req, func(name string, r *role) error {
		if folded := foldRoleID(r.RoleID); folded != r.RoleID {
			names[folded] = append(names[folded], name)
		}
		return nil
	})
	if err != nil {
		return names, err
	}

	m.unfolded.Store(&names)
	return names, nil
}

func unindexRoleID(req *engine.Request, key []byte, id string) {
	for _, indexKey := range roleIDKeys(key, id) {
		req.Storage.Delete(indexKey)
	}
}
