// Package pluginmount runs catalog plugins for mounts and database connections (ADR 38). It adapts a secrets or auth plugin to
// engine.Engine, and serves the plugin's storage and system callbacks. Only the active node runs plugins.
package pluginmount

import (
	"context"
	"errors"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/storage"
)

type Config struct {
	Store      storage.Store // an open barrier
	Catalog    *catalog.Catalog
	Mounts     *mount.Manager
	Identities *identity.Store // of the root namespace
	Passwords  func(tx *storage.Tx, ns string) engine.Passwords
	ClusterID  func(context.Context) (string, error) // nil: unknown
	Version    string                                // of the server
	Logger     hclog.Logger
	Standby    bool // no plugin runs
}

// Host runs the plugins of one Session. Safe for concurrent use.
type Host struct {
	Config
	Gate Gate
	pool *pluginhost.Pool

	mu        sync.Mutex
	backends  map[string]*mountInstance // by the UUID of their mount
	databases map[*database]bool
}

// New returns a Host and registers it with c.Mounts. It starts no plugins.
func New(c Config) *Host {
	h := &Host{
		Config:    c,
		pool:      pluginhost.NewPool(pluginhost.DefaultTimeouts()),
		backends:  map[string]*mountInstance{},
		databases: map[*database]bool{},
	}
	c.Mounts.UsePlugins(h)
	return h
}

// Close stops all plugins. Calls in flight fail, and new requests get err.
func (h *Host) Close(err error) {
	h.Gate.close(err)
	h.pool.Close()
}

// Engine implements mount.Plugins.
func (h *Host) Engine(ns string, e mount.Entry) engine.Engine {
	return &backend{host: h, place: place{ns, e.UUID}, id: pluginID(e)}
}

// Drop implements mount.Plugins.
func (h *Host) Drop(uuid string) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if r := h.backends[uuid]; r != nil {
		r.Close()
		delete(h.backends, uuid)
	}
}

// place identifies a mount, even after a remount.
type place struct{ ns, uuid string }

func pluginID(e mount.Entry) catalog.ID {
	return catalog.ID{Type: catalog.MountType(e.Auth()), Name: e.Type}
}

var errStandby = errors.New("only the active node runs plugins")

// errDisabled is returned to a plugin whose mount no longer exists.
var errDisabled = errors.New("the mount has been disabled")

// lookupMount returns the mount as tx sees it. A disabled mount is found until its leases are revoked.
func (h *Host) lookupMount(ctx context.Context, tx *storage.Tx, at place) (*mount.Mounted, error) {
	m, err := h.Mounts.ByUUID(ctx, tx, at.ns, at.uuid)
	if err != nil {
		return m, err
	}
	if m == nil {
		return nil, errDisabled
	}
	return m, nil
}

// transact runs do in a transaction that commits only if the mount still exists. It retries on conflict.
func (h *Host) transact(ctx context.Context, at place, do func(tx *storage.Tx, m *mount.Mounted) error) error {
	return storage.Transact(ctx, h.Store, func(tx *storage.Tx) error {
		m, err := h.lookupMount(ctx, tx, at)
		if err != nil {
			return err
		}
		return do(tx, m)
	})
}

func (h *Host) currentMount(ctx context.Context, at place) (current *mount.Mounted, err error) {
	err = h.transact(ctx, at, func(_ *storage.Tx, m *mount.Mounted) error {
		current = m
		return nil
	})
	return current, err
}

func (h *Host) command(ctx context.Context, id catalog.ID, version string) (pluginhost.Command, error) {
	c, err := h.Catalog.Resolve(ctx, h.Store, id, version)
	c.Log = h.logger(id)
	return c, err
}

func (h *Host) logger(id catalog.ID) hclog.Logger { return h.Logger.Named(id.Type + "." + id.Name) }

// MayCall reports whether a request to m may reach a plugin.
func (h *Host) MayCall(ctx context.Context, m *mount.Mounted) bool {
	if m.Entry.Type != "database" {
		return m.Entry.Plugin != nil
	}

	ids, err := h.Catalog.List(ctx, h.Store)
	for _, id := range ids {
		if id.Type == catalog.Database {
			return true
		}
	}
	return err != nil // an unreadable catalog may have a database plugin
}
