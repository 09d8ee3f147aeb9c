// Package totp implements the secrets engine for time-based one-time passwords (RFC 6238). It generates codes for other
// services, and validates codes from authenticator apps. A generated key is returned only once.
// docs/format/engines.md describes the storage format.
//
// https://developer.hashicorp.com/vault/api-docs/secret/totp
package totp

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/storage"
)

// keyPrefix is the storage prefix of TOTP keys. Each key is stored as JSON under its name.
const keyPrefix = "key/"

type backend struct{}

// Factory creates the engine for a totp mount.
func Factory(engine.Env) (engine.Engine, error) { return backend{}, nil }

func nameField() engine.Field {
	return engine.Field{Name: "name", Required: true, Help: "Name of the key."}
}

// Routes returns the routes of Vault's TOTP API.
func (backend) Routes() []engine.Route {
	return []engine.Route{
		{
			Path: "keys",
			Help: "List the keys.",
			Fields: []engine.Field{
				{Name: "after", Help: "List only names that sort after this one."},
				{Name: "limit", Type: engine.Int, Help: "Maximum number of names to return."},
			},
			Answers: engine.Answers{engine.List: engine.Keys{}},
			List:    listKeys,
		},
		{
			Path:    "keys/{name}",
			Help:    "A TOTP key, either generated here or imported from another service." + engine.Replaces,
			Fields:  append([]engine.Field{nameField()}, param.Fields[keyRequest]()...),
			Answers: engine.Answers{engine.Read: info{}, engine.Update: engine.Maybe{Data: made{}}, engine.Delete: engine.Nothing{}},
			Read:    readKey,
			Write:   writeKey,
			Delete:  deleteKey,
		},
		{
			Path:    "code/{name}",
			Help:    "Generate the current code (read), or validate a code (write).",
			Fields:  []engine.Field{nameField(), {Name: "code", Help: "Code to validate."}},
			Answers: engine.Answers{engine.Read: current{}, engine.Update: checked{}},
			Read:    readCode,
			Write:   checkCode,
		},
	}
}

func listKeys(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	limit := min(max(req.Data.Int("limit"), 0), 1<<30)
	names, err := req.Storage.List(ctx, keyPrefix, req.Data.String("after"), int(limit))
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: engine.Keys{Keys: names}}, nil
}

func loadKey(ctx context.Context, req *engine.Request) (*key, bool, error) {
	k := &key{}
	found, err := storage.GetJSON(ctx, req.Storage, keyPrefix+req.Data.String("name"), k)
	if err != nil {
		return nil, false, fmt.Errorf("totp: read key: %w", err)
	}
	return k, found, nil
}

func readKey(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	k, found, err := loadKey(ctx, req)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: k.info}, nil
}

func writeKey(_ context.Context, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[keyRequest](req.Data)
	if err != nil {
		return nil, err
	}
	k, exported, err := in.buildKey()
	if err != nil {
		return nil, err
	}

	name := req.Data.String("name")
	req.Storage.Delete(usagePrefix + name) // a new key must not inherit the old one's usage
	if err := storage.PutJSON(req.Storage, keyPrefix+name, k); err != nil {
		return nil, err
	}

	if exported == nil {
		return nil, nil
	}
	return &engine.Response{Data: exported}, nil
}

func deleteKey(_ context.Context, req *engine.Request) (*engine.Response, error) {
	req.Storage.Delete(keyPrefix + req.Data.String("name"))
	req.Storage.Delete(usagePrefix + req.Data.String("name"))
	return nil, nil
}
