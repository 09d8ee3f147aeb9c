package mfaapi

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/core/passkey"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// ownKey is a passkey as its owner sees it.
type ownKey struct {
	Method  string `json:"method_id"`
	Site    string `json:"relying_party_name"`
	Name    string `json:"name"`
	Created int64  `json:"created" help:"Unix time."`
}

func (a *API) ownPasskeyRoutes() []engine.Route {
	return []engine.Route{
		{
			Path: "mfa/passkeys",
			Help: "List or add the caller's passkeys. Adding a passkey takes three writes. " +
				"The first write returns a challenge for an existing passkey. " +
				"The second write returns a challenge for creating the new passkey. The third write stores the new passkey.",
			Fields: []engine.Field{
				methodField(),
				{Name: "answer", Help: "The browser's response to the last challenge, as a JSON string. Omit it in the first request."},
				{Name: "name", Help: "Name of the new passkey. Send the name with the third write, which stores the passkey."},
			},
			Answers: engine.Answers{engine.List: engine.Named[ownKey]{}, engine.Update: engine.Maybe{Data: passkey.Options{}}},
			List:    call.Handle(listOwnPasskeys),
			Write:   call.Handle(a.addOwnPasskey),
		},
		{
			Path:    "mfa/passkeys/{id}",
			Help:    "Delete one of the caller's passkeys. The caller cannot delete their last passkey for an MFA method.",
			Fields:  []engine.Field{{Name: "id", Help: "ID of the passkey, as shown in the list at identity/mfa/passkeys."}},
			Answers: engine.Answers{engine.Delete: engine.Nothing{}},
			Delete:  call.Handle(deleteOwnPasskey),
		},
	}
}

var errNoEntity = engine.Invalidf("this token has no entity: log in with an auth method to manage your passkeys")

func listOwnPasskeys(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	if c.Identity == nil {
		return nil, engine.ErrNotFound
	}

	keys, err := c.Person(c.Identity.Entity).ListPasskeys(ctx)
	if err != nil {
		return nil, err
	}
	if len(keys) == 0 {
		return nil, engine.ErrNotFound
	}

	out := engine.Named[ownKey]{Info: map[string]ownKey{}}
	for _, k := range keys {
		out.Keys = append(out.Keys, k.EncodedID())
		out.Info[k.EncodedID()] = ownKey{k.Method.ID, k.Method.Passkeys.RelyingParty.Name, k.Name, k.Created}
	}
	return &engine.Response{Data: out}, nil
}

func (a *API) addOwnPasskey(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	if c.Identity == nil {
		return nil, errNoEntity
	}
	m, err := requireMethod(ctx, c, req.Data.String("method_id"), mfa.WebAuthn)
	if err != nil {
		return nil, err
	}

	name := strings.TrimSpace(req.Data.String("name"))
	options, err := a.guard.AddPasskey(ctx, c.Person(c.Identity.Entity), *m, req.Data.String("answer"), name)
	if err != nil {
		return nil, err
	}
	if options == nil {
		return nil, nil
	}
	return &engine.Response{Data: options}, nil
}

func deleteOwnPasskey(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	if c.Identity == nil {
		return nil, errNoEntity
	}
	keys, err := c.Person(c.Identity.Entity).ListPasskeys(ctx)
	if err != nil {
		return nil, err
	}

	for _, k := range keys {
		if k.EncodedID() == req.Data.String("id") {
			return nil, c.Person(c.Identity.Entity).DeletePasskey(ctx, k)
		}
	}
	return nil, engine.Invalidf("you have no passkey with this ID: to see your passkeys, list identity/mfa/passkeys")
}
