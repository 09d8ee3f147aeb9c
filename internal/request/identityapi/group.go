package identityapi

import (
	"cmp"
	"context"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

type groupInput struct {
	Type string `param:"type" help:"Group type: internal or external. Membership in an external group is set by an auth method when users log in. The type cannot be changed."`
	traits
	Groups   *[]string `param:"member_group_ids" help:"IDs of the groups that are members of this group."`
	Entities *[]string `param:"member_entity_ids" help:"IDs of the member entities. Only for internal groups."`
}

// https://developer.hashicorp.com/vault/api-docs/secret/identity/group
func groupRoutes() []engine.Route {
	settings := param.Fields[groupInput]()
	matchingID := engine.Field{Name: "id", Help: "ID of the group. If set, it must match the group named in the path."}
	byID := append([]engine.Field{idField, nameField}, settings...)
	byName := append([]engine.Field{foldedField, matchingID}, settings...)
	createResponses := engine.Answers{engine.Update: engine.Maybe{Data: groupMade{}}}
	itemResponses := engine.Answers{
		engine.Read:   groupInfo{},
		engine.Update: engine.Maybe{Data: groupMade{}},
		engine.Delete: engine.Nothing{},
	}

	return []engine.Route{
		{
			Path:    "group",
			Help:    "Create a group, or update one by ID or name.",
			Fields:  byID,
			Answers: createResponses,
			Write:   call.Handle(writeGroup),
		},
		{
			Path:    "group/id",
			Help:    "List the groups by ID.",
			AnyNode: true,
			Answers: listed(groupListed{}),
			Read:    call.Handle(listGroups),
			List:    call.Handle(listGroups),
		},
		{
			Path:    "group/id/{id}",
			Help:    "Read, update or delete a group by ID.",
			Fields:  byID,
			Answers: itemResponses,
			AnyNode: true,
			Read:    call.Handle(readGroup(groupByID)),
			Write:   call.Handle(writeGroup),
			Delete:  call.Handle(deleteGroup(groupByID)),
		},
		{
			Path:    "group/name",
			Help:    "List the groups by name.",
			AnyNode: true,
			Answers: names(),
			Read:    call.Handle(listGroupNames),
			List:    call.Handle(listGroupNames),
		},
		{
			Path:    "group/name/{name...}",
			Help:    "Read, write or delete a group by name.",
			Fields:  byName,
			Answers: itemResponses,
			AnyNode: true,
			Read:    call.Handle(readGroup(groupByName)),
			Write:   call.Handle(writeGroupByName),
			Delete:  call.Handle(deleteGroup(groupByName)),
		},
	}
}

type groupFinder = func(context.Context, *call.Call, *engine.Request) (*identity.Group, error)

func groupByID(ctx context.Context, c *call.Call, req *engine.Request) (*identity.Group, error) {
	return c.Identities.Group(ctx, c.Tx, req.Data.String("id"))
}

func groupByName(ctx context.Context, c *call.Call, req *engine.Request) (*identity.Group, error) {
	return c.Identities.GroupByName(ctx, c.Tx, req.Data.String("name"))
}

func writeGroup(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	var g *identity.Group
	var err error
	id, name := req.Data.String("id"), req.Data.String("name")
	switch {
	case id != "":
		g, err = groupByID(ctx, c, req)
	case name != "":
		g, err = c.Identities.GroupByName(ctx, c.Tx, name)
	}
	if err != nil {
		return nil, err
	}
	if id != "" && g == nil {
		return nil, engine.Invalidf("invalid group ID")
	}

	return putGroup(ctx, c, req, g, name)
}

func writeGroupByName(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	name := pathName(req, "group/name/")
	g, err := groupByName(ctx, c, req)
	if err != nil {
		return nil, err
	}

	id := req.Data.String("id")
	matchesID := g != nil && g.ID == id
	if id != "" && !matchesID {
		return nil, engine.Invalidf("the name %q does not match the group ID %q: "+
			"to rename the group with that ID, write to identity/group/id/%[2]s", name, id)
	}
	return putGroup(ctx, c, req, g, name)
}

func putGroup(ctx context.Context, c *call.Call, req *engine.Request, old *identity.Group, name string) (*engine.Response, error) {
	in, err := param.Decode[groupInput](req.Data)
	if err != nil {
		return nil, err
	}

	g, err := in.group(old, name)
	if err != nil {
		return nil, err
	}
	g.Name = cmp.Or(name, g.Name)
	if err := c.Identities.PutGroup(ctx, c.Tx, old, g); err != nil {
		return nil, err
	}

	if in.Entities != nil && !g.External {
		if err := c.Identities.SetMembers(ctx, c.Tx, g, *in.Entities); err != nil {
			return nil, err
		}
	}
	if in.Entities != nil && g.External { // clients may send an empty list with every update
		members, err := c.Identities.Members(ctx, c.Tx, g.ID)
		if err != nil {
			return nil, err
		}
		if len(members) > 0 {
			return &engine.Response{Warnings: []string{"No member was removed, because an external group gets its members from logins. " +
				"To remove a member's access before its next login, disable or delete its entity."}}, nil
		}
	}

	if old != nil {
		return nil, nil
	}
	return &engine.Response{Data: map[string]any{"id": g.ID, "name": g.Name}}, nil
}

// group applies the parameters to a copy of old, or to a new group if old is nil.
func (in *groupInput) group(old *identity.Group, name string) (*identity.Group, error) {
	var g *identity.Group
	switch {
	case in.Type != "" && in.Type != "internal" && in.Type != "external":
		return nil, engine.Invalidf("group type %q is neither internal nor external", in.Type)
	case old == nil:
		g = identity.NewGroup(name, in.Type == "external")
	case in.Type != "" && in.Type != groupType(old):
		return nil, engine.Invalidf("group type cannot be changed")
	default:
		g = old.Clone()
	}

	if g.External && in.Entities != nil && len(*in.Entities) > 0 {
		return nil, engine.Invalidf("an external group gets its members from logins: leave member_entity_ids out, or use an internal group")
	}
	if in.Groups != nil {
		g.Children = *in.Groups
	}
	return g, in.applyParams(&g.Metadata, &g.Policies, &g.Written)
}

func readGroup(find groupFinder) call.Handler {
	return func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
		g, err := find(ctx, c, req)
		if err != nil {
			return nil, err
		}
		if g == nil {
			return nil, engine.ErrNotFound
		}
		return showGroup(ctx, c, g)
	}
}

