package migrate

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/storage"
)

// plan reads what there is, checks that it collides with nothing here, and fills the mount tables in memory.
func (r *run) plan(ctx context.Context) error {
	if err := r.readRealms(); err != nil {
		return err
	}
	for _, in := range r.realms {
		if in.adopted != nil {
			if err := r.home.free(in.id, in.path); err != nil {
				return err
			}
		}
		if err := r.prepare(ctx, in); err != nil {
			return err
		}
		for _, m := range in.mounts {
			if err := r.place(ctx, in, m); err != nil {
				return err
			}
		}
		for _, e := range in.table.Entries {
			in.issuers[e.Path] = e.UUID
		}
	}
	return nil
}

// prepare opens the mount table, identities and tokens of the namespace that in becomes.
func (r *run) prepare(ctx context.Context, in *realm) (err error) {
	in.issuers = map[string]string{}
	if in.adopted == nil {
		err = r.openHome(ctx, in)
	} else {
		in.table = mount.System()
		tx := storage.Begin(r.store)
		token.Initialize(tx, in.id)
		err = tx.Commit(ctx)
	}
	if err != nil {
		return err
	}
	in.identities = identity.Open(in.id)
	in.tokens, err = token.Open(ctx, r.store, in.id)
	return err
}

// openHome loads the mount table of the namespace that receives the import. It refuses one that has received an import's tokens,
// since another import would revive those that were revoked. It also refuses one with identities, whose names could collide.
func (r *run) openHome(ctx context.Context, in *realm) (err error) {
	if in.table, err = mount.Load(ctx, storage.Begin(r.store), in.id); err != nil {
		return err
	}
	for _, must := range []struct{ prefix, problem string }{
		{"token/old-keys", "has received an import already: for another one, use a new cluster or namespace"},
		{"identity/entity/id/", "has identities already (vault list identity/entity/id): import into a new one, before anybody logs in"},
		{"identity/group/id/", "has identities already (vault list identity/group/id): import into a new one, before anybody logs in"},
	} {
		if empty, err := r.requireEmpty(ctx, "ns/"+in.id+"/"+must.prefix); err != nil {
			return err
		} else if !empty {
			return engine.Invalidf("nothing was imported: %s %s", r.home.called(), must.problem)
		}
	}
	return nil
}

// makeRoom removes an empty mount at the path of e. It refuses one with data, and an e whose data is in the cluster already.
func (r *run) makeRoom(ctx context.Context, in *realm, e mount.Entry) error {
	if at, ok := r.home.mounts[e.UUID]; ok {
		return engine.Invalidf("nothing was imported: the mount %s%s is here already, at %s, and the same data can be in a cluster only once", in.path, e.Path, at)
	}
	if disabled, err := mount.Disabled(ctx, r.Store, e.UUID); err != nil {
		return err
	} else if disabled { // the sweeper would delete the imported data too
		return engine.Invalidf("nothing was imported: an earlier copy of the mount %s%s is still being deleted; wait until its leases are revoked", in.path, e.Path)
	}
	if own, ok := in.table.Find(e.Path); ok {
		if empty, err := r.requireEmpty(ctx, mount.DataPrefix(own.UUID)); err != nil {
			return err
		} else if !empty {
			return engine.Invalidf("nothing was imported: something is mounted at %s%s here, and it holds data: disable it, or import into a new cluster", in.path, e.Path)
		}
		in.table.Entries = slices.DeleteFunc(in.table.Entries, func(x mount.Entry) bool { return x.Path == e.Path })
	}
	return nil
}

// saveTables writes the mount tables and the new namespaces. It comes last, so that other namespaces may change until then.
func (r *run) saveTables(ctx context.Context) error {
	var adopted []namespace.Adopted
	w := &writer{store: r.store}
	for _, in := range r.realms {
		if in.adopted != nil {
			adopted = append(adopted, *in.adopted)
		}
		if err := w.do(ctx, func(tx *storage.Tx) error { return in.table.Save(tx, in.id) }); err != nil {
			return err
		}
	}
	if err := w.do(ctx, func(tx *storage.Tx) error {
		tree, err := namespace.Load(ctx, tx)
		if err != nil {
			return err
		}
		if home := tree.ByID(r.home.ID); home == nil || home.Deleting {
			return storage.ErrConflict
		}
		return tree.Adopt(tx, adopted)
	}); err != nil {
		return err
	}
	return w.flush(ctx)
}
