package node

import (
	"context"
	"errors"
	"io"

	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/request/migrate"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// isPermanentRootToken reports whether raw is a root token that never expires.
func isPermanentRootToken(ctx context.Context, store storage.Store, rawToken string) (bool, error) {
	tokens, err := token.Open(ctx, store, namespace.RootID)
	if err != nil {
		return false, err
	}
	t, err := tokens.Lookup(ctx, storage.Begin(store), rawToken, anyMount{})
	if errors.Is(err, token.ErrInvalid) { // this request spent its last use
		return false, nil
	}
	return err == nil && t.Root() && t.Expires == 0 && t.Uses == 0, err
}

// anyMount has all mounts: the authorization of the request has checked the token's.
type anyMount struct{}

// Has implements token.Mounts.
func (anyMount) Has(string) bool { return true }

// addRootToken writes the records of an export to w, as Store.Restore takes them, with those of the root token raw among them.
// One commit then has both, so no crash can lock the importing operator out.
func addRootToken(ctx context.Context, m *member.Member, export migrate.Records, rawToken string, w io.Writer) error {
	added := storage.NewMem()
	err := export(func(key string, value []byte) error {
		if key != mount.Key(namespace.RootID) && key != token.HashKey(namespace.RootID) {
			return nil
		}
		return added.Apply(ctx, storage.Batch{Writes: []storage.Write{{Key: key, Value: value}}})
	})
	if err != nil {
		return err
	}
	if _, err := active.IssueRoot(ctx, added, rawToken); err != nil {
		return err
	}
	writer, lastKey := raftstore.NewStreamWriter(w), ""
	put := func(key string, value []byte) error {
		ciphertext, err := m.Barrier.Encrypt(key, value)
		if lastKey = key; err != nil {
			return err
		}
		return writer.Put(key, ciphertext)
	}
	// writeAddedUpTo writes the added records that are due before key, or at it. With "" it writes all that are left.
	writeAddedUpTo := func(key string) error {
		for next, err := range added.Keys(ctx, "", lastKey) {
			if err != nil || key != "" && next > key {
				return err
			}
			e, err := added.Get(ctx, next)
			if err = errors.Join(err, put(next, e.Value)); err != nil {
				return err
			}
		}
		return nil
	}
	err = export(func(key string, value []byte) error {
		if err := writeAddedUpTo(key); err != nil || lastKey == key {
			return err
		}
		return put(key, value)
	})
	return errors.Join(err, writeAddedUpTo(""), writer.Close())
}
