package identityapi

import (
	"context"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

// query holds the parameters of a lookup. Exactly one of ID, Name, AliasID and AliasName is set.
type query struct {
	ID        string `param:"id" help:"ID to look up."`
	Name      string `param:"name" help:"Name to look up."`
	AliasID   string `param:"alias_id" help:"ID of an alias."`
	AliasName string `param:"alias_name" help:"Name of an alias in its auth method."`
	Accessor  string `param:"alias_mount_accessor" help:"Accessor of the alias's auth method."`
}

func queryOf(data engine.Data) (*query, error) {
	q, err := param.Decode[query](data)
	if err != nil {
		return nil, err
	}

	given := 0
	for _, by := range []string{q.ID, q.Name, q.AliasID, q.AliasName} {
		if by != "" {
			given++
		}
	}

	switch {
	case given > 1:
		return nil, engine.Invalidf("specify exactly one of id, name, alias_id and alias_name")
	case given == 0:
		return nil, engine.Invalidf("specify one of: id, name, alias_id, or alias_name with alias_mount_accessor")
	case q.AliasName != "" && q.Accessor == "":
		return nil, engine.Invalidf("alias_name needs alias_mount_accessor")
	}
	return q, nil
}

// https://developer.hashicorp.com/vault/api-docs/secret/identity/lookup
func lookupRoutes() []engine.Route {
	fields := param.Fields[query]()
	return []engine.Route{
		{
			Path:    "lookup/entity",
			Help:    "Find an entity by its ID or name, or by an alias.",
			Fields:  fields,
			Answers: engine.Answers{engine.Update: engine.Maybe{Data: entityInfo{}}},
			Write:   call.Handle(lookupEntity),
		},
		{
			Path:    "lookup/group",
			Help:    "Find a group by its ID or name, or by its alias.",
			Fields:  fields,
			Answers: engine.Answers{engine.Update: engine.Maybe{Data: groupInfo{}}},
			Write:   call.Handle(lookupGroup),
		},
	}
}

func lookupEntity(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	q, err := queryOf(req.Data)
	if err != nil {
		return nil, err
	}

	var e *identity.Entity
	switch {
	case q.ID != "":
		e, err = unmergedEntity(ctx, c, q.ID)
	case q.Name != "":
		e, err = c.Identities.EntityByName(ctx, c.Tx, q.Name)
	case q.AliasID != "":
		e, err = c.Identities.EntityByAlias(ctx, c.Tx, q.AliasID)
	default:
		e, err = c.Identities.EntityByLogin(ctx, c.Tx, q.Accessor, q.AliasName)
	}
	if err != nil {
		return nil, err
	}
	if e == nil {
		return nil, nil // 204: nothing was found
	}
	return showEntity(ctx, c, e)
}

func lookupGroup(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	q, err := queryOf(req.Data)
	if err != nil {
		return nil, err
	}

	var g *identity.Group
	switch {
	case q.ID != "":
		g, err = c.Identities.Group(ctx, c.Tx, q.ID)
	case q.Name != "":
		g, err = c.Identities.GroupByName(ctx, c.Tx, q.Name)
	case q.AliasID != "":
		g, err = c.Identities.GroupByAlias(ctx, c.Tx, q.AliasID)
	default:
		g, err = c.Identities.GroupByLogin(ctx, c.Tx, q.Accessor, q.AliasName)
	}
	if err != nil {
		return nil, err
	}
	if g == nil {
		return nil, nil
	}
	return showGroup(ctx, c, g)
}
