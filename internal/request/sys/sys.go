// Package sys owns the server's own API below sys/, as far as it needs an open server; what a sealed or
// uninitialised one answers is node's. It is written as an engine, so that its routes are authorized, listed
// and helped as every other.
//
// Each file has one resource: its routes, what they take and answer as types, and the handlers. Tests hold the answers against these types.
package sys

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/cubbyhole"
	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/pluginmount"
	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/request/accessapi"
	"github.com/strongroom/strongroom/internal/request/browser"
	"github.com/strongroom/strongroom/internal/request/consumer"
	"github.com/strongroom/strongroom/internal/request/discovery"
	"github.com/strongroom/strongroom/internal/request/loaded"
	"github.com/strongroom/strongroom/internal/request/mfaapi"
	"github.com/strongroom/strongroom/internal/request/stale"
	"github.com/strongroom/strongroom/internal/request/tokenapi"
	"github.com/strongroom/strongroom/internal/storage/schedule"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// Config is what the routes work on, for the life of one Session. Mounts, Plugins and Leases can be set after Types was called,
// but before the first mount is opened.
type Config struct {
	Audit   *audit.Journal
	Mounts  *mount.Manager
	Plugins *pluginmount.Host
	Node    Node
	Version string // of this server
	APIAddr string // URL at which clients reach it; "": nobody knows
	Metrics *metrics.Registry
	History HistoryFunc
	Inspect Inspect
	Browser *browser.Store
	Quotas  *quota.Store

	Lockouts *lockout.Guard
	Factors  *mfa.Guard
	Leases   Leases
	Loaded   *loaded.Slot

	Consumers *consumer.Registry
	Schedules *schedule.Scheduler
	Stale     *stale.Monitor
}

// Node is what sys asks of the node it runs on.
type Node interface {
	Members
	snapshot.Source
	Keyring
	// Seal seals this node after the current request.
	Seal(ctx context.Context) error
	// StepDown gives leadership to another node.
	StepDown(ctx context.Context) error
}

// Types are the types of the mounts that every namespace has.
func (c *Config) Types() map[string]mount.Type {
	search := discovery.Routes() // all namespaces share its limit on concurrent searches
	return map[string]mount.Type{
		"cubbyhole": {Personal: true, Factory: cubbyhole.Factory},
		"identity":  {System: true, Factory: func(engine.Env) (engine.Engine, error) { return newIdentityMount(c.APIAddr, c.Factors), nil }},
		"system": {System: true, Factory: func(engine.Env) (engine.Engine, error) {
			return routes{append(c.system(), search...), policyRecoveries()}, nil
		}},
		"token": {System: true, Auth: true, Factory: func(engine.Env) (engine.Engine, error) { return routes{tokenapi.Routes(), tokenapi.Recoveries()}, nil }},
	}
}

// routes is an engine that is only a list of routes.
type routes struct {
	all        []engine.Route
	recoveries map[string]engine.Recovery
}

// Routes implements engine.Engine.
func (r routes) Routes() []engine.Route { return r.all }

// Recoveries implements engine.Recoverer.
func (r routes) Recoveries() map[string]engine.Recovery { return r.recoveries }

// system gives each group of routes what it needs.
func (c *Config) system() []engine.Route {
	return slices.Concat(
		mountRoutes{c.Mounts, c.Plugins, c.Leases}.routes(),
		namespaceRoutes(c.Leases),
		policyRoutes(),
		accessapi.Routes(unbase64),
		capabilityRoutes(),
		uiRoutes(),
		counterRoutes(),
		browserRoutes{c.Browser}.routes(),
		sanitizedRoutes(c.Inspect.Config),
		wrappingRoutes(),
		toolRoutes(),
		lockoutRoutes{c.Lockouts}.routes(),
		leaseRoutes{c.Leases}.routes(),
		specRoutes{c.Version}.routes(),
		remountRoutes(c.Leases),
		pluginRoutes{c.Mounts, c.Plugins}.routes(),
		passwordRoutes(),
		eventRoutes(),
		historyRoutes(),
		mfaapi.New(c.Factors).LoginRoutes(),
		consumerRoutes{c.Consumers}.routes(),
		c.Stale.Routes(),
		rootOnly(slices.Concat(
			raftRoutes{c.Node}.routes(),
			snapshotRoutes(),
			scheduleRoutes{c.Schedules}.routes(),
			exportRoutes(),
			snapshotLoadRoutes{c.Loaded}.routes(),
			ceremonyRoutes(),
			sealChangeRoutes(),
			rotateRoutes{c.Node}.routes(),
			auditRoutes{c.Audit}.routes(),
			hostRoutes(),
			metricsRoutes(c.Metrics),
			metricsHistoryRoutes(c.History),
			inspectRoutes{c.Inspect}.routes(),
			quotaRoutes{c.Quotas}.routes(),
			operateRoutes(c.Node),
		)),
	)
}

// rootOnly are routes about the whole server, which no other namespace has
// (https://developer.hashicorp.com/vault/docs/enterprise/namespaces).
func rootOnly(routes []engine.Route) []engine.Route {
	for i := range routes {
		routes[i].RootOnly = true
	}
	return routes
}
