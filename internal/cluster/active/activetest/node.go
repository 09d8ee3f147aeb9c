package activetest

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// node is a sys.Node for a single-node cluster. Unimplemented methods panic.
type node struct {
	sys.Members
	snapshot.Source
	sys.Keyring
}

func (*node) Seal(context.Context) error     { return nil }
func (*node) StepDown(context.Context) error { return nil }
func (*node) Servers() ([]sys.Server, uint64, error) {
	return []sys.Server{{NodeID: "a", Voter: true}}, 1, nil
}
func (*node) TendKey(context.Context) (int, error) { return 0, nil }

// login is an auth method that grants whatever the request asks for.
type login struct{}

// Routes implements engine.Engine.
func (login) Routes() []engine.Route {
	fields := []engine.Field{
		{Name: "policies", Type: engine.StringList},
		{Name: "ttl", Type: engine.Duration},
		{Name: "max_ttl", Type: engine.Duration},
		{Name: "period", Type: engine.Duration},
		{Name: "num_uses", Type: engine.Int},
		{Name: "cidrs", Type: engine.StringList},
		{Name: "type"},
	}

	grant := func(_ context.Context, req *engine.Request) (*engine.Response, error) {
		d := req.Data
		return &engine.Response{Grant: &engine.Grant{
			Policies:    d.Strings("policies"),
			TTL:         d.Duration("ttl"),
			MaxTTL:      d.Duration("max_ttl"),
			Period:      d.Duration("period"),
			NumUses:     int(d.Int("num_uses")),
			BoundCIDRs:  d.Strings("cidrs"),
			DisplayName: "me",
			Type:        d.String("type"),
		}}, nil
	}

	return []engine.Route{{Path: "login", Public: true, Fields: fields, Write: grant}}
}
