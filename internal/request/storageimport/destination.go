package storageimport

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// destination is the namespace that receives the old root namespace, plus the cluster's existing namespaces and mounts.
type destination struct {
	*namespace.Namespace
	tree   *namespace.Tree
	mounts map[string]string // mount paths, by UUID
}

// findDestination looks up the namespace at path. An empty path selects the root namespace.
func findDestination(ctx context.Context, store storage.Store, path string) (*destination, error) {
	tx := storage.Begin(store)
	tree, err := namespace.Load(ctx, tx)
	if err != nil {
		return nil, err
	}

	d := &destination{Namespace: tree.Root(), tree: tree, mounts: map[string]string{}}
	path = strings.Trim(path, "/")
	if path != "" {
		d.Namespace = tree.ByPath(path + "/")
	}
	if d.Namespace == nil || d.Deleting {
		return nil, engine.Invalidf("there is no namespace %q; create it first with 'vault namespace create'", path)
	}

	for _, n := range append(tree.Below(tree.Root(), false), tree.Root()) {
		table, err := mount.Load(ctx, tx, n.ID)
		if err != nil {
			return nil, err
		}
		for _, e := range table.Entries {
			d.mounts[e.UUID] = n.Path + e.Path
		}
	}
	return d, nil
}

func (d *destination) displayName() string {
	if d.Root() {
		return "this cluster"
	}
	return fmt.Sprintf("the namespace %q", strings.TrimSuffix(d.Path, "/"))
}

// checkNamespaceAvailable returns an error if this cluster already has a namespace with that ID or path.
func (d *destination) checkNamespaceAvailable(id, path string) error {
	for _, other := range []*namespace.Namespace{d.tree.ByID(id), d.tree.ByPath(path)} {
		if other != nil {
			return engine.Invalidf("the namespace %q cannot be imported: %q already exists with the same path or ID; "+
				"delete the existing namespace, or import into another cluster", path, other.Path)
		}
	}
	return nil
}

// describeKey describes the object stored at key, in API terms where possible.
func describeKey(key string) string {
	if rest, ok := strings.CutPrefix(key, "ns/"); ok {
		_, rest, _ = strings.Cut(rest, "/")
		if strings.HasPrefix(rest, "token/custom/") {
			return "a token with the same custom id as an imported token"
		}

		kinds := map[string]string{
			"policy/":                "policy",
			"password-policy/":       "password policy",
			"password-policy-exact/": "password policy",
			"token/role/":            "token role",
		}
		for prefix, what := range kinds {
			if name, ok := strings.CutPrefix(rest, prefix); ok {
				return fmt.Sprintf("the %s %q", what, name)
			}
		}
	}
	return fmt.Sprintf("the record %q", key)
}
