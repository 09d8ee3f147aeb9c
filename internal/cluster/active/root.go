package active

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// IssueRoot makes a root token in one batch; raw is that token if it is not empty.
func IssueRoot(ctx context.Context, store storage.Store, raw string) (secret.Bytes, error) {
	return issueRoot(ctx, store, raw, "root")
}

// IssueFirstRoot creates the root token of a new cluster. One from -dev-root-token-id has the display name "token", as in Vault.
// That name shows in KV metadata, database users and SSH certificates, which people's tests compare.
func IssueFirstRoot(ctx context.Context, store storage.Store, devID string) (secret.Bytes, error) {
	if devID != "" {
		return issueRoot(ctx, store, devID, "token")
	}
	return IssueRoot(ctx, store, "")
}

func issueRoot(ctx context.Context, store storage.Store, raw, displayName string) (secret.Bytes, error) {
	tokens, err := token.Open(ctx, store, namespace.RootID)
	if err != nil {
		return nil, err
	}
	tx := storage.Begin(store)
	table, err := mount.Load(ctx, tx, namespace.RootID)
	if err != nil {
		return nil, err
	}
	e, ok := table.Find("auth/token/")
	if !ok {
		return nil, errors.New("active: nothing is mounted at auth/token/")
	}
	spec := token.Spec{Path: "auth/token/root", NeverExpires: true, Raw: raw}
	spec.Policies, spec.DisplayName, spec.Mount.UUID = []string{"root"}, displayName, e.UUID
	_, root, _, err := tokens.Issue(ctx, tx, spec)
	if err != nil {
		return nil, err
	}
	return secret.Bytes(root), tx.Commit(ctx)
}
