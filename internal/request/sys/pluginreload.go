package sys

import (
	"context"
	"slices"
	"strings"
	"uuid"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/pluginmount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

type reloadInput struct {
	Plugin string   `param:"plugin" help:"Name of a plugin."`
	Mounts []string `param:"mounts" help:"Mount paths. The paths of auth methods begin with auth/."`
	reloadScope
}

type reloadScope struct {
	Scope string `param:"scope" help:"Scope of the reload: \"global\" or an empty string. Both have the same effect, because only the active node runs plugins."`
}

type reloaded struct {
	ID string `json:"reload_id"`
}

func (r pluginRoutes) reloadRoutes() []engine.Route {
	answers := engine.Answers{engine.Update: engine.TopLevel{Data: reloaded{}}}
	return []engine.Route{
		{
			Path:    "plugins/reload/backend/status",
			Help:    "Kept for compatibility: reloads are synchronous, so there is no status to report.",
			Fields:  []engine.Field{{Name: "reload_id", Help: "ID that the reload returned."}},
			Answers: engine.Answers{engine.Read: engine.Never{}},
			Read:    noReload,
		},
		{
			Path: "plugins/reload/backend",
			Help: "Restart the plugins of the given mounts. " +
				"If you name a plugin instead, that plugin is restarted in this namespace and in all descendant namespaces.",
			External: true,
			Fields:   param.Fields[reloadInput](),
			Answers:  answers,
			Write:    call.Handle(r.reloadBackend),
		},
		{
			Path:     "plugins/reload/{type}/{name}",
			Help:     "Restart one plugin in this namespace and in all descendant namespaces.",
			External: true,
			Fields:   append(param.Fields[pluginPath](), param.Fields[reloadScope]()...),
			Answers:  answers,
			Write:    call.Handle(r.reloadTyped),
		},
	}
}

func noReload(context.Context, *engine.Request) (*engine.Response, error) {
	return nil, engine.Errorf(engine.NotFound, "no reload is in progress: a reload always finishes before its request returns")
}

func (r pluginRoutes) reloadBackend(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[reloadInput](req.Data)
	if err != nil {
		return nil, err
	}

	hasPlugin := in.Plugin != ""
	hasMounts := len(in.Mounts) > 0
	if hasPlugin == hasMounts {
		return nil, engine.Invalidf("set either the plugin parameter or the mounts parameter, but not both")
	}
	if hasPlugin {
		return r.reloadPlugin(ctx, c, req, catalog.ID{Name: in.Plugin})
	}

	var uuids []string
	for _, path := range in.Mounts {
		m := c.Routing.All()[strings.Trim(path, "/")+"/"]
		if m == nil {
			return nil, engine.Invalidf("there is no mount at %q", path)
		}
		uuids = append(uuids, m.Entry.UUID)
	}
	return r.reload(ctx, req, func(_ catalog.ID, _, uuid string) bool { return slices.Contains(uuids, uuid) })
}

func (r pluginRoutes) reloadTyped(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	id, err := pluginID(req)
	if id.Type == "unknown" { // the CLI sends this if -type is omitted
		return r.reloadPlugin(ctx, c, req, catalog.ID{Name: id.Name})
	}
	if err != nil {
		return nil, err
	}
	return r.reloadPlugin(ctx, c, req, id)
}

// reloadPlugin reloads a plugin by its name. wanted.Type may be "".
func (r pluginRoutes) reloadPlugin(ctx context.Context, c *call.Call, req *engine.Request, wanted catalog.ID) (*engine.Response, error) {
	matches := func(kind, name string) bool {
		matchesType := wanted.Type == "" || kind == wanted.Type
		return matchesType && name == wanted.Name
	}

	all, err := r.describeAll(ctx, c)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(all, func(p pluginInfo) bool { return matches(p.Type, p.Name) }) {
		return nil, engine.Invalidf("there is no plugin %q: see sys/plugins/catalog", wanted.Name)
	}

	return r.reload(ctx, req, func(id catalog.ID, ns, _ string) bool {
		n := c.Tree.ByID(ns)
		return matches(id.Type, id.Name) && n != nil && c.Here.Holds(n)
	})
}

func (r pluginRoutes) reload(ctx context.Context, req *engine.Request, selected pluginmount.Selection) (*engine.Response, error) {
	if scope := req.Data.String("scope"); scope != "" && scope != "global" {
		return nil, engine.Invalidf("scope must be empty or global")
	}

	found := false
	err := r.host.Reload(ctx, func(id catalog.ID, namespace, mount string) bool {
		isSelected := selected(id, namespace, mount)
		found = found || isSelected
		return isSelected
	})
	if err != nil {
		return nil, err
	}

	resp := &engine.Response{TopLevel: true, Data: map[string]any{"reload_id": uuid.NewV4().String()}}
	if !found {
		resp.Warnings = []string{"Nothing was restarted, because the request matches no external plugin that is in use."}
	}
	return resp, nil
}
