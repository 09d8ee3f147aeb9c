package sys

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/pluginmount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

type registration struct {
	Type      string          `param:"type" help:"Type of the plugin: auth, database or secret."`
	Name      string          `param:"name" help:"Name of the plugin."`
	Version   string          `param:"version" help:"Semantic version. The default is the version that the plugin reports."`
	Command   string          `param:"command" help:"Name of the file in plugin_directory."`
	SHA256    string          `param:"sha256" help:"SHA-256 of the file, in hexadecimal."`
	OldSHA256 string          `param:"sha_256" of:"sha256" help:"Legacy name for sha256."`
	Args      json.RawMessage `param:"args" help:"List of the plugin's arguments."`
	Env       json.RawMessage `param:"env" help:"List of the plugin's environment variables, as NAME=VALUE."`
	Image     string          `param:"oci_image" help:"Not supported: plugins do not run in containers."`
	Runtime   string          `param:"runtime" help:"Not supported: plugins do not run in containers."`
	Download  bool            `param:"download" help:"Not supported: plugins are not downloaded."`
}

// stringList decodes a list of strings, or one string. It does not split at commas, which arguments may contain.
func stringList(name string, raw json.RawMessage) (list []string, err error) {
	if len(raw) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(raw, &list); err == nil {
		return list, nil
	}

	var one string
	if err := json.Unmarshal(raw, &one); err != nil {
		return nil, engine.Invalidf("%s must be a list of strings", name)
	}
	if one == "" {
		return nil, nil
	}
	return []string{one}, nil
}

// plugin validates the parameters and converts them to a catalog entry.
func (in registration) plugin() (p catalog.Plugin, err error) {
	if in.Image != "" || in.Runtime != "" || in.Download {
		return p, engine.Invalidf("oci_image, runtime and download are not supported: " +
			"put the plugin's file into plugin_directory, and set command to the file's name")
	}

	p.SHA256, err = hex.DecodeString(cmp.Or(in.SHA256, in.OldSHA256))
	if err != nil || len(p.SHA256) != sha256.Size {
		return p, engine.Invalidf("sha256 must be the 64 hexadecimal digits that sha256sum prints for the plugin's file")
	}

	p.Version, err = catalog.ParseVersion(in.Version)
	if err != nil {
		return p, err
	}
	if catalog.IsBuiltinVersion(p.Version) {
		return p, engine.Invalidf("the version %s is reserved for built-in plugins: use a version without \"builtin\"", p.Version)
	}

	p.Args, err = stringList("args", in.Args)
	if err != nil {
		return p, err
	}
	p.Env, err = stringList("env", in.Env)
	if err != nil {
		return p, err
	}

	switch words := strings.Fields(in.Command); {
	case len(words) == 0:
		return p, engine.Invalidf("command is missing: set it to the name of the plugin's binary in plugin_directory")
	case len(words) > 1 && len(p.Args) > 0:
		return p, engine.Invalidf("arguments were given in both command and args: put all arguments into args")
	default:
		p.Command = words[0]
		p.Args = append(p.Args, words[1:]...)
	}
	return p, nil
}

func requireRootNamespace(c *call.Call) error {
	if !c.Here.Root() {
		return engine.Invalidf("all namespaces share the plugin catalog: change it in the root namespace")
	}
	return nil
}

// refuseBuiltin keeps a plugin from taking a built-in name, because the server treats some type names specially.
func (r pluginRoutes) refuseBuiltin(id catalog.ID) error {
	if r.isBuiltin(id) {
		return engine.Invalidf("%q is built in, so it cannot be registered or deregistered: "+
			"give your plugin another name, such as %s-plugin", id.Name, id.Name)
	}
	return nil
}

func (r pluginRoutes) isBuiltin(id catalog.ID) bool {
	if id.Type == catalog.Database {
		return slices.Contains(r.builtinNames(id.Type), id.Name)
	}
	return mount.IsReservedType(r.mounts.Types(), id.Name)
}

