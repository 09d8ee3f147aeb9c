package pluginmount

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost"
)

// Databases implements mount.Plugins.
func (h *Host) Databases(ns, uuid string) engine.DatabasePlugins {
	return databases{h, place{ns, uuid}}
}

// databases gives one mount access to the database plugins.
type databases struct {
	host *Host
	place
}

// Find implements engine.DatabasePlugins.
func (d databases) Find(ctx context.Context, name, version string) (string, error) {
	return d.host.Catalog.Choose(ctx, d.host.Store, catalog.ID{Type: catalog.Database, Name: name}, version)
}

// Open implements engine.DatabasePlugins.
func (d databases) Open(name, version string, setup func(context.Context, engine.PluginConn) error, cleanup string) engine.PluginInstance {
	db := &database{databases: d, id: catalog.ID{Type: catalog.Database, Name: name}, version: version}
	db.instance = d.host.pool.Open(pluginhost.Spec{
		Protocol: d.host.protocol(catalog.Database),
		Command:  db.command,
		Cleanup:  cleanup,
		Setup: func(ctx context.Context, a *pluginhost.Attachment) error {
			if err := setup(ctx, setupConn{a, db.id}); err != nil {
				return setupError{err}
			}
			return nil
		},
	})

	d.host.mu.Lock()
	defer d.host.mu.Unlock()
	d.host.databases[db] = true
	return db
}

// database is the plugin instance of one connection.
type database struct {
	databases
	id       catalog.ID
	version  string
	instance *pluginhost.Instance
}

func (d *database) command(ctx context.Context) (pluginhost.Command, error) {
	if d.host.Standby {
		return pluginhost.Command{}, errStandby
	}
	return d.host.command(ctx, d.id, d.version)
}

// Call implements engine.PluginConn.
func (d *database) Call(ctx context.Context, method string, in, out any) error {
	err := d.instance.Use(ctx, func(a *pluginhost.Attachment) error { return a.Call(ctx, method, in, out) })
	return pluginError(d.id, err)
}

// Close implements engine.PluginInstance.
func (d *database) Close() {
	d.instance.Close()

	d.host.mu.Lock()
	defer d.host.mu.Unlock()
	delete(d.host.databases, d)
}

// setupConn is the engine.PluginConn of an instance that is being set up.
type setupConn struct {
	attachment *pluginhost.Attachment
	id         catalog.ID
}

// Call implements engine.PluginConn.
func (c setupConn) Call(ctx context.Context, method string, in, out any) error {
	return pluginError(c.id, c.attachment.Call(ctx, method, in, out))
}

// setupError wraps an error from an engine's setup function.
type setupError struct{ error }

// pluginError converts a *pluginhost.CallError to an *engine.PluginError. Other errors pass through.
func pluginError(id catalog.ID, err error) error {
	failed, ok := errors.AsType[*pluginhost.CallError](err)
	if !ok {
		return err
	}

	out := &engine.PluginError{NotSent: failed.NotSent, Responded: failed.Responded}
	setup, inSetup := failed.Err.(setupError)
	switch {
	case inSetup:
		out.Text = setup.Error()
		out.Err = setup.error
	case failed.Responded:
		out.Text = failed.Error()
	case failed.NotSent:
		out.Text = fmt.Sprintf("the %s is not running: %v", id, failed)
	default:
		out.Text = fmt.Sprintf("the %s failed: %v. The request may have taken effect", id, failed)
	}
	return out
}
