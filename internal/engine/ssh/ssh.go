// Package ssh implements the SSH secrets engine. It signs user and host keys within the limits of a role, and issues one-time
// passwords. Certificates are not stored, and passwords are stored only as hashes. docs/format/engines.md describes the storage
// format.
//
// https://developer.hashicorp.com/vault/api-docs/secret/ssh
package ssh

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

type backend struct {
	caCache *storage.Cache[*certAuthority]
	roles   *storage.Cache[*role]
}

// Factory creates the engine for an ssh mount.
func Factory(engine.Env) (engine.Engine, error) {
	return &backend{storage.NewCache[*certAuthority](1), storage.NewCache[*role](256)}, nil
}

// Routes returns the routes of Vault's SSH API.
func (b *backend) Routes() []engine.Route {
	return slices.Concat(b.caRoutes(), roleRoutes(), b.signRoutes(), b.passwordRoutes(), b.zeroAddressRoutes(), []engine.Route{{
		Path:    "tidy/dynamic-keys",
		Help:    "Remove host keys of the obsolete dynamic key type. This server has no such keys, so the request does nothing.",
		Answers: engine.Answers{engine.Delete: tidied{}},
		Delete: func(context.Context, *engine.Request) (*engine.Response, error) {
			return &engine.Response{Data: tidied{"Removed 0 of 0 host keys."}}, nil
		},
	}})
}

// tidied is the response of tidy/dynamic-keys.
type tidied struct {
	Message string `json:"message"`
}

func roleField() engine.Field {
	return engine.Field{Name: "role", Required: true, Help: "Name of the role."}
}
