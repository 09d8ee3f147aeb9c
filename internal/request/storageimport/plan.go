package storageimport

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// plan reads the old namespaces and mounts, checks them for conflicts with this cluster, and builds the mount tables in memory.
func (r *importRun) plan(ctx context.Context) error {
	if err := r.readNamespaces(); err != nil {
		return err
	}

	for _, ns := range r.namespaces {
		if ns.adopted != nil {
			if err := r.dest.checkNamespaceAvailable(ns.id, ns.path); err != nil {
				return err
			}
		}
		if err := r.openNamespace(ctx, ns); err != nil {
			return err
		}

		for _, m := range ns.mounts {
			if err := r.planMount(ctx, ns, m); err != nil {
				return err
			}
		}
		for _, e := range ns.table.Entries {
			ns.issuers[e.Path] = e.UUID
		}
	}
	return nil
}

// openNamespace opens the mount table, identity store and token store that ns is imported into.
func (r *importRun) openNamespace(ctx context.Context, ns *oldNamespace) (err error) {
	ns.issuers = map[string]string{}
	if ns.adopted == nil { // the old root namespace
		if err := r.openDestination(ctx, ns); err != nil {
			return err
		}
	} else {
		ns.table = mount.System()
		tx := storage.Begin(r.store)
		token.Initialize(tx, ns.id)
		if err := tx.Commit(ctx); err != nil {
			return err
		}
	}

	ns.identities = identity.Open(ns.id)
	ns.tokens, err = token.Open(ctx, r.store, ns.id)
	return err
}

// openDestination loads the mount table of the namespace that receives the import. It rejects a namespace that already has
// imported tokens, because another import would revive revoked tokens. It also rejects a namespace that has identities, because
// their names could collide with imported names.
func (r *importRun) openDestination(ctx context.Context, ns *oldNamespace) (err error) {
	if ns.table, err = mount.Load(ctx, storage.Begin(r.store), ns.id); err != nil {
		return err
	}

	mustBeEmpty := []struct{ prefix, problem string }{
		{"token/old-keys", "has received an import already; use a new cluster or namespace for another import"},
		{"identity/entity/id/", "has identities already (see 'vault list identity/entity/id'); " +
			"import into a new cluster or namespace, before anyone logs in"},
		{"identity/group/id/", "has identities already (see 'vault list identity/group/id'); " +
			"import into a new cluster or namespace, before anyone logs in"},
	}
	for _, required := range mustBeEmpty {
		empty, err := r.requireEmpty(ctx, "ns/"+ns.id+"/"+required.prefix)
		if err != nil {
			return err
		}
		if !empty {
			return engine.Invalidf("nothing was imported: %s %s", r.dest.displayName(), required.problem)
		}
	}
	return nil
}

// clearMountPath removes any existing mount at e's path. It fails if that mount has data, or if e's data is already in the cluster.
func (r *importRun) clearMountPath(ctx context.Context, ns *oldNamespace, e mount.Entry) error {
	if apiPath, ok := r.dest.mounts[e.UUID]; ok {
		return engine.Invalidf("nothing was imported: the mount %s%s already exists in this cluster at %s; "+
			"you can import the same data into a cluster only once", ns.path, e.Path, apiPath)
	}

	disabled, err := mount.Disabled(ctx, r.Store, e.UUID)
	if err != nil {
		return err
	}
	if disabled { // the cleanup of the disabled mount would delete the imported data too
		return engine.Invalidf("nothing was imported: an earlier copy of the mount %s%s is still being deleted; "+
			"wait until its leases are revoked", ns.path, e.Path)
	}

	existing, ok := ns.table.Find(e.Path)
	if !ok {
		return nil
	}
	empty, err := r.requireEmpty(ctx, mount.DataPrefix(existing.UUID))
	if err != nil {
		return err
	}
	if !empty {
		return engine.Invalidf("nothing was imported: the mount at %s%s already contains data; "+
			"disable that mount, or import into a new cluster", ns.path, e.Path)
	}

	ns.table.Entries = slices.DeleteFunc(ns.table.Entries, func(x mount.Entry) bool { return x.Path == e.Path })
	return nil
}

// saveTables writes the mount tables and the new namespaces. It runs last, so that other requests can change namespaces during the
// earlier steps without causing a write conflict.
func (r *importRun) saveTables(ctx context.Context) error {
	var adopted []namespace.Adopted
	w := &batchWriter{store: r.store}
	for _, ns := range r.namespaces {
		if ns.adopted != nil {
			adopted = append(adopted, *ns.adopted)
		}
		if err := w.runInBatch(ctx, func(tx *storage.Tx) error { return ns.table.Save(tx, ns.id) }); err != nil {
			return err
		}
	}

	err := w.runInBatch(ctx, func(tx *storage.Tx) error {
		tree, err := namespace.Load(ctx, tx)
		if err != nil {
			return err
		}
		if dest := tree.ByID(r.dest.ID); dest == nil || dest.Deleting {
			return storage.ErrConflict
		}
		return tree.Adopt(ctx, tx, adopted)
	})
	if err != nil {
		return err
	}

	return w.flush(ctx)
}
