package sys

import (
	"context"
	"uuid"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// checkBuiltinVersion refuses a plugin_version that a built-in engine cannot have.
func checkBuiltinVersion(version string) error {
	if version != "" && !catalog.IsBuiltinVersion(version) {
		return engine.Invalidf("plugin_version %q: this engine is built in and has only one version, so omit plugin_version", version)
	}
	return nil
}

// choosePlugin binds e to the registered plugin that its type names. It runs the plugin once, to check that it starts.
func (r mountRoutes) choosePlugin(ctx context.Context, c *call.Call, req *engine.Request, e *mount.Entry, version string) error {
	version, err := r.plugins.Catalog.Choose(ctx, c.Tx, catalog.ID{Type: catalog.MountType(e.Auth()), Name: e.Type}, version)
	if err != nil {
		return err
	}

	chosen := mount.Plugin{Version: version, Backend: uuid.NewV4().String()}
	if e.Plugin != nil {
		chosen.Backend = e.Plugin.Backend
	}
	e.Plugin = &chosen

	_, err = engine.Once(req, "tried "+version, func() (bool, error) {
		return true, r.plugins.CheckStarts(ctx, *e)
	})
	return err
}

// enablePlugin adds the mount of a plugin to the table, and starts the plugin after the commit.
func (r mountRoutes) enablePlugin(
	ctx context.Context, c *call.Call, req *engine.Request, table *mount.Table, e mount.Entry, version string,
) error {
	if err := table.Add(e); err != nil {
		return err
	}

	added, _ := table.Find(e.Path)
	if err := r.choosePlugin(ctx, c, req, added, version); err != nil {
		return err
	}

	c.Settled = func(ctx context.Context) (bool, error) {
		return true, r.plugins.Start(ctx, c.Namespace, *added)
	}
	return nil
}

// tuneVersion sets the version that the plugin of e runs after its next start.
func (r mountRoutes) tuneVersion(ctx context.Context, c *call.Call, req *engine.Request, e *mount.Entry, version string) error {
	if e.Plugin == nil {
		return checkBuiltinVersion(version)
	}
	if version == "" || version == e.Plugin.Version {
		return nil
	}
	return r.choosePlugin(ctx, c, req, e, version)
}

func describePlugin(m *mount.Mounted, out map[string]any) {
	if p, ok := m.Engine.(engine.Plugin); ok {
		out["plugin_version"] = m.Entry.Plugin.Version
		out["deprecation_status"] = ""
		out["running_plugin_version"], out["running_sha256"] = p.Running()
	}
}
