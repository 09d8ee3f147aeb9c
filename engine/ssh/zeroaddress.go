package ssh

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// zeroAddressPlace has the roles that are good for any host, as rolesOf in JSON.
const zeroAddressPlace = "zeroaddress"

// zeroAddress are the roles that are good for any host.
func zeroAddress(ctx context.Context, v storage.View) (rolesOf, error) {
	out := rolesOf{Roles: []string{}}
	_, err := storage.GetJSON(ctx, v, zeroAddressPlace, &out)
	return out, err
}

func (b *backend) zeroAddressRoutes() []engine.Route {
	return []engine.Route{{
		Path: "config/zeroaddress", Help: "Roles of type otp that are for any host.",
		Fields:  []engine.Field{{Name: "roles", Type: engine.StringList, Help: "Names of roles, whose cidr_list and exclude_cidr_list then do not count."}},
		Answers: engine.Answers{engine.Read: rolesOf{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}},
		Read: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
			have, err := zeroAddress(ctx, req.Storage)
			if err != nil || len(have.Roles) == 0 {
				return nil, orNotFound(err)
			}
			return &engine.Response{Data: have}, nil
		},
		Write: func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
			names := req.Data.Strings("roles")
			if len(names) == 0 {
				return nil, engine.Invalidf("missing roles: name at least one, or delete the list")
			}
			for _, name := range names {
				if _, err := b.role(ctx, req.Storage, name, typeOTP); err != nil {
					return nil, err
				}
			}
			return nil, storage.PutJSON(req.Storage, zeroAddressPlace, rolesOf{names})
		},
		Delete: func(_ context.Context, req *engine.Request) (*engine.Response, error) {
			req.Storage.Delete(zeroAddressPlace)
			return nil, nil
		},
	}}
}

func orNotFound(err error) error {
	if err == nil {
		return engine.ErrNotFound
	}
	return err
}

// forgetZeroAddress takes a role off the list.
func forgetZeroAddress(ctx context.Context, v storage.View, name string) error {
	have, err := zeroAddress(ctx, v)
	if err != nil || !slices.Contains(have.Roles, name) {
		return err
	}
	have.Roles = slices.DeleteFunc(have.Roles, func(role string) bool { return role == name })
	return storage.PutJSON(v, zeroAddressPlace, have)
}
