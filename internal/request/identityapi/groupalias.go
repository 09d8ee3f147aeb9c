package identityapi

import (
	"cmp"
	"context"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

type groupAliasInput struct {
	ID   string `param:"id" help:"ID of the alias."`
	Name string `param:"name" help:"The group's name in the auth method."`
	aliasTarget
}

// https://developer.hashicorp.com/vault/api-docs/secret/identity/group-alias
func groupAliasRoutes() []engine.Route {
	fields := param.Fields[groupAliasInput]()
	return []engine.Route{
		{
			Path: "group-alias",
			Help: "Create or update the alias of an external group. " +
				"If you create an alias without canonical_id, a new group is created for it.",
			Fields:  fields,
			Answers: engine.Answers{engine.Update: aliasMade{}},
			Write:   call.Handle(writeGroupAlias),
		},
		{
			Path:    "group-alias/id",
			Help:    "List the group aliases.",
			AnyNode: true,
			Answers: listed(entityAliasListed{}),
			Read:    call.Handle(listGroupAliases),
			List:    call.Handle(listGroupAliases),
		},
		{
			Path:    "group-alias/id/{id}",
			Help:    "Read, update or delete a group alias.",
			Fields:  fields,
			AnyNode: true,
			Answers: engine.Answers{engine.Read: entityAlias{}, engine.Update: aliasMade{}, engine.Delete: engine.Nothing{}},
			Read:    call.Handle(readGroupAlias),
			Write:   call.Handle(writeGroupAlias),
			Delete:  call.Handle(deleteGroupAlias),
		},
	}
}

func writeGroupAlias(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[groupAliasInput](req.Data)
	if err != nil {
		return nil, err
	}

	var g *identity.Group
	switch {
	case in.ID != "":
		g, err = c.Identities.GroupByAlias(ctx, c.Tx, in.ID)
	case in.Name == "":
		return nil, engine.Invalidf("missing alias name")
	case in.Accessor != "":
		g, err = c.Identities.GroupByLogin(ctx, c.Tx, in.Accessor, in.Name)
	}
	if err != nil {
		return nil, err
	}
	if in.ID != "" && g == nil {
		return nil, engine.Invalidf("invalid group alias ID")
	}

	a := identity.NewAlias(in.Accessor, in.Name)
	groupID := in.CanonicalID
	if g != nil {
		a = *g.Alias
		groupID = cmp.Or(groupID, g.ID)
		if in.ID == "" && groupID != g.ID { // moving it would silently take the group's policies from its members
			return nil, engine.Invalidf("group alias name %q is already in use by the group %s: "+
				"to move the alias, write to identity/group-alias/id/%s", a.Name, g.ID, a.ID)
		}
	}

	a.Name = cmp.Or(in.Name, a.Name)
	a.Accessor = cmp.Or(in.Accessor, a.Accessor)
	if err := checkAccessor(c.Routing, a.Accessor); err != nil {
		return nil, err
	}

	if groupID == "" {
		created := identity.NewGroup("", true)
		if err := c.Identities.PutGroup(ctx, c.Tx, nil, created); err != nil {
			return nil, err
		}
		groupID = created.ID
	}
	if err := c.Identities.PutGroupAlias(ctx, c.Tx, groupID, a); err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"id": a.ID, "canonical_id": groupID}}, nil
}

func readGroupAlias(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	g, err := c.Identities.GroupByAlias(ctx, c.Tx, req.Data.String("id"))
	if err != nil {
		return nil, err
	}
	if g == nil {
		return nil, engine.ErrNotFound
	}
	return readAliasResponse(c, g.ID, *g.Alias), nil
}

func deleteGroupAlias(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	return nil, c.Identities.DeleteGroupAlias(ctx, c.Tx, req.Data.String("id"))
}

func listGroupAliases(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	ids, err := c.Identities.GroupAliasIDs(ctx, c.Tx)
	return keysResponse(ids, err, func(id string) (map[string]any, error) {
		g, err := c.Identities.GroupByAlias(ctx, c.Tx, id)
		if err != nil {
			return nil, err
		}
		if g == nil {
			return nil, nil
		}
		return listedAlias(c.Routing, g.ID, *g.Alias), nil
	})
}
