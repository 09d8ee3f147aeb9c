package sys

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/request/openapi"
)

// specRoutes serve the OpenAPI document
// (https://developer.hashicorp.com/vault/api-docs/system/internal-specs-openapi).
type specRoutes struct{ version string }

func (r specRoutes) routes() []engine.Route {
	fields := []engine.Field{
		{Name: "generic_mount_paths", Type: engine.Bool, Help: "Replace each mount's path with a path parameter."},
		{Name: "context", Help: "Kept for compatibility."},
	}
	return []engine.Route{{Path: "internal/specs/openapi", Help: "Return an OpenAPI document for the mounts in this namespace.", Fields: fields,
		Answers: engine.Answers{engine.Read: engine.Bare{Data: map[string]any{}}, engine.Update: engine.Bare{Data: map[string]any{}}},
		Self:    true, AnyNode: true, Read: call.Handle(r.openAPI), Write: call.Handle(r.openAPI)}}
}

// openAPI describes the mounts in which the caller's policies grant something.
func (r specRoutes) openAPI(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	generic := req.Data.Bool("generic_mount_paths")
	doc := openapi.New(r.version)
	for path, m := range c.Routing.All() {
		if !c.ACL.AllowsUnder(c.Prefix + path) {
			continue
		}
		for _, r := range m.Router.Routes() {
			if !r.RootOnly || c.Here.Root() {
				doc.Add(place(m, generic), r)
			}
		}
	}
	if c.Here.Root() {
		for _, r := range httpRoutes() {
			doc.Add(openapi.Place{Path: "sys/", Tag: "system"}, r)
		}
	}
	body, err := json.Marshal(doc.Object())
	if err != nil {
		return nil, err
	}
	return &engine.Response{Raw: &engine.Raw{Status: http.StatusOK, ContentType: "application/json", Body: body}}, nil
}

func place(m *mount.Mounted, generic bool) openapi.Place {
	at := openapi.Place{Path: m.Entry.Path, Tag: "secrets", Generic: generic && !m.Entry.Fixed()}
	switch {
	case m.Entry.Path == "sys/":
		at.Tag = "system"
	case m.Entry.Path == "identity/":
		at.Tag = "identity"
	case m.Entry.Auth():
		at.Tag = "auth"
	}
	return at
}
