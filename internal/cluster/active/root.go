package active

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// IssueRoot creates a root token in one batch. If raw is not empty, it is used as the token.
func IssueRoot(ctx context.Context, store storage.Store, raw string) (secret.Bytes, error) {
	return issueRoot(ctx, store, token.Spec{Raw: raw, NeverExpires: true}, "root")
}

// IssueFirstRoot creates the root token of a new cluster. One from -dev-root-token-id has the display name "token", as in Vault.
// That name shows in KV metadata, database users and SSH certificates, which people's tests compare.
func IssueFirstRoot(ctx context.Context, store storage.Store, devID string) (secret.Bytes, error) {
	if devID != "" {
		return issueRoot(ctx, store, token.Spec{Raw: devID, NeverExpires: true}, "token")
	}
	return IssueRoot(ctx, store, "")
}

// IssueEmergencyRoot creates a root token that expires after ttl. Audit records show its display name, "emergency".
func IssueEmergencyRoot(ctx context.Context, store storage.Store, ttl time.Duration) (secret.Bytes, error) {
	return issueRoot(ctx, store, token.Spec{Grant: engine.Grant{TTL: ttl, ExplicitMaxTTL: ttl, NotRenewable: true}, Mount: engine.Mount{MaxTTL: ttl}}, "emergency")
}

func issueRoot(ctx context.Context, store storage.Store, spec token.Spec, displayName string) (secret.Bytes, error) {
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
	spec.Path, spec.Policies, spec.DisplayName, spec.Mount.UUID = "auth/token/root", []string{"root"}, displayName, e.UUID
	_, root, _, err := tokens.Issue(ctx, tx, spec)
	if err != nil {
		return nil, err
	}
	return secret.Bytes(root), tx.Commit(ctx)
}
