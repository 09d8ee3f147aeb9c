package mfaapi

import (
	"context"
	"slices"
	"uuid"

	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

type enforcementInfo struct {
	ID          string   `json:"id"`
	Name        string   `json:"name"`
	NamespaceID string   `json:"namespace_id"`
	Namespace   string   `json:"namespace_path"`
	Methods     []string `json:"mfa_method_ids"`
	Accessors   []string `json:"auth_method_accessors"`
	Types       []string `json:"auth_method_types"`
	Groups      []string `json:"identity_group_ids"`
	Entities    []string `json:"identity_entity_ids"`
}

func (a *API) enforcementRoutes() []engine.Route {
	fields := append([]engine.Field{{Name: "name", Help: "Name of the enforcement."}}, param.Fields[mfa.Enforcement]()...)
	return []engine.Route{
		{
			Path:    "mfa/login-enforcement",
			Help:    "List the login enforcements.",
			AnyNode: true,
			Answers: engine.Answers{engine.List: engine.Named[enforcementInfo]{}},
			List:    call.Handle(a.listEnforcements),
		},
		{
			Path:    "mfa/login-enforcement/{name}",
			Help:    "A login enforcement, which defines the logins that need a second factor.",
			Fields:  fields,
			AnyNode: true,
			Answers: engine.Answers{engine.Read: enforcementInfo{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}},
			Read:    call.Handle(a.readEnforcement),
			Write:   call.Handle(a.writeEnforcement),
			Delete:  call.Handle(a.deleteEnforcement),
		},
	}
}

// findEnforcement returns nil if the enforcement does not exist.
func (a *API) findEnforcement(ctx context.Context, c *call.Call, name string) (*mfa.Enforcement, error) {
	all, err := a.guard.Enforcements(ctx, c.Tx, c.Namespace)
	if err != nil {
		return nil, err
	}

	i := slices.IndexFunc(all, func(e mfa.Enforcement) bool { return e.Name == name })
	if i < 0 {
		return nil, nil
	}
	found := all[i]
	return &found, nil
}

func describeEnforcement(c *call.Call, e *mfa.Enforcement) enforcementInfo {
	nonNil := func(list []string) []string { return append([]string{}, list...) }
	return enforcementInfo{
		ID:          e.ID,
		Name:        e.Name,
		NamespaceID: c.Namespace,
		Namespace:   c.Here.Path,
		Methods:     nonNil(e.Methods),
		Accessors:   nonNil(e.Accessors),
		Types:       nonNil(e.Types),
		Groups:      nonNil(e.Groups),
		Entities:    nonNil(e.Entities),
	}
}

func (a *API) readEnforcement(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	e, err := a.findEnforcement(ctx, c, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if e == nil {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: describeEnforcement(c, e)}, nil
}

func (a *API) listEnforcements(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	all, err := a.guard.Enforcements(ctx, c.Tx, c.Namespace)
	if err != nil {
		return nil, err
	}

	out := engine.Named[enforcementInfo]{Keys: []string{}, Info: map[string]enforcementInfo{}}
	for _, e := range all {
		out.Keys = append(out.Keys, e.Name)
		out.Info[e.Name] = describeEnforcement(c, &e)
	}
	if len(out.Keys) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: out}, nil
}

func (a *API) writeEnforcement(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	if !call.ValidName(name) {
		return nil, engine.Invalidf("the enforcement name must be 1 to 128 letters, digits, '_', '-' or '.', " +
			"and must not start or end with '-' or '.'")
	}

	e, err := a.findEnforcement(ctx, c, name)
	if err != nil {
		return nil, err
	}
	if e == nil {
		e = &mfa.Enforcement{ID: uuid.NewV4().String(), Name: name}
	}

	before := *e
	if err := param.Update(req.Data, e); err != nil {
		return nil, err
	}
	if err := validateEnforcement(ctx, c, e); err != nil {
		return nil, err
	}
	if err := checkTargets(ctx, c, &before, e); err != nil {
		return nil, err
	}

	return nil, a.guard.SetEnforcement(ctx, c.Tx, c.Namespace, name, e)
}

// validateEnforcement rejects an enforcement that applies to no login, or that no login could pass.
func validateEnforcement(ctx context.Context, c *call.Call, e *mfa.Enforcement) error {
	if len(e.Methods) == 0 {
		return engine.Invalidf("missing mfa_method_ids: list the IDs of the MFA methods that a login may use")
	}
	for _, id := range e.Methods {
		if _, err := requireMethod(ctx, c, id, anyType); err != nil {
			return err
		}
	}

	if len(e.Accessors)+len(e.Types)+len(e.Groups)+len(e.Entities) == 0 {
		return engine.Invalidf("one of auth_method_accessors, auth_method_types, identity_group_ids, identity_entity_ids must be specified")
	}
	for _, accessor := range e.Accessors {
		m := c.Routing.ByAccessor(accessor)
		if m == nil || !m.Entry.Auth() {
			return engine.Invalidf("invalid auth_method_accessors: no auth method has the accessor %q", accessor)
		}
		if m.Entry.Type == "token" {
			return errTokenAuthMethod
		}
	}
	if slices.Contains(e.Types, "token") {
		return errTokenAuthMethod
	}
	return nil
}

var errTokenAuthMethod = engine.Invalidf("the token auth method cannot have login MFA: " +
	"its tokens are created by other tokens, not by a login")

func (a *API) deleteEnforcement(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	return nil, a.guard.SetEnforcement(ctx, c.Tx, c.Namespace, req.Data.String("name"), nil)
}
