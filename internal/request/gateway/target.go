package gateway

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

func targetOf(v *visit, op engine.Operation) call.Target {
	return call.Target{
		Operation: op,
		Path:      v.path,
		Canonical: v.canonicalPath(),
		Route:     v.route,
		Snapshot:  v.req.Snapshot.ID != "",
	}
}

// Target implements call.Places. It routes with the same steps as admit.
func (*places) Target(ctx context.Context, in *call.Place, op engine.Operation, path string) (call.Target, error) {
	v := &visit{Place: *in, req: &Request{Operation: op}, path: path}
	switch op {
	case engine.Subscribe: // events are not routed
		return call.Target{Operation: op, Path: path, Canonical: path}, nil
	case engine.Create, engine.Recover:
		v.req.Operation = engine.Update
	}

	rest, _ := match(v)
	if err := routeToPlugin(ctx, v, rest); err != nil {
		return call.Target{}, err
	}

	if op == engine.Create && v.route != nil && v.route.Exists == nil { // every write to such a route is an update
		op = engine.Update
	}
	v.engReq = &engine.Request{Operation: op, Path: rest}
	return targetOf(v, op), nil
}
