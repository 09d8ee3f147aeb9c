package gateway

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/openapi"
	"github.com/strongroom/strongroom/internal/storage"
)

// helpAsked says whether the client wants to know what the path is for (?help=1)
// instead of what it holds.
func helpAsked(req *Request) bool {
	return req.Operation == engine.Read && slices.Contains(req.Query["help"], "1")
}

// help describes a path's route to any caller with a valid token, as text and as OpenAPI.
// For a mount's own path it lists the routes. It runs no handler.
func (a *admission) help(ctx context.Context, req *Request, rec *requestAudit) (*Response, error) {
	v, err := a.places.locate(ctx, req)
	var m *mount.Mounted
	rest, ok := "", false
	if err == nil {
		m, rest, ok = v.Routing.Find(v.path)
		if v.Mount = m; rec.standby && pluginOf(v) != nil {
			return nil, storage.ErrNotLeader
		}
		if err = a.limits.check(ctx, v, nil); err == nil {
			err = a.identifyCaller(ctx, v)
		}
	} else {
		err = a.limits.countNamespaceError(ctx, v, err)
	}
	rec.last = v
	if err := rec.request(ctx, v, err); err != nil {
		return nil, err
	}
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, engine.Errorf(engine.NotFound, "no handler for route %q: nothing is mounted there. Check the path and the namespace", v.path)
	}
	if pluginOf(v) != nil {
		return pluginHelp(ctx, v, rest)
	}
	text, document := "", any(nil)
	if rest == "" {
		text = describeMount(m.Entry.Path, visibleDescription(v), m.Router.Routes())
	} else {
		route, _, ok := m.Router.Match(engine.Read, rest)
		if !ok {
			route, _, ok = m.Router.Match(engine.List, rest)
		}
		if !ok || route.RootOnly && !v.Here.Root() {
			return nil, engine.Errorf(engine.NotFound, "unsupported path: the mount %s has no endpoint %q", m.Entry.Path, rest)
		}
		text = describeRoute(v.path, m.Entry.Path, route)
		described := openapi.New("")
		described.Add(openapi.Place{Tag: m.Entry.Type}, *route)
		document = described.Object()
	}
	body, err := json.Marshal(map[string]any{"help": text, "see_also": nil, "openapi": document})
	if err != nil {
		return nil, err
	}
	return &Response{Response: engine.Response{Raw: &engine.Raw{Status: 200, ContentType: "application/json", Body: body}}}, nil
}

// visibleDescription returns the administrator's description of v's mount, if sys/internal/ui/mounts would show it to the caller.
func visibleDescription(v *visit) string {
	if e := v.Mount.Entry; v.ACL.AllowsUnder(v.Prefix+e.Path) || e.Config.ListingVisibility == "unauth" {
		return e.Description
	}
	return ""
}

func describeMount(path, description string, routes []engine.Route) string {
	var b strings.Builder
	fmt.Fprintf(&b, "## DESCRIPTION\n\n%s\n\n## PATHS\n\nThe following paths are served below %s:\n", description, path)
	slices.SortFunc(routes, func(x, y engine.Route) int { return strings.Compare(x.Path, y.Path) })
	for _, r := range routes {
		fmt.Fprintf(&b, "\n    %s\n        %s\n", r.Path, r.Help)
	}
	return b.String()
}

func describeRoute(path, mount string, r *engine.Route) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Request:        %s\nMatching Route: %s%s\n\n%s\n", path, mount, r.Path, r.Help)
	if len(r.Fields) > 0 {
		b.WriteString("\n## PARAMETERS\n")
	}
	for _, f := range r.Fields {
		fmt.Fprintf(&b, "\n    %s (%s)\n        %s\n", f.Name, f.Type, f.Help)
	}
	b.WriteString("\n## OPERATIONS\n\n   ")
	for _, op := range []engine.Operation{engine.Read, engine.Update, engine.Delete, engine.List, engine.Scan, engine.Patch} {
		if r.Handler(op) != nil {
			b.WriteString(" " + string(op))
		}
	}
	return b.String() + "\n"
}
