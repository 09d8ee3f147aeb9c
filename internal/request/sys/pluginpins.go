package sys

import (
	"context"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

type pluginPins struct {
	Pinned []pluginPin `json:"pinned_versions"`
}

type pluginPin struct {
	Name    string `json:"name"`
	Type    string `json:"type"`
	Version string `json:"version"`
}

func (r pluginRoutes) pinRoutes() []engine.Route {
	return []engine.Route{
		{
			Path:    "plugins/pins",
			Help:    "List the pinned versions of plugins.",
			AnyNode: true,
			Answers: engine.Answers{engine.Read: pluginPins{}},
			Read:    call.Handle(r.listPins),
		},
		{
			Path:    "plugins/pins/{type}/{name}",
			Help:    "Manage a plugin's pinned version. Each mount switches to that version when its plugin next starts.",
			AnyNode: true,
			Fields: append(param.Fields[pluginPath](), engine.Field{
				Name: "version",
				Help: "The plugin version to pin. It must be registered in the catalog.",
			}),
			Answers: engine.Answers{engine.Read: pluginPin{}, engine.Update: engine.Envelope{}, engine.Delete: engine.Nothing{}},
			Read:    call.Handle(r.readPin),
			Write:   call.Handle(r.pin),
			Delete:  call.Handle(r.unpin),
		},
	}
}

func (r pluginRoutes) listPins(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	pins := []pluginPin{}
	err := r.eachEntry(ctx, c, func(id catalog.ID, e catalog.Entry) {
		if e.Pinned != "" {
			pins = append(pins, pluginPin{Name: id.Name, Type: id.Type, Version: e.Pinned})
		}
	})
	return &engine.Response{Data: pluginPins{pins}}, err
}

func (r pluginRoutes) readPin(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	id, err := pluginID(req)
	if err != nil {
		return nil, err
	}

	e, err := r.host.Catalog.Get(ctx, c.Tx, id)
	if err != nil {
		return nil, err
	}
	if e.Pinned == "" {
		return nil, engine.Errorf(engine.NotFound, "the %s has no pinned version", id)
	}
	return &engine.Response{Data: pluginPin{Name: id.Name, Type: id.Type, Version: e.Pinned}}, nil
}

func (r pluginRoutes) pin(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	version, err := catalog.ParseVersion(req.Data.String("version"))
	if err != nil {
		return nil, err
	}
	if version == "" {
		return nil, engine.Invalidf("version is missing: name a registered version")
	}

	resp := &engine.Response{Warnings: []string{"Running mounts keep their current plugin version until you reload the plugin."}}
	return resp, r.setPin(ctx, c, req, version)
}

func (r pluginRoutes) unpin(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	return nil, r.setPin(ctx, c, req, "")
}

func (r pluginRoutes) setPin(ctx context.Context, c *call.Call, req *engine.Request, version string) error {
	if err := requireRootNamespace(c); err != nil {
		return err
	}

	id, err := pluginID(req)
	if err != nil {
		return err
	}
	return r.host.Catalog.Pin(ctx, c.Tx, id, version)
}
