package sys

import (
	"context"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/param"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/request/call"
)

// pluginRoutes serve sys/plugins/catalog
// (https://developer.hashicorp.com/vault/api-docs/system/plugins-catalog): all
// engines and methods are built in; the server runs no other program.
type pluginRoutes struct{ mounts *mount.Manager }

func (r pluginRoutes) routes() []engine.Route {
	fields := []engine.Field{{Name: "type", Help: "auth or secret."}, {Name: "name", Help: "Name of the engine or method."}}
	program := slices.Clone(fields)
	for _, name := range []string{"sha256", "command", "args", "env", "version", "oci_image", "runtime"} {
		program = append(program, engine.Field{Name: name, Type: engine.Any, Help: "Of a program, which this server does not run."})
	}
	refuse := func(context.Context, *engine.Request) (*engine.Response, error) {
		return nil, engine.Invalidf("plugins cannot be registered: this server runs no program but itself")
	}
	return []engine.Route{
		{Path: "plugins/reload/backend/status", Help: "Kept for compatibility: a reload is over when it is answered.", Fields: []engine.Field{{Name: "reload_id", Help: "What the reload answered."}},
			Answers: engine.Answers{engine.Read: engine.Never{}}, Read: noReload},
		{Path: "plugins/catalog", Help: "List the engines and methods there are.", AnyNode: true, Answers: engine.Answers{engine.Read: plugins{}, engine.List: plugins{}}, Read: r.listPlugins, List: r.listPlugins},
		{Path: "plugins/catalog/{type}", Help: "List those of a type.", Sudo: true, AnyNode: true, Fields: fields, Answers: engine.Answers{engine.List: engine.Keys{}}, List: r.listPluginsOf},
		{Path: "plugins/catalog/{type}/{name}", Help: "One engine or method.", Sudo: true, AnyNode: true, Fields: program,
			Answers: engine.Answers{engine.Read: engine.TopLevel{Data: plugin{}}, engine.Update: engine.Never{}, engine.Delete: engine.Never{}}, Read: r.readPlugin, Write: refuse, Delete: refuse},
		{Path: "plugins/pins", Help: "List the pinned plugin versions: there are none, because every engine is built in.", AnyNode: true, Answers: engine.Answers{engine.Read: pluginPins{}}, Read: listPins},
		{Path: "plugins/reload/backend", Help: "Kept for compatibility: engines read their settings for each request, so there is nothing to reload.",
			Fields: param.Fields[reloadInput](), Answers: engine.Answers{engine.Update: engine.TopLevel{Data: reloaded{}}}, Write: call.Handle(r.reload)},
	}
}

type reloadInput struct {
	Plugin string   `param:"plugin" help:"Name of an engine or method."`
	Mounts []string `param:"mounts" help:"Paths of mounts; those of auth methods begin with auth/."`
	Scope  string   `param:"scope" help:"Kept for compatibility: empty or global."`
}

type reloaded struct {
	ID string `json:"reload_id"`
}

// reload refuses what names nothing, as whoever asks has something in mind that was to change.
func (r pluginRoutes) reload(_ context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[reloadInput](req.Data)
	if err != nil {
		return nil, err
	}
	switch {
	case (in.Plugin == "") == (len(in.Mounts) == 0):
		return nil, engine.Invalidf("exactly one of plugin and mounts must be given")
	case in.Scope != "" && in.Scope != "global":
		return nil, engine.Invalidf("scope must be empty or global")
	case in.Plugin != "" && !slices.Contains(r.pluginNames(true), in.Plugin) && !slices.Contains(r.pluginNames(false), in.Plugin):
		return nil, engine.Invalidf("there is no plugin %q: see sys/plugins/catalog", in.Plugin)
	}
	for _, path := range in.Mounts {
		if c.Routing.All()[strings.Trim(path, "/")+"/"] == nil {
			return nil, engine.Invalidf("there is no mount at %q", path)
		}
	}
	return &engine.Response{TopLevel: true, Data: map[string]any{"reload_id": uuid.NewString()}}, nil
}

func noReload(context.Context, *engine.Request) (*engine.Response, error) {
	return nil, engine.Errorf(engine.NotFound, "no reload is under way: each is over when it is answered")
}

type pluginPins struct {
	Pinned []string `json:"pinned_versions"`
}

func listPins(context.Context, *engine.Request) (*engine.Response, error) {
	return &engine.Response{Data: map[string]any{"pinned_versions": []string{}}}, nil
}

type plugins struct {
	Auth     []string     `json:"auth"`
	Secret   []string     `json:"secret"`
	Database []string     `json:"database"`
	Detailed []pluginInfo `json:"detailed"`
}

type pluginInfo struct {
	Name        string `json:"name"`
	Type        string `json:"type"`
	Builtin     bool   `json:"builtin"`
	Version     string `json:"version"`
	Deprecation string `json:"deprecation_status"`
}

type plugin struct {
	pluginInfo
	Args    []string `json:"args"`
	Command string   `json:"command"`
	SHA256  string   `json:"sha256"`
}

// pluginNames are the names of the types that can be enabled, sorted.
func (r pluginRoutes) pluginNames(auth bool) []string {
	names := []string{}
	for key, t := range r.mounts.Types() {
		if !t.System && t.Auth == auth {
			names = append(names, mount.TypeName(key))
		}
	}
	slices.Sort(names)
	return names
}

func describePlugin(kind, name string) map[string]any {
	return map[string]any{"name": name, "type": kind, "builtin": true, "version": "", "deprecation_status": "supported"}
}

func (r pluginRoutes) listPlugins(context.Context, *engine.Request) (*engine.Response, error) {
	detailed := []any{}
	for kind, auth := range map[string]bool{"auth": true, "secret": false} {
		for _, name := range r.pluginNames(auth) {
			detailed = append(detailed, describePlugin(kind, name))
		}
	}
	slices.SortFunc(detailed, func(a, b any) int {
		x, y := a.(map[string]any), b.(map[string]any)
		return slices.Compare([]string{x["type"].(string), x["name"].(string)}, []string{y["type"].(string), y["name"].(string)})
	})
	return &engine.Response{Data: map[string]any{"auth": r.pluginNames(true), "secret": r.pluginNames(false), "database": []string{}, "detailed": detailed}}, nil
}

func (r pluginRoutes) listPluginsOf(_ context.Context, req *engine.Request) (*engine.Response, error) {
	switch kind := req.Data.String("type"); kind {
	case "auth", "secret":
		return &engine.Response{Data: map[string]any{"keys": r.pluginNames(kind == "auth")}}, nil
	case "database":
		return &engine.Response{Data: map[string]any{"keys": []string{}}}, nil
	default:
		return nil, engine.Invalidf("%q is no type of plugin: auth, database or secret", kind)
	}
}

func (r pluginRoutes) readPlugin(_ context.Context, req *engine.Request) (*engine.Response, error) {
	kind, name := req.Data.String("type"), req.Data.String("name")
	if t, ok := r.mounts.Type(name, kind == "auth"); !ok || t.System || kind != map[bool]string{true: "auth", false: "secret"}[t.Auth] {
		return nil, engine.ErrNotFound
	}
	data := describePlugin(kind, name)
	data["args"], data["command"], data["sha256"] = []string{}, "", ""
	return &engine.Response{TopLevel: true, Data: data}, nil
}
