package migrate

import (
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/storage"
)

// plan reads what there is, sees that there is room for it here, and fills the mount tables, which nobody sees before reveal.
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

// prepare gives in what every namespace has.
func (r *run) prepare(ctx context.Context, in *realm) (err error) {
	in.issuers = map[string]string{}
	tx := storage.Begin(r.store)
	if in.adopted == nil {
		if in.table, err = mount.Load(ctx, tx, in.id); err != nil {
			return err
		}
		if in.version, err = tx.Version(ctx, mount.Key(in.id)); err != nil {
			return err
		}
		if err := r.vacant(ctx, tx, in); err != nil {
			return err
		}
	} else {
		in.table = mount.System()
		if version, err := tx.Version(ctx, token.HashKey(in.id)); err != nil {
			return err
		} else if version == 0 { // there is one if an import was interrupted
			token.Initialize(tx, in.id)
			if err := tx.Commit(ctx); err != nil {
				return err
			}
		}
	}
	in.identities = identity.Open(in.id)
	in.tokens, err = token.Open(ctx, r.store, in.id)
	return err
}

// vacant refuses a namespace that has identities: their names and those that come could be one.
func (r *run) vacant(ctx context.Context, tx *storage.Tx, in *realm) error {
	left, err := r.leftover(ctx)
	if err != nil || left != nil && left.Namespace == in.id {
		return err
	}
	for _, what := range []string{"entity", "group"} {
		for _, err := range tx.Keys(ctx, "ns/"+in.id+"/identity/"+what+"/id/", "") {
			if err == nil {
				err = engine.Invalidf("%s has identities already (vault list identity/%s/id): import into a new one, before anybody logs in", r.home.called(), what)
			}
			return err
		}
	}
	return nil
}

// makeRoom takes an empty mount out of the way of e, and refuses one that holds something.
func (r *run) makeRoom(ctx context.Context, in *realm, e mount.Entry) error {
	if at, ok := r.home.mounts[e.UUID]; ok && (in.moved || in.adopted != nil) {
		return engine.Invalidf("the mount %s%s is here already, at %s: the same data can be in a cluster once", in.path, e.Path, at)
	}
	if own, ok := in.table.Find(e.Path); ok && own.UUID != e.UUID {
		used, err := r.used(ctx, own.UUID)
		if err != nil {
			return err
		}
		if used {
			return engine.Invalidf("something is mounted at %s%s here, and it holds data: disable it, or import into a new cluster", in.path, e.Path)
		}
		in.table.Entries = slices.DeleteFunc(in.table.Entries, func(x mount.Entry) bool { return x.Path == e.Path })
	}
	return nil
}

// used says whether a mount here holds anything.
func (r *run) used(ctx context.Context, uuid string) (bool, error) {
	for _, err := range r.store.Keys(ctx, mount.DataPrefix(uuid), "") {
		return true, err
	}
	return false, nil
}

// reveal has the cluster serve what was written, in one commit that also has the keys in with.
func (r *run) reveal(ctx context.Context, with []string) error {
	for {
		tx := storage.Begin(r.store)
		tree, err := namespace.Load(ctx, tx)
		if err != nil {
			return err
		}
		var adopted []namespace.Adopted
		for _, in := range r.realms {
			if in.adopted != nil {
				adopted = append(adopted, *in.adopted)
			} else if version, err := tx.Version(ctx, mount.Key(in.id)); err != nil {
				return err
			} else if _, dry := r.store.(*rehearsal); version != in.version && !dry {
				return engine.Invalidf("somebody has changed the mounts of %s during the import: nothing is served of it; start it again", r.home.called())
			}
			if err := in.table.Save(tx, in.id); err != nil {
				return err
			}
		}
		if err := tree.Adopt(tx, adopted); err != nil {
			return err
		}
		for _, key := range with {
			tx.Put(key, nil)
		}
		tx.Delete(journalKey)
		if err := tx.Commit(ctx); !errors.Is(err, storage.ErrConflict) {
			return err
		}
	}
}
