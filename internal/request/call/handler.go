package call

import (
	"context"

	"github.com/strongroom/strongroom/engine"
)

// Handler serves an operation of one of the server's own mounts. Unlike an engine.Handler it gets the call.
type Handler func(ctx context.Context, c *Call, req *engine.Request) (*engine.Response, error)

// Handle adapts a Handler, or a function of the same form for Exists, to an engine.Route. It works in the server's own
// mounts alone: only there does the gateway set engine.Request.Server.
func Handle[T any](h func(context.Context, *Call, *engine.Request) (T, error)) func(context.Context, *engine.Request) (T, error) {
	return func(ctx context.Context, req *engine.Request) (T, error) { return h(ctx, Of(req), req) }
}

// Of returns the call of a request to one of the server's own mounts.
func Of(req *engine.Request) *Call { return req.Server.(*Call) }
