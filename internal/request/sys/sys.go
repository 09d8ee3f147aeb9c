// Package sys serves the API below sys/ on an unsealed server; httpapi serves the paths that work while sealed or uninitialized.
// It is an engine, so its routes get the same authorization, listing and help as any other.
//
// Each file has one resource: its routes, request and response types, and handlers. Tests check responses against these types.
package sys

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/backup/schedule"
	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/pluginmount"
	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/cubbyhole"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/request/accessapi"
	"github.com/strongroom/strongroom/internal/request/browser"
	"github.com/strongroom/strongroom/internal/request/consumer"
	"github.com/strongroom/strongroom/internal/request/discovery"
	"github.com/strongroom/strongroom/internal/request/loadedsnapshot"
	"github.com/strongroom/strongroom/internal/request/mfaapi"
	"github.com/strongroom/strongroom/internal/request/stale"
	"github.com/strongroom/strongroom/internal/request/tokenapi"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// Config holds the routes' dependencies for one Session. Mounts, Plugins and Leases may be set after the call to Types,
// but before the first mount is opened.
type Config struct {
	Audit   *audit.Journal
	Mounts  *mount.Manager
	Plugins *pluginmount.Host
	Node    Node
	Version string // of this server
	APIAddr string // URL for clients; "" if unknown
	Metrics *metrics.Registry
	History HistoryFunc
	Inspect Inspect
	Browser *browser.Store
	Quotas  *quota.Store

	Lockouts *lockout.Guard
	Factors  *mfa.Guard
	Leases   Leases
	Loaded   *loadedsnapshot.Slot

	Consumers *consumer.Registry
	Schedules *schedule.Scheduler
	Trial     bool // Schedules is not running
	Stale     *stale.Monitor
}

// Node is the node that sys runs on.
type Node interface {
	Members
	snapshot.Source
	Keyring
	// Seal seals this node after the current request.
	Seal(ctx context.Context) error
	// StepDown transfers leadership to another node.
	StepDown(ctx context.Context) error
}

// Types returns the mount types that every namespace has.
func (c *Config) Types() map[string]mount.Type {
	search := discovery.Routes() // all namespaces share its limit on concurrent searches
	return map[string]mount.Type{
		"cubbyhole": {Personal: true, Factory: cubbyhole.Factory},
		"identity":  {System: true, Factory: func(engine.Env) (engine.Engine, error) { return newIdentityMount(c.APIAddr, c.Factors), nil }},
		"system": {System: true, Factory: func(engine.Env) (engine.Engine, error) {
			return routes{append(c.systemRoutes(), search...), policyRecoveries()}, nil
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

func (c *Config) systemRoutes() []engine.Route {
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
		remountRoutes(c.Leases, c.Quotas),
		pluginRoutes{c.Mounts, c.Plugins}.routes(),
		passwordRoutes(),
		eventRoutes(),
		historyRoutes(),
		mfaapi.New(c.Factors).LoginRoutes(),
		consumerRoutes{c.Consumers}.routes(),
		c.Stale.Routes(),
		auditRoutes{c.Audit}.searchRoutes(),
		rootOnly(slices.Concat(
			raftRoutes{c.Node}.routes(),
			snapshotRoutes(),
			scheduleRoutes{c.Schedules, c.Trial}.routes(),
			exportRoutes(),
			snapshotLoadRoutes{c.Loaded}.routes(),
			ceremonyRoutes(),
			sealChangeRoutes(),
			rotateRoutes{c.Node}.routes(),
			auditRoutes{c.Audit}.routes(),
			hostRoutes(),
			metricsRoutes(c.Metrics),
			metricsHistoryRoutes(c.History),
			doctorRoutes(c.Inspect.Doctor),
			inspectRoutes{c.Inspect}.routes(),
			quotaRoutes{c.Quotas}.routes(),
			operateRoutes(c.Node),
		)),
	)
}

// rootOnly restricts server-wide routes to the root namespace
// (https://developer.hashicorp.com/vault/docs/enterprise/namespaces).
func rootOnly(routes []engine.Route) []engine.Route {
	for i := range routes {
		routes[i].RootOnly = true
	}
	return routes
}
