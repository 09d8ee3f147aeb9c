package sys

import (
	"context"
	"net/http"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/browser"
	"github.com/strongroom/strongroom/internal/request/call"
)

// browserRoutes serve sys/config/cors and sys/config/ui/headers
// (https://developer.hashicorp.com/vault/api-docs/system/config-cors, …/config-ui).
type browserRoutes struct{ settings *browser.Store }

func (r browserRoutes) routes() []engine.Route {
	header := []engine.Field{
		{Name: "header", Help: "Name of the header. It is not case-sensitive."},
		{Name: "values", Type: engine.StringList, Help: "Values of the header."},
		{Name: "multivalue", Type: engine.Bool, Help: "On a read, return all values instead of only the first."},
	}
	return []engine.Route{
		{Path: "config/cors", Help: "Configure CORS, which lets web pages from other origins use the API." + engine.Replaces, Fields: param.Fields[corsInput](), Sudo: true, RootOnly: true, AnyNode: true,
			Answers: engine.Answers{engine.Read: engine.TopLevel{Data: corsSettings{}}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}}, Read: call.Handle(r.readCORS), Write: call.Handle(writeCORS), Delete: call.Handle(deleteCORS)},
		{Path: "config/ui/headers", Help: "List the headers that the web UI's pages are served with.", Sudo: true, RootOnly: true, AnyNode: true,
			Answers: engine.Answers{engine.List: engine.Keys{}}, List: call.Handle(r.listUIHeaders)},
		{Path: "config/ui/headers/{header}", Help: "Manage a header that the web UI's pages are served with.", Fields: header, Sudo: true, RootOnly: true, AnyNode: true,
			Answers: engine.Answers{engine.Read: engine.TopLevel{Data: uiHeader{}}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}},
			Read:    ignoringCase("header", r.readUIHeader), Write: ignoringCase("header", writeUIHeader), Delete: ignoringCase("header", deleteUIHeader)},
	}
}

type corsSettings struct {
	Enabled     bool     `json:"enabled"`
	Origins     []string `json:"allowed_origins,omitempty"`
	Credentials bool     `json:"allow_credentials,omitempty"`
	Headers     []string `json:"allowed_headers,omitempty"`
}

type uiHeader struct {
	Value  string   `json:"value,omitempty"`
	Values []string `json:"values,omitempty"`
}

type corsInput struct {
	Enabled     bool     `param:"enabled" help:"Kept for compatibility: to enable CORS, set allowed_origins. To disable CORS, delete sys/config/cors."`
	Enable      bool     `param:"enable" help:"Alias for enabled." of:"enabled"`
	Origins     []string `param:"allowed_origins" help:"The origins whose web pages may use the API. Use * to allow all origins."`
	Headers     []string `param:"allowed_headers" help:"Extra request headers that cross-origin requests may include. The standard headers are always allowed."`
	Credentials bool     `param:"allow_credentials" help:"Let browsers send credentials, such as client certificates, with requests from the allowed origins."`
}

func (r browserRoutes) readCORS(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	s, err := r.settings.Get(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	data := map[string]any{"enabled": s.CORS.Enabled}
	if s.CORS.Enabled {
		data["allowed_origins"], data["allow_credentials"] = s.CORS.Origins, s.CORS.Credentials
		data["allowed_headers"] = s.CORS.AllowedHeaders()
	}
	return &engine.Response{TopLevel: true, Data: data}, nil
}

func writeCORS(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[corsInput](req.Data)
	if err != nil {
		return nil, err
	}
	cors := browser.CORS{Enabled: true, Origins: in.Origins, Headers: in.Headers, Credentials: in.Credentials}
	if err := cors.Check(); err != nil {
		return nil, engine.Invalidf("%v", err)
	}
	cors.Headers = cors.AllowedHeaders()[len(browser.StandardHeaders()):]
	return nil, browser.Change(ctx, c.Tx, func(s *browser.Settings) { s.CORS = cors })
}

func deleteCORS(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	return nil, browser.Change(ctx, c.Tx, func(s *browser.Settings) { s.CORS = browser.CORS{} })
}

func (r browserRoutes) listUIHeaders(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	s, err := r.settings.Get(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	if len(s.UI) == 0 {
		return nil, engine.ErrNotFound
	}
	names := []string{}
	for name := range s.UI {
		names = append(names, name)
	}
	slices.Sort(names)
	return &engine.Response{Data: map[string]any{"keys": names}}, nil
}

func (r browserRoutes) readUIHeader(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	s, err := r.settings.Get(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	values := s.UI[http.CanonicalHeaderKey(req.Data.String("header"))]
	if len(values) == 0 {
		return nil, engine.ErrNotFound
	}
	if req.Data.Bool("multivalue") {
		return &engine.Response{TopLevel: true, Data: map[string]any{"values": values}}, nil
	}
	return &engine.Response{TopLevel: true, Data: map[string]any{"value": values[0]}}, nil
}

func writeUIHeader(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	name, values := req.Data.String("header"), req.Data.Strings("values")
	if err := browser.CheckHeader(name, values); err != nil {
		return nil, engine.Invalidf("%v", err)
	}
	full := false
	err := browser.Change(ctx, c.Tx, func(s *browser.Settings) {
		s.UI[http.CanonicalHeaderKey(name)] = values
		full = len(s.UI) > 64
	})
	if full {
		return nil, engine.Invalidf("the limit of 64 headers has been reached: delete a header first")
	}
	return nil, err
}

func deleteUIHeader(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	return nil, browser.Change(ctx, c.Tx, func(s *browser.Settings) { delete(s.UI, http.CanonicalHeaderKey(req.Data.String("header"))) })
}