func showGroup(ctx context.Context, c *call.Call, g *identity.Group) (*engine.Response, error) {
	members, err := c.Identities.Members(ctx, c.Tx, g.ID)
	if err != nil {
		return nil, err
	}

	alias := map[string]any{}
	if g.Alias != nil {
		alias = describeAlias(c.Routing, g.ID, *g.Alias)
	}

	return &engine.Response{
		Data: map[string]any{
			"alias":             alias,
			"creation_time":     formatTime(g.Created),
			"id":                g.ID,
			"last_update_time":  formatTime(g.Updated),
			"member_entity_ids": nullableList(members),
			"member_group_ids":  nullableList(g.Children),
			"metadata":          nullable(g.Metadata),
			"modify_index":      max(g.ModifyIndex, 1),
			"name":              g.Name,
			"namespace_id":      c.Namespace,
			"parent_group_ids":  nullableList(g.Parents),
			"policies":          shownPolicies(g.Policies, g.Written),
			"type":              groupType(g),
		},
	}, nil
}

// nullableList returns null for an empty list, as Vault does. Terraform would report [] as a change.
func nullableList(ids []string) any {
	if len(ids) == 0 {
		return nil
	}
	return ids
}

func groupType(g *identity.Group) string {
	if g.External {
		return "external"
	}
	return "internal"
}

func deleteGroup(find groupFinder) call.Handler {
	return func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
		g, err := find(ctx, c, req)
		if err != nil {
			return nil, err
		}
		if g == nil {
			return nil, nil
		}
		return nil, c.Identities.DeleteGroup(ctx, c.Tx, g)
	}
}

func listGroups(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	tx := c.Tx
	ids, err := c.Identities.GroupIDs(ctx, tx)
	return keysResponse(ids, err, func(id string) (map[string]any, error) {
		g, err := c.Identities.Group(ctx, tx, id)
		if err != nil {
			return nil, err
		}
		if g == nil {
			return nil, nil
		}

		members, err := c.Identities.Members(ctx, tx, id)
		if err != nil {
			return nil, err
		}
		return map[string]any{"name": g.Name, "num_member_entities": len(members), "num_parent_groups": len(g.Parents)}, nil
	})
}

func listGroupNames(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	names, err := c.Identities.GroupNames(ctx, c.Tx)
	return keysResponse(names, err, nil)
}
