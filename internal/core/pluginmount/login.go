package pluginmount

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
	"github.com/strongroom/strongroom/internal/storage"
)

// login is what a token stores so that its plugin can renew it (docs/format/plugins.md).
type login struct {
	Path        string          `json:"path"`
	Internal    json.RawMessage `json:"internal,omitempty"`
	DisplayName string          `json:"display_name,omitempty"`
	Alias       string          `json:"alias,omitempty"`
	Groups      []string        `json:"groups,omitempty"`
	TTL         time.Duration   `json:"ttl,omitempty"`
	MaxTTL      time.Duration   `json:"max_ttl,omitempty"`
	Period      time.Duration   `json:"period,omitempty"`
}

func newGrant(path string, auth *pluginwire.Auth) (*engine.Grant, error) {
	g := &engine.Grant{
		Policies:        auth.Policies,
		NoDefaultPolicy: auth.NoDefaultPolicy,
		DisplayName:     auth.DisplayName,
		Metadata:        auth.Metadata,
		Role:            auth.Metadata["role"],
		Period:          time.Duration(auth.Period),
		ExplicitMaxTTL:  time.Duration(auth.ExplicitMaxTTL),
		NumUses:         int(auth.NumUses),
		BoundCIDRs:      auth.BoundCIDRs,
	}

	var renewable bool
	g.TTL, g.MaxTTL, renewable = leaseLimits(auth.Lease)
	g.NotRenewable = !renewable

	// The keys are the SDK's token types: default, service, batch, default-service and default-batch.
	tokenType, knownType := map[uint32]string{0: "", 1: "service", 2: "batch", 3: "service", 4: "batch"}[auth.TokenType]
	g.Type = tokenType
	if !knownType || g.Period < 0 || g.ExplicitMaxTTL < 0 || g.NumUses < 0 {
		return nil, engine.Errorf(engine.Upstream, "no token was issued, "+
			"because the plugin returned an unknown token type or a negative value (period, explicit max TTL or number of uses)")
	}

	if auth.Alias != nil {
		if strings.TrimSpace(auth.Alias.Name) == "" {
			return nil, engine.Errorf(engine.Upstream, "no token was issued, because the plugin returned an alias without a name")
		}
		g.Alias = auth.Alias.Name
		g.AliasMetadata = auth.Alias.Metadata
		g.CustomMetadata = auth.Alias.CustomMetadata
		if g.AliasMetadata == nil { // the token's metadata must not reach policy templates
			g.AliasMetadata = map[string]string{}
		}
	}
	for _, group := range auth.Groups {
		g.Groups = append(g.Groups, group.Name)
	}

	if !renewable {
		return g, nil
	}
	proof, err := json.Marshal(login{
		Path:        path,
		Internal:    jsonObjectOrNil(auth.Internal),
		DisplayName: g.DisplayName,
		Alias:       g.Alias,
		Groups:      g.Groups,
		TTL:         g.TTL,
		MaxTTL:      g.MaxTTL,
		Period:      g.Period,
	})
	g.Proof = string(proof)
	return g, err
}

// fromLogin marks the groups in a renew request. If the response still has the mark, the plugin did not look the groups up again.
const fromLogin = "from-login"

// Renew implements engine.Renewer.
func (b *backend) Renew(ctx context.Context, req *engine.Request, granted *engine.Grant) (*engine.Grant, error) {
	var l login
	if err := json.Unmarshal([]byte(granted.Proof), &l); err != nil {
		return nil, engine.Invalidf("lease is not renewable")
	}

	out := newRequest(req.Mount, "renew", l.Path)
	out.Connection = connection(req)
	out.Auth = &pluginwire.Auth{
		Lease:         leaseTimes(origin(req), l.TTL, l.MaxTTL),
		Internal:      orEmpty(l.Internal),
		DisplayName:   l.DisplayName,
		Policies:      granted.Policies,
		TokenPolicies: granted.Policies,
		Metadata:      granted.Metadata,
		Period:        int64(l.Period),
	}
	if l.Alias != "" {
		out.Auth.Alias = &pluginwire.Alias{Name: l.Alias, MountType: req.Mount.Type, MountAccessor: req.Mount.Accessor}
	}
	for _, name := range l.Groups {
		out.Auth.Groups = append(out.Auth.Groups, &pluginwire.Alias{Name: name, ID: fromLogin})
	}

	resp, err := b.sendOnce(ctx, req, out)
	if err != nil {
		return nil, err
	}
	if resp == nil || resp.Auth == nil {
		return nil, engine.Invalidf("the %s did not renew the token: log in again", b.id)
	}

	renewed, err := newGrant(l.Path, resp.Auth)
	if err != nil {
		return nil, err
	}

	isFromLogin := func(a *pluginwire.Alias, name string) bool { return a.ID == fromLogin && a.Name == name }
	groupsMayBeStale := len(l.Groups) > 0 && slices.EqualFunc(resp.Auth.Groups, l.Groups, isFromLogin)
	if groupsMayBeStale {
		renewed.Alias = "" // a renewal without an alias leaves the entity's external groups unchanged
		return renewed, nil
	}

	renewed.Alias = l.Alias
	renewed.Groups = nil
	for _, group := range resp.Auth.Groups {
		if group.ID == fromLogin && slices.Contains(l.Groups, group.Name) { // the entity may have left the group since the login
			isMember, err := b.isMember(ctx, req.Mount.Accessor, l.Alias, group.Name)
			if err != nil {
				return nil, err
			}
			if !isMember {
				continue
			}
		}
		renewed.Groups = append(renewed.Groups, group.Name)
	}
	return renewed, nil
}

// isMember reports whether the entity of alias is in the external group of groupAlias.
func (b *backend) isMember(ctx context.Context, accessor, alias, groupAlias string) (bool, error) {
	identities := b.host.Identities.In(b.ns)
	tx := storage.Begin(b.host.Store)
	entity, err := identities.EntityByLogin(ctx, tx, accessor, alias)
	if err != nil {
		return false, err
	}

	group, err := identities.GroupByLogin(ctx, tx, accessor, groupAlias)
	if err != nil {
		return false, err
	}
	return entity != nil && group != nil && slices.Contains(entity.Groups, group.ID), nil
}

// role resolves the role of a login at path, for quotas.
func (b *backend) role(ctx context.Context, req *engine.Request, path string) string {
	data, err := requestData(req.Body, nil)
	if err != nil {
		return ""
	}

	out := newRequest(req.Mount, "resolve-role", path)
	out.Data = data
	out.Connection = connection(req)
	resp, err := b.send(ctx, out)
	if err == nil && resp != nil { // otherwise, use the role in the request
		data = resp.Data
	}

	var fields map[string]any
	_ = json.Unmarshal([]byte(data), &fields) // without a role, no role's quota applies
	role, _ := fields["role"].(string)
	return role
}
