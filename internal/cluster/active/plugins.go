package active

import (
	"context"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/pluginmount"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

func newPluginHost(c Config, mounts *mount.Manager, root call.Realm) *pluginmount.Host {
	return pluginmount.New(pluginmount.Config{
		Store:      c.Store,
		Catalog:    &c.Plugins,
		Mounts:     mounts,
		Identities: root.Identities,
		Passwords:  gateway.Passwords,
		ClusterID:  c.Host.ClusterID,
		Version:    c.Version,
		Logger:     c.Logger.Named("plugin"),
		Standby:    c.Standby,
	})
}

// MayReachPlugin reports whether a request for path may be sent to a plugin. It is true for a mount that this node does not know yet.
func (s *Session) MayReachPlugin(ctx context.Context, namespace, path string) bool {
	m := s.MountAt(ctx, namespace, path)
	return m == nil || s.plugins.MayCall(ctx, m)
}

func (s *Session) Plugins() *pluginmount.Host { return s.plugins }
