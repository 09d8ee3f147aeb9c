package sys

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/pluginmount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

// pluginRoutes serve sys/plugins (https://developer.hashicorp.com/vault/api-docs/system/plugins-catalog).
// All namespaces share the catalog, and only the root namespace changes it.
type pluginRoutes struct {
	mounts *mount.Manager
	host   *pluginmount.Host
}

type pluginPath struct {
	Type string `param:"type" help:"Type of the plugin: auth, database or secret."`
	Name string `param:"name" help:"Name of the plugin."`
}

func (r pluginRoutes) routes() []engine.Route {
	fields := param.Fields[registration]()
	return slices.Concat(r.pinRoutes(), r.reloadRoutes(), []engine.Route{
		{Path: "plugins/catalog", Help: "List the built-in and the registered plugins.", AnyNode: true,
			Answers: engine.Answers{engine.Read: plugins{}, engine.List: plugins{}}, Read: call.Handle(r.list), List: call.Handle(r.list)},
		{Path: "plugins/catalog/{type}", Help: "List the plugins of a type. A write or delete treats {type} as a plugin name, and registers or deregisters that plugin. The server then detects the plugin's type." + engine.Replaces, Sudo: true, AnyNode: true, Fields: fields,
			Answers: engine.Answers{engine.List: engine.Keys{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}},
			List:    call.Handle(r.listType), Write: call.Handle(r.registerUntyped), Delete: call.Handle(r.deregisterUntyped)},
		{Path: "plugins/catalog/{type}/{name}", Help: "Register, read or deregister a plugin." + engine.Replaces, Sudo: true, AnyNode: true, Fields: fields,
			Answers: engine.Answers{engine.Read: engine.TopLevel{Data: plugin{}}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}},
			Read:    call.Handle(r.read), Write: call.Handle(r.registerTyped), Delete: call.Handle(r.deregister)},
	})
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
	SHA256      string `json:"sha256,omitempty"`
	Deprecation string `json:"deprecation_status,omitempty"`
	Declarative bool   `json:"declarative,omitempty" help:"Whether the plugin is registered by a plugin block in the server's configuration."`
}

type plugin struct {
	Name        string   `json:"name"`
	Type        string   `json:"type,omitempty"`
	Builtin     bool     `json:"builtin"`
	Version     string   `json:"version"`
	SHA256      string   `json:"sha256"`
	Args        []string `json:"args" api:"null"`
	Command     string   `json:"command"`
	Deprecation string   `json:"deprecation_status,omitempty"`
	Declarative bool     `json:"declarative,omitempty" help:"Whether the plugin is registered by a plugin block in the server's configuration."`
}

// builtinNames returns the built-in plugins of a type, sorted.
func (r pluginRoutes) builtinNames(kind string) []string {
	names := []string{}
	for key, t := range r.mounts.Types() {
		if kind == catalog.Database {
			names = append(names, t.Databases...)
		} else if !t.System && catalog.MountType(t.Auth) == kind {
			names = append(names, mount.TypeName(key))
		}
	}
	slices.Sort(names)
	return names
}

// describeAll returns every version of every plugin, sorted by type and name.
func (r pluginRoutes) describeAll(ctx context.Context, c *call.Call) (all []pluginInfo, err error) {
	for _, kind := range catalog.Types() {
		for _, name := range r.builtinNames(kind) {
			all = append(all, pluginInfo{Name: name, Type: kind, Builtin: true, Deprecation: "supported"})
		}
	}
	err = r.eachEntry(ctx, c, func(id catalog.ID, e catalog.Entry) {
		for _, p := range e.Versions {
			all = append(all, pluginInfo{Name: id.Name, Type: id.Type, Version: p.Version, SHA256: hex.EncodeToString(p.SHA256), Declarative: p.Declared})
		}
	})
	slices.SortStableFunc(all, func(a, b pluginInfo) int {
		return cmp.Or(strings.Compare(a.Type, b.Type), strings.Compare(a.Name, b.Name))
	})
	return all, err
}

// eachEntry reads outside the transaction, so that a reload does not conflict with the registration of another plugin.
func (r pluginRoutes) eachEntry(ctx context.Context, c *call.Call, visit func(catalog.ID, catalog.Entry)) error {
	ids, err := r.host.Catalog.List(ctx, c.Tx.Store())
	if err != nil {
		return err
	}
	for _, id := range ids {
		e, err := r.host.Catalog.Get(ctx, c.Tx.Store(), id)
		if err != nil {
			return err
		}
		visit(id, e)
	}
	return nil
}

func pluginNames(all []pluginInfo, kind string) []string {
	names := []string{}
	for _, p := range all {
		if p.Type == kind {
			names = append(names, p.Name)
		}
	}
	return slices.Compact(names)
}

func (r pluginRoutes) list(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	all, err := r.describeAll(ctx, c)
	return &engine.Response{Data: plugins{Auth: pluginNames(all, catalog.Auth), Secret: pluginNames(all, catalog.Secret), Database: pluginNames(all, catalog.Database), Detailed: all}}, err
}

func (r pluginRoutes) listType(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	kind := req.Data.String("type")
	if err := catalog.CheckType(kind); err != nil {
		return nil, err
	}
	all, err := r.describeAll(ctx, c)
	return &engine.Response{Data: map[string]any{"keys": pluginNames(all, kind)}}, err
}

func pluginID(req *engine.Request) (catalog.ID, error) {
	id := catalog.ID{Type: req.Data.String("type"), Name: req.Data.String("name")}
	return id, catalog.CheckType(id.Type)
}

// read never shows env, which may hold credentials. Other namespaces do not see args either.
func (r pluginRoutes) read(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	id, err := pluginID(req)
	if err != nil {
		return nil, engine.ErrNotFound
	}
	if slices.Contains(r.builtinNames(id.Type), id.Name) {
		return &engine.Response{TopLevel: true, Data: map[string]any{"name": id.Name, "type": id.Type, "builtin": true, "version": "",
			"deprecation_status": "supported", "args": []string{}, "command": "", "sha256": ""}}, nil
	}
	version, err := catalog.ParseVersion(req.Data.String("version"))
	if err != nil {
		return nil, err
	}
	e, err := r.host.Catalog.Get(ctx, c.Tx, id)
	p, ok := e.Find(version)
	if err != nil || !ok {
		return nil, cmp.Or(err, engine.ErrNotFound)
	}
	data := map[string]any{"name": id.Name, "builtin": false, "version": p.Version, "args": []string{}, "command": p.Command, "sha256": hex.EncodeToString(p.SHA256)}
	if c.Here.Root() && p.Args != nil {
		data["args"] = p.Args
	}
	if p.Declared {
		data["declarative"] = true
	}
	return &engine.Response{TopLevel: true, Data: data}, nil
}
