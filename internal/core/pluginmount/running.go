package pluginmount

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
)

const backendService = "/pb.Backend/"

func (h *Host) protocol(kind string) pluginhost.Protocol {
	env := []string{"VAULT_VERSION=" + h.Version, "VAULT_PLUGIN_AUTOMTLS_ENABLED=true", "VAULT_PLUGIN_METADATA_MODE=false"}
	if kind == catalog.Database {
		return pluginhost.Protocol{
			CookieKey:   "VAULT_DATABASE_PLUGIN",
			CookieValue: "926a0820-aea2-be28-51d6-83cdf00e8edb",
			Versions:    []int{5, 6},
			Env:         env,
		}
	}
	return pluginhost.Protocol{
		CookieKey:   "VAULT_BACKEND_PLUGIN",
		CookieValue: "6669da05-b1c8-4f49-97d9-c8e5bed98e20",
		Versions:    []int{5},
		Env:         env,
		Callbacks:   true,
	}
}

// mountInstance is the plugin instance of one mount. It survives changes to the mount, such as tuning.
type mountInstance struct {
	*pluginhost.Instance
	place
	host *Host
	id   catalog.ID

	rollingBack    atomic.Bool            // a periodic or final rollback is in flight
	lastStartError atomic.Pointer[string] // the last failed start that was logged

	rolledBack atomic.Bool // its mount is disabled, and the last rollback has run
}

// instance returns the instance of a mount, without starting it.
func (h *Host) instance(at place, id catalog.ID) *mountInstance {
	h.mu.Lock()
	defer h.mu.Unlock()

	r := h.backends[at.uuid]
	if r == nil {
		r = &mountInstance{place: at, host: h, id: id}
		r.Instance = h.pool.Open(pluginhost.Spec{
			Protocol: h.protocol(id.Type),
			Command:  r.command,
			Setup:    r.setup,
			Cleanup:  backendService + "Cleanup",
		})
		h.backends[at.uuid] = r
	}
	return r
}

// Start starts the plugin of a mount that has just been enabled.
func (h *Host) Start(ctx context.Context, ns string, e mount.Entry) error {
	return h.instance(place{ns, e.UUID}, pluginID(e)).start(ctx)
}

func (r *mountInstance) start(ctx context.Context) error {
	return r.withPlugin(ctx, func(*pluginhost.Attachment) error { return nil })
}

// withPlugin wraps Use, and logs a failed start unless the previous one had the same error.
func (r *mountInstance) withPlugin(ctx context.Context, use func(*pluginhost.Attachment) error) error {
	started := false
	err := r.Use(ctx, func(a *pluginhost.Attachment) error {
		started = true
		return use(a)
	})
	if started {
		r.lastStartError.Store(nil)
		return err
	}

	last := r.lastStartError.Swap(new(err.Error()))
	sameAsLast := last != nil && *last == err.Error()
	if sameAsLast || ctx.Err() != nil || errors.Is(err, pluginhost.ErrClosed) {
		return err
	}

	if m, lookupErr := r.host.currentMount(ctx, r.place); lookupErr == nil {
		r.host.logger(r.id).Error("the plugin is not running, so requests to its mount fail",
			"mount", m.Entry.Path, "namespace_id", r.ns, "error", err)
	}
	return err
}

func (r *mountInstance) command(ctx context.Context) (pluginhost.Command, error) {
	m, err := r.host.currentMount(ctx, r.place)
	if err != nil {
		return pluginhost.Command{}, err
	}
	return r.host.command(ctx, r.id, m.Entry.Plugin.Version)
}

func (r *mountInstance) setup(ctx context.Context, a *pluginhost.Attachment) error {
	m, err := r.host.currentMount(ctx, r.place)
	if err != nil {
		return err
	}

	callbacks := systemView{r.host, r.place, r.host.currentMount}.callbacks()
	maps.Copy(callbacks, storageCallbacks(mountStorage{r.host, r.place}))
	if err := createBackend(ctx, a, m.Entry, callbacks); err != nil {
		return err
	}
	if err := checkType(ctx, a, r.id); err != nil {
		return err
	}

	var special pluginwire.PathsReply
	if err := a.Call(ctx, backendService+"SpecialPaths", &pluginwire.Empty{}, &special); err != nil {
		return fmt.Errorf("read the plugin's special paths: %w", err)
	}
	a.State = special.Paths
	if special.Paths == nil {
		a.State = &pluginwire.Paths{}
	}

	var reply pluginwire.InitializeReply
	if err := a.Call(ctx, backendService+"Initialize", &pluginwire.Empty{}, &reply); err != nil {
		return fmt.Errorf("initialize the plugin: %w", err)
	}
	if reply.Err != nil { // the mount must stay usable, or nobody could correct its configuration
		a.Command.Log.Error("the plugin's initialization failed: check the mount's configuration, and reload the plugin",
			"mount", m.Entry.Path, "error", reply.Err.Text)
	}
	return nil
}

// createBackend asks the plugin to create its instance for e.
func createBackend(ctx context.Context, a *pluginhost.Attachment, e mount.Entry, callbacks map[string]pluginhost.Callback) error {
	broker, err := a.Serve(callbacks)
	if err != nil {
		return err
	}

	config := map[string]string{}
	maps.Copy(config, e.Options)
	config["plugin_name"] = e.Type
	config["plugin_type"] = catalog.MountType(e.Auth())
	config["plugin_version"] = a.Command.Version

	var failure pluginwire.Text
	args := &pluginwire.SetupArgs{BrokerID: broker, Config: config, BackendUUID: e.Plugin.Backend}
	if err := a.Call(ctx, backendService+"Setup", args, &failure); err != nil {
		return fmt.Errorf("the plugin's setup failed: %w", err)
	}
	if failure.Value != "" {
		return fmt.Errorf("the plugin's setup failed: %s", failure.Value)
	}
	return nil
}

// reportedType returns the type that a secrets or auth plugin reports, or "".
func reportedType(ctx context.Context, a *pluginhost.Attachment) (string, error) {
	var kind pluginwire.Number
	if err := a.Call(ctx, backendService+"Type", &pluginwire.Empty{}, &kind); err != nil {
		return "", fmt.Errorf("read the plugin's type: %w", err)
	}
	return map[int64]string{1: catalog.Secret, 2: catalog.Auth}[kind.Value], nil
}

func checkType(ctx context.Context, a *pluginhost.Attachment, id catalog.ID) error {
	kind, err := reportedType(ctx, a)
	if err != nil {
		return err
	}
	if kind != "" && kind != id.Type {
		return fmt.Errorf("the plugin reports the type %s, but is registered as %s: register it with the right type", kind, id.Type)
	}
	return nil
}
