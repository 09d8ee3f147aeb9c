package identityapi

import (
	"cmp"
	"context"
	"maps"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

type aliasInput struct {
	ID   string `param:"id" help:"ID of the alias."`
	Name string `param:"name" help:"The name that identifies the user or client in the auth method."`
	aliasTarget
	Entity     string             `param:"entity_id" help:"Legacy name for canonical_id." of:"canonical_id"`
	Custom     *map[string]string `param:"custom_metadata" help:"Custom metadata, which templated policies can use."`
	ExternalID string             `param:"external_id" help:"ID of the user or client in an external system. It can only be set at creation."`
	Issuer     string             `param:"issuer" help:"The external system that issued external_id. It can only be set at creation."`
}

// applyExternalID sets the external ID and issuer of a new alias. They cannot change later.
func (in *aliasInput) applyExternalID(a *identity.Alias, exists bool) error {
	id := cmp.Or(in.ExternalID, a.ExternalID)
	issuer := cmp.Or(in.Issuer, a.Issuer)
	changes := id != a.ExternalID || issuer != a.Issuer
	if exists && changes {
		return engine.Invalidf("an alias's external_id and issuer cannot be changed: delete the alias, and create a new one")
	}

	a.ExternalID, a.Issuer = id, issuer
	if err := identity.CheckExternal("external_id", id); err != nil {
		return err
	}
	return identity.CheckExternal("issuer", issuer)
}

// personaInput is the input of the legacy identity/persona path.
type personaInput struct {
	aliasInput
	Metadata *map[string]string `param:"metadata" help:"Legacy name for custom_metadata." of:"custom_metadata"`
}

type aliasTarget struct {
	CanonicalID string `param:"canonical_id" help:"ID of the entity or group that the alias belongs to."`
	Accessor    string `param:"mount_accessor" help:"Accessor of the auth method that the alias belongs to."`
}

// https://developer.hashicorp.com/vault/api-docs/secret/identity/entity-alias
func entityAliasRoutes() []engine.Route {
	var all []engine.Route
	for _, base := range []string{"entity-alias", "alias", "persona"} { // the last two are Vault's legacy names
		fields := param.Fields[aliasInput]()
		if base == "persona" {
			fields = param.Fields[personaInput]()
		}

		all = append(all, []engine.Route{
			{
				Path:    base,
				Help:    "Create or update an entity alias.",
				Fields:  fields,
				Answers: engine.Answers{engine.Update: engine.Maybe{Data: aliasMade{}}},
				Write:   call.Handle(writeAlias),
			},
			{
				Path:    base + "/id",
				Help:    "List the entity aliases.",
				AnyNode: true,
				Answers: listed(entityAliasListed{}),
				Read:    call.Handle(listAliases),
				List:    call.Handle(listAliases),
			},
			{
				Path:    base + "/id/{id}",
				Help:    "Read, update or delete an entity alias.",
				Fields:  fields,
				AnyNode: true,
				Answers: engine.Answers{
					engine.Read:   entityAlias{},
					engine.Update: engine.Maybe{Data: aliasMade{}},
					engine.Delete: engine.Nothing{},
				},
				Read:   call.Handle(readAlias),
				Write:  call.Handle(writeAlias),
				Delete: call.Handle(deleteAlias),
			},
		}...)
	}
	return all
}

func writeAlias(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[personaInput](req.Data)
	if err != nil {
		return nil, err
	}
	if in.Custom == nil {
		in.Custom = in.Metadata
	}

	owner, a, err := aliasToWrite(ctx, c, &in.aliasInput)
	if err != nil {
		return nil, err
	}
	if err := in.applyExternalID(&a, owner != nil); err != nil {
		return nil, err
	}

	before := a
	a.Name = cmp.Or(in.Name, a.Name)
	a.Accessor = cmp.Or(in.Accessor, a.Accessor)
	if in.Custom != nil {
		if err := auth.CheckMetadata("custom_metadata", *in.Custom); err != nil {
			return nil, err
		}
		a.Custom = *in.Custom
		if len(a.Custom) == 0 {
			a.Custom = nil
		}
	}
	if err := checkAccessor(c.Routing, a.Accessor); err != nil {
		return nil, err
	}

	entityID := cmp.Or(in.CanonicalID, in.Entity)
	if entityID == "" && owner != nil {
		entityID = owner.ID
	}
	sameOwner := owner != nil && entityID == owner.ID
	sameLogin := a.Name == before.Name && a.Accessor == before.Accessor
	if sameOwner && sameLogin && maps.Equal(a.Custom, before.Custom) {
		return nil, nil // nothing changed
	}

	if entityID == "" {
		e := identity.NewEntity("")
		if err := c.Identities.PutEntity(ctx, c.Tx, nil, e); err != nil {
			return nil, err
		}
		entityID = e.ID
	}
	if err := c.Identities.PutAlias(ctx, c.Tx, entityID, a); err != nil {
		return nil, err
	}

	if owner != nil && owner.ID != entityID {
		to, err := c.Identities.Entity(ctx, c.Tx, entityID)
		if err != nil {
			return nil, err
		}
		if err := c.Person(owner).CheckAliasMove(ctx, to); err != nil {
			return nil, err
		}
	}
	return &engine.Response{Data: map[string]any{"id": a.ID, "canonical_id": entityID}}, nil
}

// aliasToWrite finds an alias and its entity, by ID or by name and mount. For an unknown name, it returns a new alias and no entity.
func aliasToWrite(ctx context.Context, c *call.Call, in *aliasInput) (*identity.Entity, identity.Alias, error) {
	switch {
	case in.ID != "":
		e, err := c.Identities.EntityByAlias(ctx, c.Tx, in.ID)
		if err != nil {
			return nil, identity.Alias{}, err
		}
		if e == nil {
			return nil, identity.Alias{}, engine.Invalidf("invalid alias ID")
		}
		a, _ := e.Find(in.ID)
		return e, a, nil
	case in.Name == "":
		return nil, identity.Alias{}, engine.Invalidf("missing alias name")
	case in.Accessor == "":
		return nil, identity.Alias{}, engine.Invalidf("missing mount_accessor")
	}

	e, err := c.Identities.EntityByLogin(ctx, c.Tx, in.Accessor, in.Name)
	if err != nil {
		return nil, identity.Alias{}, err
	}
	if e == nil {
		return nil, identity.NewAlias(in.Accessor, in.Name), nil
	}

	a, _ := e.In(in.Accessor)
	return e, a, nil
}

func readAlias(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	id := req.Data.String("id")
	e, err := c.Identities.EntityByAlias(ctx, c.Tx, id)
	if err != nil {
		return nil, err
	}
	if e == nil {
		return nil, engine.ErrNotFound
	}

	a, _ := e.Find(id)
	return readAliasResponse(c, e.ID, a), nil
}

func deleteAlias(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	return nil, c.Identities.DeleteAlias(ctx, c.Tx, req.Data.String("id"))
}

func listAliases(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	ids, err := c.Identities.EntityAliasIDs(ctx, c.Tx)
	return keysResponse(ids, err, func(id string) (map[string]any, error) {
		e, err := c.Identities.EntityByAlias(ctx, c.Tx, id)
		if err != nil {
			return nil, err
		}
		if e == nil {
			return nil, nil
		}

		a, _ := e.Find(id)
		return listedAlias(c.Routing, e.ID, a), nil
	})
}