func (r pluginRoutes) registerTyped(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	id := catalog.ID{Type: req.Data.String("type"), Name: req.Data.String("name")}
	if id.Type == "unknown" {
		id.Type = ""
	}
	return r.register(ctx, c, req, id)
}

func (r pluginRoutes) registerUntyped(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("type") // without a type, the name takes its place in the path
	return r.register(ctx, c, req, catalog.ID{Name: name})
}

// register checks the file on this node, and asks the plugin for its version, and for its type if id has none.
func (r pluginRoutes) register(ctx context.Context, c *call.Call, req *engine.Request, id catalog.ID) (*engine.Response, error) {
	if err := requireRootNamespace(c); err != nil {
		return nil, err
	}

	in, err := param.Decode[registration](req.Data)
	if err != nil {
		return nil, err
	}
	if err := catalog.CheckName(id.Name); err != nil {
		return nil, err
	}
	if err := r.refuseBuiltin(id); err != nil {
		return nil, err
	}

	p, err := in.plugin()
	if err != nil {
		return nil, err
	}
	if id.Type != "" {
		if err := catalog.CheckType(id.Type); err != nil {
			return nil, err
		}
	}

	command, err := r.host.Catalog.Command(p)
	if err != nil {
		return nil, engine.Invalidf("the plugin was not registered: %v", err)
	}
	if err := command.Verify(); err != nil {
		return nil, engine.Invalidf("the plugin was not registered: %v", err)
	}

	reported, startErr := engine.Once(req, "description", func() (pluginmount.Description, error) {
		return r.host.Describe(ctx, id, command)
	})
	reportsType := startErr == nil && reported.Type != ""
	if id.Type == "" && !reportsType {
		return nil, engine.Invalidf("the plugin did not report its type: register it as auth, database or secret")
	}

	var resp *engine.Response
	if startErr != nil { // it may need something that only a real mount gives it
		warning := "The plugin is registered, but it failed to start when the server tried to read its version: " + startErr.Error()
		resp = &engine.Response{Warnings: []string{warning}}
	} else if p.Version != "" && reported.Version != "" && p.Version != reported.Version {
		return nil, engine.Invalidf("the plugin reports the version %s, not %s: correct or omit the version parameter",
			reported.Version, p.Version)
	}

	id.Type = cmp.Or(id.Type, reported.Type)
	p.Version = cmp.Or(p.Version, reported.Version)
	if err := r.refuseBuiltin(id); err != nil { // again, now that the type is known
		return nil, err
	}
	return resp, r.host.Catalog.Register(ctx, c.Tx, id, p)
}

func (r pluginRoutes) deregister(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	id, err := pluginID(req)
	if err != nil {
		return nil, err
	}
	return nil, r.remove(ctx, c, req, id)
}

func (r pluginRoutes) deregisterUntyped(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("type") // without a type, the name takes its place in the path
	var found []catalog.ID
	err := r.eachEntry(ctx, c, func(id catalog.ID, _ catalog.Entry) {
		if id.Name == name {
			found = append(found, id)
		}
	})
	if err != nil {
		if rootErr := requireRootNamespace(c); rootErr != nil {
			return nil, rootErr
		}
		return nil, err
	}

	switch {
	case len(found) == 0: // nothing to remove, but other namespaces are still refused
		return nil, requireRootNamespace(c)
	case len(found) > 1:
		return nil, engine.Invalidf("plugins of several types have the name %q: include the plugin type in the path", found[0].Name)
	}
	return nil, r.remove(ctx, c, req, found[0])
}

func (r pluginRoutes) remove(ctx context.Context, c *call.Call, req *engine.Request, id catalog.ID) error {
	if err := requireRootNamespace(c); err != nil {
		return err
	}

	version, err := catalog.ParseVersion(req.Data.String("version"))
	if err != nil {
		return err
	}
	if err := r.refuseBuiltin(id); err != nil {
		return err
	}

	if err := r.host.AwaitRetired(ctx, id); err != nil {
		return err
	}
	return r.host.Catalog.Deregister(ctx, c.Tx, id, version)
}
