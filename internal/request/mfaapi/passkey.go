package mfaapi

import (
	"context"

	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/core/passkey"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

func (a *API) passkeyRoutes() []engine.Route {
	settings := param.Fields[mfa.PasskeyConfig]()
	loginFields := []engine.Field{
		{Name: "mfa_request_id", Help: "Request ID from the login response."},
		{Name: "mfa_method_id", Help: "ID of the method."},
	}
	entityFields := []engine.Field{methodField(), {Name: "entity_id", Help: "ID of the entity that owns the passkeys."}}
	responses := engine.Answers{engine.Update: passkey.Options{}}

	return []engine.Route{
		{
			Path:    "mfa/method/webauthn",
			Help:    "Create or list passkey (WebAuthn) methods.",
			Fields:  settings,
			AnyNode: true,
			Answers: engine.Answers{engine.Update: methodMade{}, engine.List: engine.Named[methodInfo]{}},
			Write:   call.Handle(writePasskeyMethod),
			List:    call.Handle(listMethods(mfa.WebAuthn)),
		},
		{
			Path:    "mfa/method/webauthn/{method_id}",
			Help:    "A passkey (WebAuthn) method.",
			Fields:  append([]engine.Field{methodField()}, settings...),
			AnyNode: true,
			Answers: engine.Answers{engine.Read: methodInfo{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}},
			Read:    call.Handle(readMethod(mfa.WebAuthn)),
			Write:   call.Handle(writePasskeyMethod),
			Delete:  call.Handle(a.deleteMethod(mfa.WebAuthn)),
		},
		{
			Path:    "mfa/method/webauthn/self-enroll",
			Help:    "During a login, get a challenge to create the user's first passkey. Send the browser's response to sys/mfa/validate.",
			Public:  true,
			Answers: responses,
			Fields:  loginFields,
			Write:   call.Handle(a.challenge(true)),
		},
		{
			Path:    "mfa/method/webauthn/challenge",
			Help:    "Get a passkey challenge for a pending login. Send the browser's response to sys/mfa/validate.",
			Public:  true,
			Answers: responses,
			Fields:  loginFields,
			Write:   call.Handle(a.challenge(false)),
		},
		{
			Path:    "mfa/method/webauthn/admin-destroy",
			Help:    "Delete the passkeys of an entity.",
			Fields:  entityFields,
			Answers: engine.Answers{engine.Update: engine.Nothing{}},
			Write:   call.Handle(destroy(mfa.WebAuthn)),
		},
	}
}

func writePasskeyMethod(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	m, err := loadOrNewMethod(ctx, c, req, mfa.WebAuthn)
	if err != nil {
		return nil, err
	}
	if m.Passkeys == nil {
		m.Passkeys = param.New[mfa.PasskeyConfig]()
	}

	oldDomain := m.Passkeys.ID
	if err := param.Update(req.Data, m.Passkeys); err != nil {
		return nil, err
	}
	if err := m.Passkeys.Normalize(); err != nil {
		return nil, err
	}
	if oldDomain != "" && m.Passkeys.ID != oldDomain {
		return nil, engine.Invalidf("relying_party_id cannot be changed from %q, because existing passkeys are bound to that domain: "+
			"create a new method for %q", oldDomain, m.Passkeys.ID)
	}

	m.Name = m.Passkeys.Name
	return saveMethod(ctx, c, req, m)
}

// challenge issues a WebAuthn challenge for a pending login: to register a passkey if create is true, otherwise to use one.
func (a *API) challenge(create bool) call.Handler {
	return func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
		return a.updatePendingLogin(ctx, c, req, mfa.WebAuthn, func(login *loginState, m mfa.Method) (any, error) {
			return login.person.Challenge(ctx, m, login.constraints, login.Pending, create)
		})
	}
}
