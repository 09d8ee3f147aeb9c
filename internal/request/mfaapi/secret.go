package mfaapi

import (
	"context"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

func (a *API) secretRoutes() []engine.Route {
	responses := engine.Answers{engine.Update: engine.Maybe{Data: mfa.Enrolment{}}}
	entityFields := []engine.Field{methodField(), {Name: "entity_id", Help: "ID of the entity that owns the secret."}}

	return []engine.Route{
		{
			Path: "mfa/method/totp/generate",
			Help: "Generate a TOTP secret for the caller. " +
				"A caller who already has a second factor must send a code for that factor in X-Vault-MFA.",
			Fields:  []engine.Field{methodField()},
			Answers: responses,
			Write:   call.Handle(a.generateOwn),
		},
		{
			Path:    "mfa/method/totp/self-enroll",
			Help:    "Generate a TOTP secret during login, for a user who has none yet.",
			Public:  true,
			Answers: engine.Answers{engine.Update: mfa.Enrolment{}},
			Fields: []engine.Field{
				{Name: "mfa_request_id", Help: "Request ID from the login response."},
				{Name: "mfa_method_id", Help: "ID of the method."},
			},
			Write: call.Handle(a.enrolAtLogin),
		},
		{
			Path:    "mfa/method/totp/admin-generate",
			Help:    "Generate a TOTP secret for an entity.",
			Fields:  entityFields,
			Answers: responses,
			Write:   call.Handle(adminGenerate),
		},
		{
			Path:    "mfa/method/totp/admin-destroy",
			Help:    "Delete an entity's TOTP secret. Codes generated from that secret stop working.",
			Fields:  entityFields,
			Answers: engine.Answers{engine.Update: engine.Nothing{}},
			Write:   call.Handle(destroy(mfa.TOTP)),
		},
	}
}

func (a *API) generateOwn(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	if !hasEntityHere(c) {
		return nil, errNoEntityHere
	}
	p := c.Person(c.Identity.Entity)
	return generate(ctx, c, req, p, func(ctx context.Context, m mfa.Method) (*mfa.Enrolment, error) {
		return a.guard.Generate(ctx, p, m, mfa.ParseHeaderCodes(req.Header))
	})
}

func adminGenerate(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	e, err := requireEntity(ctx, c, req)
	if err != nil {
		return nil, err
	}
	p := c.Person(e)
	return generate(ctx, c, req, p, p.AdminGenerate)
}

func requireEntity(ctx context.Context, c *call.Call, req *engine.Request) (*identity.Entity, error) {
	id := req.Data.String("entity_id")
	e, err := c.Identities.Entity(ctx, c.Tx, id)
	if err != nil {
		return nil, err
	}
	if e == nil || e.ID != id { // the ID differs if the entity was merged into another
		return nil, engine.Invalidf("invalid entity_id: there is no entity %q", id)
	}
	return e, nil
}

// generate calls enrol and responds with the new secret. If p already has a secret, it only returns a warning.
func generate(
	ctx context.Context, c *call.Call, req *engine.Request, p mfa.Person, enrol func(context.Context, mfa.Method) (*mfa.Enrolment, error),
) (*engine.Response, error) {
	m, err := requireMethod(ctx, c, req.Data.String("method_id"), mfa.TOTP)
	if err != nil {
		return nil, err
	}

	enrolled, err := p.HasFactor(ctx, *m)
	if err != nil {
		return nil, err
	}
	if enrolled {
		return &engine.Response{Warnings: []string{"Entity already has a secret for MFA method \"" + m.ID + "\", so nothing was changed. " +
			"To replace the secret, delete it with admin-destroy first."}}, nil
	}

	enrolment, err := enrol(ctx, *m)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: enrolment}, nil
}

func (a *API) enrolAtLogin(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	return a.updatePendingLogin(ctx, c, req, mfa.TOTP, func(login *loginState, m mfa.Method) (any, error) {
		return login.person.BeginTOTP(ctx, m, login.constraints, login.Pending)
	})
}

// destroy returns a handler that deletes an entity's enrolment in one method. It also cancels the entity's pending logins, which
// could otherwise enrol the next factor.
func destroy(methodType string) call.Handler {
	return func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
		m, err := requireMethod(ctx, c, req.Data.String("method_id"), methodType)
		if err != nil {
			return nil, err
		}
		e, err := requireEntity(ctx, c, req)
		if err != nil {
			return nil, err
		}

		c.Person(e).Reset(*m)
		return nil, mfa.CancelPending(ctx, req.Storage, e.ID)
	}
}
