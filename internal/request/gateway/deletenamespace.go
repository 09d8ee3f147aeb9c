package gateway

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/storage"
)

// NamespaceDeleter deletes namespaces and their contents in the background.
type NamespaceDeleter struct {
	store  storage.Store
	forest *namespace.Forest
	tokens *token.Store // of the root
	leases *LeaseRevoker
}

// NewNamespaceDeleter returns a deleter for the namespaces that g serves.
func NewNamespaceDeleter(g *Gateway, leases *LeaseRevoker) *NamespaceDeleter {
	return &NamespaceDeleter{store: g.store, forest: g.places.forest, tokens: g.places.root.Tokens, leases: leases}
}

// Sweep continues to delete the marked namespaces, and returns how many it finished. Each step is a bounded batch whose
// progress is stored, so the next active node can resume. It first revokes tokens and leases, and disables mounts.
// It deletes the remaining keys only when the leases are revoked in their external systems and the mounts' data is gone.
func (d *NamespaceDeleter) Sweep(ctx context.Context) (int, error) {
	deleted := 0
	for id, err := range namespace.Doomed(ctx, d.store) {
		if err != nil {
			return deleted, err
		}

		done, err := d.delete(ctx, id)
		if err != nil {
			return deleted, fmt.Errorf("gateway: delete a namespace: %w", err)
		}
		if done {
			deleted++
		}
	}
	return deleted, nil
}

func (d *NamespaceDeleter) delete(ctx context.Context, id string) (done bool, err error) {
	allLeases := selection{ns: id}
	if err := allLeases.revokeAll(ctx, d.leases, nil); err != nil {
		return false, err
	}
	if err := d.revokeTokens(ctx, id); err != nil {
		return false, err
	}

	if err := mount.RemoveAll(ctx, d.store, id); err != nil {
		return false, err
	}
	hasMountsLeft, err := mount.Doomed(ctx, d.store, id)
	if err != nil {
		return false, err
	}
	if hasMountsLeft {
		return false, nil
	}

	if _, err := storage.DeletePrefix(ctx, d.store, "ns/"+id+"/", nil); err != nil {
		return false, err
	}

	return true, retry(ctx, func() error {
		tx := storage.Begin(d.store)
		if err := d.forest.Forget(ctx, tx, id); err != nil {
			return err
		}
		return tx.Commit(ctx)
	})
}

// revokeTokens revokes the remaining tokens of ns in bounded batches. Tokens that never expire have no lease, and can be
// children of tokens outside the namespace.
func (d *NamespaceDeleter) revokeTokens(ctx context.Context, ns string) error {
	tokens := d.tokens.At(ns)
	for {
		var revoked int
		err := retry(ctx, func() (err error) {
			revoked, err = d.revokeTokenBatch(ctx, tokens)
			return err
		})
		if err != nil {
			return err
		}
		if revoked == 0 {
			return nil
		}
	}
}

// revokeTokenBatch revokes up to leaseBatch tokens in one transaction.
func (d *NamespaceDeleter) revokeTokenBatch(ctx context.Context, tokens *token.Records) (revoked int, err error) {
	tx := storage.Begin(d.store)
	for id, err := range tokens.IDs(ctx, d.store) {
		if err != nil {
			return 0, err
		}
		if _, err := tokens.RevokeByID(ctx, tx, "", id, ""); err != nil {
			return 0, err
		}

		revoked++
		if revoked == leaseBatch {
			break
		}
	}
	return revoked, tx.Commit(ctx)
}
