package migrate

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/storage"
)

// destination is the namespace of this cluster that takes the old root namespace, and what the cluster has already.
type destination struct {
	*namespace.Namespace
	tree   *namespace.Tree
	mounts map[string]string // paths, by UUIDs
}

// findDestination finds the namespace at path; "" is the root.
func findDestination(ctx context.Context, store storage.Store, path string) (*destination, error) {
	tx := storage.Begin(store)
	tree, err := namespace.Load(ctx, tx)
	if err != nil {
		return nil, err
	}
	h := &destination{Namespace: tree.Root(), tree: tree, mounts: map[string]string{}}
	if path = strings.Trim(path, "/"); path != "" {
		h.Namespace = tree.ByPath(path + "/")
	}
	if h.Namespace == nil || h.Deleting {
		return nil, engine.Invalidf("there is no namespace %q; create it first with 'vault namespace create'", path)
	}
	for _, n := range append(tree.Below(tree.Root(), false), tree.Root()) {
		table, err := mount.Load(ctx, tx, n.ID)
		if err != nil {
			return nil, err
		}
		for _, e := range table.Entries {
			h.mounts[e.UUID] = n.Path + e.Path
		}
	}
	return h, nil
}

// displayName is the namespace for people.
func (h *destination) displayName() string {
	if h.Root() {
		return "this cluster"
	}
	return fmt.Sprintf("the namespace %q", strings.TrimSuffix(h.Path, "/"))
}

// checkNamespaceAvailable refuses a namespace of the old cluster that cannot come along with its ID and at that path.
func (h *destination) checkNamespaceAvailable(id, path string) error {
	for _, other := range []*namespace.Namespace{h.tree.ByID(id), h.tree.ByPath(path)} {
		if other != nil {
			return engine.Invalidf("the namespace %q cannot be imported: %q already exists with the same path or ID; delete that namespace, or import into another cluster", path, other.Path)
		}
	}
	return nil
}

// describeKey names what is stored at key in the API's terms, where it can.
func describeKey(key string) string {
	if rest, ok := strings.CutPrefix(key, "ns/"); ok {
		_, rest, _ = strings.Cut(rest, "/")
		for prefix, what := range map[string]string{"policy/": "policy", "password-policy/": "password policy", "token/role/": "token role"} {
			if name, ok := strings.CutPrefix(rest, prefix); ok {
				return fmt.Sprintf("the %s %q", what, name)
			}
		}
	}
	return fmt.Sprintf("the record %q", key)
}
