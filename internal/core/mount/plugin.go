package mount

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Plugin marks an Entry whose Type names a plugin in the catalog.
type Plugin struct {
	Version string `json:"version,omitempty"`
	Backend string `json:"backend"` // a UUID for the plugin's own use; some plugins put it in their keys
}

// Plugins creates the engines that run in other processes. None of its methods does I/O.
type Plugins interface {
	// Engine returns the engine.Plugin of e. It does not fail if the plugin is missing, so that other mounts keep working.
	Engine(ns string, e Entry) engine.Engine
	// Databases returns the database plugins for the mount with that UUID.
	Databases(ns, uuid string) engine.DatabasePlugins
	// Drop stops the plugin of a removed mount.
	Drop(uuid string)
}

// UsePlugins must be called before the first mount is opened.
func (m *Manager) UsePlugins(p Plugins) { m.plugins = p }

func (m *Manager) typeOf(ns string, e Entry) (Type, bool) {
	if e.Plugin == nil {
		return m.Type(e.Type, e.Auth())
	}

	factory := func(engine.Env) (engine.Engine, error) { return m.plugins.Engine(ns, e), nil }
	return Type{Auth: e.Auth(), Factory: factory}, m.plugins != nil
}

func (m *Manager) env(ns string, e Entry) engine.Env {
	env := engine.Env{Mount: m.Describe(e), Logger: m.logger.Named(e.Type), Tenant: ns != namespace.RootID}
	if m.plugins != nil {
		env.Databases = m.plugins.Databases(ns, e.UUID)
	}
	return env
}

// ByUUID returns the mount, or nil. It also finds a disabled mount whose data has not been deleted yet.
func (m *Manager) ByUUID(ctx context.Context, tx *storage.Tx, ns, uuid string) (*Mounted, error) {
	routing, err := m.Routing(ctx, tx, ns)
	if errors.Is(err, ErrNoNamespace) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	if mounted := routing.ByUUID(uuid); mounted != nil {
		return mounted, nil
	}
	return m.Retired(ctx, tx, uuid)
}
