package pluginmount

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
)

// probeTimeout bounds a probe, which a client waits for.
const probeTimeout = 25 * time.Second

// Description is what a plugin reports about itself.
type Description struct {
	Type    string // "" if not reported
	Version string // "" if not reported, or not a semantic version
}

// Describe starts a binary to ask for its type and version. id.Type may be "".
func (h *Host) Describe(ctx context.Context, id catalog.ID, c pluginhost.Command) (Description, error) {
	if id.Type == "" { // database plugins have their own handshake, so try that first
		if d, err := h.Describe(ctx, catalog.ID{Type: catalog.Database, Name: id.Name}, c); err == nil {
			return d, nil
		}
	}

	path := "probe/"
	if id.Type == catalog.Auth {
		path = "auth/probe/"
	}
	e := mount.NewEntry(path, id.Name, "", nil)
	e.Plugin = &mount.Plugin{Backend: e.UUID}

	d := Description{Type: id.Type}
	c.Log = h.logger(catalog.ID{Type: cmp.Or(id.Type, "unknown"), Name: id.Name})
	err := h.probe(ctx, id.Type, c, e, func(ctx context.Context, a *pluginhost.Attachment) (err error) {
		d.Version = reportedVersion(ctx, a)
		if id.Type != catalog.Database {
			d.Type, err = reportedType(ctx, a)
		}
		return err
	})
	return d, err
}

// reportedVersion returns the semantic version that a plugin reports, or "".
func reportedVersion(ctx context.Context, a *pluginhost.Attachment) string {
	var reply pluginwire.Text
	if err := a.Call(ctx, "/logical.PluginVersion/Version", &pluginwire.Empty{}, &reply); err != nil {
		return "" // older plugins lack the method
	}

	version, err := catalog.ParseVersion(reply.Value)
	if err != nil || catalog.IsBuiltinVersion(version) {
		return ""
	}
	return version
}

// CheckStarts returns an error if the plugin of e does not start with e's options.
func (h *Host) CheckStarts(ctx context.Context, e mount.Entry) error {
	id := pluginID(e)
	c, err := h.command(ctx, id, e.Plugin.Version)
	if err != nil {
		return engine.Invalidf("the %s failed to start: %v", id, err)
	}

	err = h.probe(ctx, id.Type, c, e, func(ctx context.Context, a *pluginhost.Attachment) error { return checkType(ctx, a, id) })
	if err != nil {
		return engine.Invalidf("the %s failed to start: %v", id, err)
	}
	return nil
}

// probe runs ask on a temporary, uninitialized instance with its own in-memory storage.
func (h *Host) probe(
	ctx context.Context, kind string, c pluginhost.Command, e mount.Entry, ask func(context.Context, *pluginhost.Attachment) error,
) error {
	if h.Standby {
		return errStandby
	}

	spec := pluginhost.Spec{
		Protocol: h.protocol(kind),
		Command:  func(context.Context) (pluginhost.Command, error) { return c, nil },
		Setup:    func(context.Context, *pluginhost.Attachment) error { return nil },
		Cleanup:  "/dbplugin.v5.Database/Close",
	}
	if kind != catalog.Database {
		m := &mount.Mounted{Entry: e, Mount: h.Mounts.Describe(e)}
		callbacks := systemView{host: h, mount: func(context.Context, place) (*mount.Mounted, error) { return m, nil }}.callbacks()
		maps.Copy(callbacks, storageCallbacks(&scratchStorage{records: map[string][]byte{}}))
		spec.Setup = func(ctx context.Context, a *pluginhost.Attachment) error { return createBackend(ctx, a, e, callbacks) }
		spec.Cleanup = backendService + "Cleanup"
	}

	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	instance := h.pool.Open(spec)
	err := instance.Use(ctx, func(a *pluginhost.Attachment) error { return ask(ctx, a) })
	select {
	case <-instance.Close():
	case <-ctx.Done():
	}
	return err
}
