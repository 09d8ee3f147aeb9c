package approle

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/engine"
)

// foldRoleID returns the form in which role IDs must be unique. A role ID names the entity alias, which ignores case, and the
// lockout counter, which ignores surrounding spaces. Two roles must share neither.
func foldRoleID(id string) string { return engine.FoldCase(strings.TrimSpace(id)) }

// roleIDKeys returns the keys that lead to the role with that ID. Logins use only the first.
func roleIDKeys(key []byte, id string) []string {
	keys := []string{roleIDFolder + hash(key, "", id)}
	if folded := foldRoleID(id); folded != id {
		keys = append(keys, roleIDFolder+hash(key, "folded", folded))
	}
	return keys
}

// indexRoleID gives a role ID to the named role, unless another role has the same or a similar one.
func (m *Method) indexRoleID(ctx context.Context, req *engine.Request, key []byte, name, id string) error {
	folded := foldRoleID(id)
	for _, h := range []string{hash(key, "", id), hash(key, "", folded), hash(key, "folded", folded)} {
		owner, err := req.Storage.Get(ctx, roleIDFolder+h)
		if err != nil {
			return err
		}
		if !owner.Exists() || string(owner.Value) == name {
			continue
		}
		other, err := m.roles.Load(ctx, req, string(owner.Value))
		if err != nil {
			return err
		}
		if other != nil && foldRoleID(other.RoleID) == folded { // an earlier release leaves the folded key behind
			return engine.Invalidf("this role_id is already in use by another role, ignoring case and surrounding spaces; choose a different role_id")
		}
	}
	for _, at := range roleIDKeys(key, id) {
		req.Storage.Put(at, []byte(name))
	}
	return nil
}

func unindexRoleID(req *engine.Request, key []byte, id string) {
	for _, at := range roleIDKeys(key, id) {
		req.Storage.Delete(at)
	}
}
