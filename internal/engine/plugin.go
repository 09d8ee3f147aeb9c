package engine

import (
	"context"
	"time"
)

// DatabasePlugins runs the database plugins of the server's catalog.
type DatabasePlugins interface {
	// Find returns the version that a new connection gets: version itself, or the catalog's choice if that is "".
	// The error is Invalid if no such plugin is registered.
	Find(ctx context.Context, name, version string) (string, error)
	// Open returns an instance of a plugin, and does no I/O. setup runs before the first call, and again after each restart.
	// cleanup names a method with an empty request, which is called when the instance is dropped.
	Open(name, version string, setup func(ctx context.Context, conn PluginConn) error, cleanup string) PluginInstance
}

// PluginConn calls a plugin.
type PluginConn interface {
	// Call calls a gRPC method, such as "/dbplugin.v5.Database/NewUser", at most once. in and out point to structs that
	// embed pluginwire.Message. The call keeps ctx's deadline but ignores its cancellation, so that its result is not lost.
	// Every error is a *PluginError.
	Call(ctx context.Context, method string, in, out any) error
}

// PluginInstance is one configured copy of a plugin. Several can share a process. Safe for concurrent use.
type PluginInstance interface {
	PluginConn
	// Close drops the instance once its calls have returned, and does not wait. A later call fails as not sent.
	Close()
}

// PluginError is why a call to a plugin failed.
type PluginError struct {
	Text string // may quote the plugin
	// NotSent means that the plugin did not get the call: it is missing, did not start, or failed its setup.
	NotSent bool
	// Responded means that the plugin returned the error. If neither is set, it crashed or timed out with an unknown outcome.
	Responded bool
	Err       error // what setup returned, if that is the cause
}

func (e *PluginError) Error() string { return e.Text }

// Unwrap returns the cause.
func (e *PluginError) Unwrap() error { return e.Err }

// Plugin is an engine in another process. It defines its own routes, and its storage calls are outside the request's
// transaction (ADR 38). Only the active node serves it. In its requests, Request.Server is an Origin.
type Plugin interface {
	Engine
	// Route returns the route of a path. It starts the plugin if necessary.
	Route(ctx context.Context, op Operation, path string) (*Route, error)
	// Running returns the version and hex checksum of the running plugin, or empty strings if it is not running.
	Running() (version, sha256 string)
	// Help returns the plugin's own help for req.Path.
	Help(ctx context.Context, req *Request) (*Response, error)
}

// Origin is the extra request data that a Plugin gets.
type Origin struct {
	RequestID string
	Query     map[string][]string
	WrapTTL   time.Duration
	// The lease that is renewed or revoked. For a token's renewal, ID is "".
	LeaseID   string
	Issued    time.Time
	Increment time.Duration // requested by the client; 0 if none
}
