package pluginmount

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
	"github.com/strongroom/strongroom/internal/storage"
)

// systemView serves a plugin's queries to the server. It exposes only the mount's namespace.
type systemView struct {
	host *Host
	place
	mount func(context.Context, place) (*mount.Mounted, error)
}

func (s systemView) callbacks() map[string]pluginhost.Callback {
	const service = "/pb.SystemView/"
	cachingDisabled := func(m *mount.Mounted) int64 { return boolToInt(m.Entry.Config.ForceNoCache) }

	return map[string]pluginhost.Callback{
		service + "DefaultLeaseTTL":            s.mountCallback(func(m *mount.Mounted) int64 { return int64(m.Mount.DefaultTTL) }),
		service + "MaxLeaseTTL":                s.mountCallback(func(m *mount.Mounted) int64 { return int64(m.Mount.MaxTTL) }),
		service + "LocalMount":                 s.mountCallback(func(m *mount.Mounted) int64 { return boolToInt(m.Entry.Local) }),
		service + "CachingDisabled":            s.mountCallback(cachingDisabled),
		service + "Tainted":                    pluginhost.Handle(s.disabled),
		service + "ReplicationState":           pluginhost.Handle(emptyReply),
		service + "MlockEnabled":               pluginhost.Handle(emptyReply),
		service + "PluginEnv":                  pluginhost.Handle(s.environment),
		service + "ClusterInfo":                pluginhost.Handle(s.cluster),
		service + "EntityInfo":                 pluginhost.Handle(s.entity),
		service + "GroupsForEntity":            pluginhost.Handle(s.groups),
		service + "GeneratePasswordFromPolicy": pluginhost.Handle(s.password),
		// Plugins deregister their rotation job whenever a configuration has no schedule. Registering a job is not supported.
		service + "DeregisterRotationJob": pluginhost.Handle(emptyReply),
		// Plugins fail or warn if these return an error.
		"/pb.Events/SendEvent":               pluginhost.Handle(emptyReply),
		"/pb.Observations/RecordObservation": pluginhost.Handle(emptyReply),
	}
}

// emptyReply responds with the zero value of any message.
func emptyReply(context.Context, *pluginwire.Empty) (*pluginwire.Empty, error) {
	return &pluginwire.Empty{}, nil
}

func boolToInt(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

func (s systemView) mountCallback(value func(*mount.Mounted) int64) pluginhost.Callback {
	return pluginhost.Handle(func(ctx context.Context, _ *pluginwire.Empty) (*pluginwire.Number, error) {
		m, err := s.mount(ctx, s.place)
		if err != nil {
			return nil, err
		}
		return &pluginwire.Number{Value: value(m)}, nil
	})
}

func (s systemView) disabled(ctx context.Context, _ *pluginwire.Empty) (*pluginwire.Number, error) {
	disabled, err := mount.Disabled(ctx, s.host.Store, s.uuid)
	return &pluginwire.Number{Value: boolToInt(disabled)}, err
}

func (s systemView) environment(context.Context, *pluginwire.Empty) (*pluginwire.Environment, error) {
	return &pluginwire.Environment{ServerVersion: &pluginwire.Text{Value: s.host.Version}}, nil
}

func (s systemView) cluster(ctx context.Context, _ *pluginwire.Empty) (*pluginwire.Cluster, error) {
	if s.host.ClusterID == nil {
		return nil, errors.New("the cluster has no ID")
	}
	id, err := s.host.ClusterID(ctx)
	return &pluginwire.Cluster{ID: id}, err
}

func (s systemView) password(ctx context.Context, policy *pluginwire.Text) (*pluginwire.Text, error) {
	password, err := s.host.Passwords(storage.Begin(s.host.Store), s.ns).Generate(ctx, policy.Value)
	return &pluginwire.Text{Value: password}, err
}

// withEntity runs do if the namespace has an entity with that ID.
func (s systemView) withEntity(ctx context.Context, id string, do func(*storage.Tx, *identity.Store, *identity.Entity) error) error {
	if id == "" || s.ns == "" { // a probe has no namespace
		return nil
	}

	identities := s.host.Identities.In(s.ns)
	return s.host.transact(ctx, s.place, func(tx *storage.Tx, _ *mount.Mounted) error {
		e, err := identities.Entity(ctx, tx, id)
		if err != nil {
			return err
		}
		if e == nil {
			return nil
		}
		return do(tx, identities, e)
	})
}

func (s systemView) entity(ctx context.Context, id *pluginwire.Text) (*pluginwire.EntityReply, error) {
	reply := &pluginwire.EntityReply{}
	err := s.withEntity(ctx, id.Value, func(tx *storage.Tx, _ *identity.Store, e *identity.Entity) error {
		routing, err := s.host.Mounts.Routing(ctx, tx, s.ns)
		if err != nil {
			return err
		}

		reply.Entity = &pluginwire.Entity{ID: e.ID, Name: e.Name, Metadata: e.Metadata, Disabled: e.Disabled, NamespaceID: s.ns}
		for _, a := range e.Aliases {
			var mountType string
			if m := routing.ByAccessor(a.Accessor); m != nil {
				mountType = m.Entry.Type
			}
			reply.Entity.Aliases = append(reply.Entity.Aliases, &pluginwire.Alias{
				ID:             a.ID,
				Name:           a.Name,
				MountType:      mountType,
				MountAccessor:  a.Accessor,
				Metadata:       a.Metadata,
				CustomMetadata: a.Custom,
				NamespaceID:    s.ns,
			})
		}
		return nil
	})
	return reply, err
}

func (s systemView) groups(ctx context.Context, id *pluginwire.Text) (*pluginwire.Groups, error) {
	reply := &pluginwire.Groups{}
	err := s.withEntity(ctx, id.Value, func(tx *storage.Tx, identities *identity.Store, e *identity.Entity) error {
		groups, err := identities.GroupsOf(ctx, tx, e)
		reply.Groups = nil // the transaction may be retried
		for _, g := range groups {
			reply.Groups = append(reply.Groups, &pluginwire.Group{ID: g.ID, Name: g.Name, Metadata: g.Metadata, NamespaceID: s.ns})
		}
		return err
	})
	return reply, err
}
