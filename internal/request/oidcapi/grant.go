package oidcapi

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// grant records what the authorize endpoint allowed a client to learn about a user. A grant is stored with each authorization code
// and access token. The grant is only an upper limit: each time it is used, revalidate decides how much of it still applies.
type grant struct {
	Provider   string   `json:"provider"`
	ProviderID string   `json:"provider_id,omitempty"`
	ClientID   string   `json:"client_id"`
	Entity     string   `json:"entity"`
	Scopes     []string `json:"scopes,omitempty"`
}

// validGrant is the part of a grant that the current configuration still allows.
type validGrant struct {
	provider *provider
	client   *client
	user     *identity.Caller
	scopes   []string
}

// revalidate checks the grant against the current provider, client, assignments and entity. It returns nil if access was revoked,
// or if the grant does not belong to the provider in the request's path.
func (g *grant) revalidate(ctx context.Context, c *call.Call, req *engine.Request) (*validGrant, error) {
	if g.Provider != req.Data.String("name") {
		return nil, nil
	}

	p, err := loadProvider(ctx, req.Storage, g.Provider)
	if err != nil {
		return nil, err
	}
	if p == nil || p.ID != g.ProviderID || !p.allows(g.ClientID) {
		return nil, nil
	}

	app, err := clientByID(ctx, req.Storage, g.ClientID)
	if err != nil {
		return nil, err
	}
	if app == nil {
		return nil, nil
	}

	user, err := c.Identities.Caller(ctx, c.Tx, g.Entity)
	if err == identity.ErrGone || err == identity.ErrDisabled {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	assigned, err := app.isAssigned(ctx, req.Storage, user)
	if err != nil {
		return nil, err
	}
	if !assigned {
		return nil, nil
	}

	supported := slices.DeleteFunc(slices.Clone(g.Scopes), func(s string) bool { return !slices.Contains(p.Scopes, s) })
	return &validGrant{p, app, user, supported}, nil
}
