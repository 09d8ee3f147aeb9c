package ssh

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// zeroAddressKey is the storage key for the list of roles that are valid for every IP address.
const zeroAddressKey = "zeroaddress"

func loadZeroAddressRoles(ctx context.Context, v storage.View) (rolesOf, error) {
	out := rolesOf{Roles: []string{}}
	_, err := storage.GetJSON(ctx, v, zeroAddressKey, &out)
	return out, err
}

func (b *backend) zeroAddressRoutes() []engine.Route {
	return []engine.Route{{
		Path: "config/zeroaddress",
		Help: "OTP roles that are valid for every IP address.",
		Fields: []engine.Field{
			{Name: "roles", Type: engine.StringList, Help: "Names of the roles. These roles ignore their cidr_list and exclude_cidr_list."},
		},
		Answers: engine.Answers{engine.Read: rolesOf{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}},
		Read: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
			config, err := loadZeroAddressRoles(ctx, req.Storage)
			if err != nil {
				return nil, err
			}
			if len(config.Roles) == 0 {
				return nil, engine.ErrNotFound
			}
			return &engine.Response{Data: config}, nil
		},
		Write: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
			names := req.Data.Strings("roles")
			if len(names) == 0 {
				return nil, engine.Invalidf("missing roles: name at least one role, or delete config/zeroaddress")
			}
			for _, name := range names {
				if _, err := b.loadRole(ctx, req.Storage, name, typeOTP); err != nil {
					return nil, err
				}
			}
			return nil, storage.PutJSON(req.Storage, zeroAddressKey, rolesOf{names})
		},
		Delete: func(_ context.Context, req *engine.Request) (*engine.Response, error) {
			req.Storage.Delete(zeroAddressKey)
			return nil, nil
		},
	}}
}

func removeZeroAddressRole(ctx context.Context, v storage.View, name string) error {
	config, err := loadZeroAddressRoles(ctx, v)
	if err != nil {
		return err
	}
	if !slices.Contains(config.Roles, name) {
		return nil
	}

	config.Roles = slices.DeleteFunc(config.Roles, func(role string) bool { return role == name })
	return storage.PutJSON(v, zeroAddressKey, config)
}
