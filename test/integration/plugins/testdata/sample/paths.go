package main

import (
	"context"
	"errors"
	"net/http"
	"os"
	"time"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/helper/wrapping"
	"github.com/hashicorp/vault/sdk/logical"
)

type operations = map[logical.Operation]framework.OperationFunc

const (
	read   = logical.ReadOperation
	update = logical.UpdateOperation
)

// fields are the parameters of every path.
var fields = map[string]*framework.FieldSchema{
	"name":              {Type: framework.TypeString},
	"key":               {Type: framework.TypeString},
	"value":             {Type: framework.TypeString},
	"password":          {Type: framework.TypeString},
	"policies":          {Type: framework.TypeCommaStringSlice},
	"cidrs":             {Type: framework.TypeCommaStringSlice},
	"uses":              {Type: framework.TypeInt},
	"batch":             {Type: framework.TypeBool},
	"no_default_policy": {Type: framework.TypeBool},
	"period":            {Type: framework.TypeDurationSecond},
	"explicit_max_ttl":  {Type: framework.TypeDurationSecond},
	"ttl":               {Type: framework.TypeDurationSecond, Default: 600},
}

func (b *backend) paths() []*framework.Path {
	path := func(pattern string, callbacks operations) *framework.Path {
		return &framework.Path{Pattern: pattern, Fields: fields, Callbacks: callbacks, HelpSynopsis: "A path of the sample plugin."}
	}
	data := path("data/.*", operations{
		read: readData, logical.CreateOperation: writeData, update: writeData, logical.PatchOperation: writeData,
		logical.DeleteOperation: deleteData, logical.ListOperation: listData,
	})
	data.ExistenceCheck = func(ctx context.Context, req *logical.Request, _ *framework.FieldData) (bool, error) {
		value, err := get(ctx, req.Storage, req.Path)
		return value != "", err
	}
	return []*framework.Path{
		data,
		path("config", operations{read: b.readConfig, update: b.writeConfig}),
		path("storage/(?P<name>get|put|delete|list)", operations{update: callStorage}),
		path("creds", operations{read: b.createUser, update: b.createUser}),
		path("(login|grant)", operations{update: b.login, logical.AliasLookaheadOperation: b.login}),
		path("(info|admin.*|public.*)", operations{read: b.info, update: b.info}),
		path("password/(?P<name>.+)", operations{read: b.password}),
		path("entity", operations{read: b.entity}),
		path("respond/(?P<name>.+)", operations{read: b.respond}),
	}
}

func respondWith(data map[string]any, err error) (*logical.Response, error) {
	if err != nil {
		return nil, err
	}
	return &logical.Response{Data: data}, nil
}

func readData(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	value, err := get(ctx, req.Storage, req.Path)
	if value == "" {
		return nil, err
	}
	return respondWith(map[string]any{"value": value}, err)
}

func writeData(ctx context.Context, req *logical.Request, d *framework.FieldData) (*logical.Response, error) {
	return nil, put(ctx, req.Storage, req.Path, d.Get("value").(string))
}

func deleteData(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	return nil, req.Storage.Delete(ctx, req.Path)
}

func listData(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	keys, err := req.Storage.List(ctx, req.Path)
	return logical.ListResponse(keys), err
}

func (b *backend) readConfig(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.config == nil {
		value, err := get(ctx, req.Storage, "config")
		if err != nil {
			return nil, err
		}
		b.config = &value
	}
	return respondWith(map[string]any{"value": *b.config}, nil)
}

func (b *backend) writeConfig(ctx context.Context, req *logical.Request, d *framework.FieldData) (*logical.Response, error) {
	defer b.dropCache()
	return writeData(ctx, req, d)
}

// callStorage passes any key to the server's storage.
func callStorage(ctx context.Context, req *logical.Request, d *framework.FieldData) (*logical.Response, error) {
	key := d.Get("key").(string)
	switch d.Get("name") {
	case "get":
		value, err := get(ctx, req.Storage, key)
		return respondWith(map[string]any{"value": value}, err)
	case "list":
		keys, err := req.Storage.List(ctx, key)
		return respondWith(map[string]any{"keys": append([]string{}, keys...)}, err)
	case "put":
		return nil, put(ctx, req.Storage, key, d.Get("value").(string))
	}
	return nil, req.Storage.Delete(ctx, key)
}

func (b *backend) info(context.Context, *logical.Request, *framework.FieldData) (*logical.Response, error) {
	return respondWith(map[string]any{
		"pid": os.Getpid(), "parent": os.Getppid(), "version": *version,
		"default_ttl": b.System().DefaultLeaseTTL().Seconds(), "max_ttl": b.System().MaxLeaseTTL().Seconds(),
	}, nil)
}

func (b *backend) password(ctx context.Context, _ *logical.Request, d *framework.FieldData) (*logical.Response, error) {
	password, err := b.System().GeneratePasswordFromPolicy(ctx, d.Get("name").(string))
	return respondWith(map[string]any{"password": password}, err)
}

// entity describes the caller's entity, or the one whose ID is in "key".
func (b *backend) entity(_ context.Context, req *logical.Request, d *framework.FieldData) (*logical.Response, error) {
	id := req.EntityID
	if key := d.Get("key").(string); key != "" {
		id = key
	}
	entity, err := b.System().EntityInfo(id)
	if entity == nil {
		return nil, err
	}
	groups, err := b.System().GroupsForEntity(id)
	var aliasNames, groupNames []string
	for _, alias := range entity.Aliases {
		aliasNames = append(aliasNames, alias.Name+":"+alias.Metadata["team"])
	}
	for _, group := range groups {
		groupNames = append(groupNames, group.Name)
	}
	return respondWith(map[string]any{"id": entity.ID, "aliases": aliasNames, "groups": groupNames}, err)
}

// respond returns one of the kinds of response that the SDK has.
func (b *backend) respond(ctx context.Context, req *logical.Request, d *framework.FieldData) (*logical.Response, error) {
	data := map[string]any{"value": "sample-response"}
	switch d.Get("name") {
	case "raw":
		return respondWith(map[string]any{logical.HTTPStatusCode: http.StatusAccepted, logical.HTTPContentType: "text/plain", logical.HTTPRawBody: []byte("plain text")}, nil)
	case "status":
		return logical.RespondWithStatusCode(&logical.Response{Data: data}, req, http.StatusAccepted)
	case "headers":
		return &logical.Response{Data: data, Headers: map[string][]string{"X-Allowed": {"yes"}, "X-Other": {"no"}}}, nil
	case "warning":
		return &logical.Response{Data: data, Warnings: []string{"sample warning"}}, nil
	case "number":
		return respondWith(map[string]any{"value": int64(1<<53 + 1)}, nil)
	case "wrapped":
		return &logical.Response{Data: data, WrapInfo: &wrapping.ResponseWrapInfo{TTL: time.Minute}}, nil
	case "wrap-data":
		info, err := b.System().ResponseWrapData(ctx, data, time.Minute, false)
		if err != nil {
			return nil, err
		}
		return respondWith(map[string]any{"token": info.Token}, nil)
	case "invalid":
		return logical.ErrorResponse("sample refusal"), nil
	case "denied":
		return nil, logical.ErrPermissionDenied
	case "coded":
		return nil, logical.CodedError(http.StatusConflict, "sample conflict")
	case "error":
		return nil, errors.New("sample failure")
	}
	return nil, nil
}
