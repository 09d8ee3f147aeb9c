package mfaapi

import (
	"context"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

type ownAuthenticator struct {
	Issuer    string `json:"issuer"`
	Name      string `json:"name"`
	Enrolled  bool   `json:"enrolled" help:"Whether the caller has a secret for this method."`
	SelfEnrol bool   `json:"enable_self_enrollment" help:"Whether the caller may set up or replace the secret."`
}

func (a *API) authenticatorRoutes() []engine.Route {
	return []engine.Route{{
		Path: "mfa/authenticators", Help: "List the TOTP methods that the caller has set up or may set up.", Self: true, AnyNode: true,
		Answers: engine.Answers{engine.List: engine.Named[ownAuthenticator]{}}, List: call.Handle(listAuthenticators),
	}, {
		Path: "mfa/authenticators/{method_id}",
		Help: "Set up or replace the caller's authenticator app. " +
			"A request without the secret parameter returns a new secret and stores nothing.",
		Self: true,
		Fields: []engine.Field{
			methodField(),
			{Name: "secret", Help: "The new secret, in base32. To get one, first call this endpoint without secret and code. " +
				"The returned URL contains the secret."},
			{Name: "code", Help: "Code that the app generates from the new secret."},
			{Name: "current_code", Help: "Code from the app being replaced. " +
				"If you are adding an app for another MFA method, send a code from one of your existing apps."},
			{Name: "current_method_id", Help: "ID of the method that current_code belongs to. " +
				"Only needed to add an app when the caller already has one for another method."},
		},
		Answers: engine.Answers{engine.Update: engine.Maybe{Data: mfa.Enrolment{}}}, Write: call.Handle(a.setUpAuthenticator),
	}}
}

var errNoEntityHere = engine.Invalidf("the request's token has no entity in this namespace: log in with an auth method of this namespace")

// hasEntityHere reports whether the caller has an entity in the request's namespace. It is false in a
// descendant of the token's namespace, because the caller has no MFA factors there.
func hasEntityHere(c *call.Call) bool { return c.Identity != nil && c.Home.Here == c.Here }

func listAuthenticators(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	if !hasEntityHere(c) {
		return nil, engine.ErrNotFound
	}

	methods, err := mfa.Methods(ctx, c.Tx, c.Line()...)
	if err != nil {
		return nil, err
	}

	out := engine.Named[ownAuthenticator]{Info: map[string]ownAuthenticator{}}
	for _, m := range methods {
		if m.Type() != mfa.TOTP {
			continue
		}
		enrolled, err := c.Person(c.Identity.Entity).HasFactor(ctx, m)
		if err != nil {
			return nil, err
		}
		if enrolled || m.SelfEnrol {
			out.Keys = append(out.Keys, m.ID)
			out.Info[m.ID] = ownAuthenticator{m.TOTP.Issuer, m.Name, enrolled, m.SelfEnrol}
		}
	}

	if len(out.Keys) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: out}, nil
}

func (a *API) setUpAuthenticator(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	if !hasEntityHere(c) {
		return nil, errNoEntityHere
	}
	if strings.HasPrefix(c.Token.Path, "auth/token/") {
		return nil, engine.Errorf(engine.Denied, "a token created by another token cannot set up an authenticator app: "+
			"use the token that your login returned")
	}

	m, err := requireMethod(ctx, c, req.Data.String("method_id"), mfa.TOTP)
	if err != nil {
		return nil, err
	}

	p := c.Person(c.Identity.Entity)
	if d := req.Data; d.Has("secret") || d.Has("code") {
		setup := mfa.Setup{
			Secret:        d.String("secret"),
			Code:          d.String("code"),
			CurrentMethod: d.String("current_method_id"),
			CurrentCode:   d.String("current_code"),
			LoggedIn:      time.Unix(c.Token.Created, 0),
		}
		return nil, a.guard.SetUpAuthenticator(ctx, p, *m, setup)
	}

	enrolment, err := p.ProposeSecret(ctx, *m)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: enrolment}, nil
}
