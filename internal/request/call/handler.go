package call

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
)

// Handler is an engine.Handler for a system mount. It also receives the Call.
type Handler func(ctx context.Context, c *Call, req *engine.Request) (*engine.Response, error)

// Handle adapts a Handler, or an Exists function with the same parameters, to an engine.Route.
// It works only in system mounts, where the gateway puts the Call in engine.Request.Server.
func Handle[T any](
	h func(context.Context, *Call, *engine.Request) (T, error),
) func(context.Context, *engine.Request) (T, error) {
	return func(ctx context.Context, req *engine.Request) (T, error) {
		return h(ctx, Of(req), req)
	}
}

// Of returns the Call of a request to a system mount.
func Of(req *engine.Request) *Call { return req.Server.(*Call) }
