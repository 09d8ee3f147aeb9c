package sys

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/request/call"
)

// auditRoutes serve sys/audit, sys/audit-hash and sys/config/auditing
// (https://developer.hashicorp.com/vault/api-docs/system/audit, …/audit-hash, …/config-auditing).
type auditRoutes struct{ journal *audit.Journal }

func (r auditRoutes) routes() []engine.Route {
	header := []engine.Field{
		{Name: "header", Help: "Name of the request header. It is not case-sensitive."},
		{Name: "hmac", Type: engine.Bool, Help: "Record a hash of the header's value instead of the value itself."},
	}
	headers := "config/auditing/request-headers"
	headersOf := engine.TopLevel{Data: auditedHeaders{}}
	devices := engine.TopLevel{Data: map[string]auditDevice{}}
	return []engine.Route{
		{Path: "audit", Help: "List the enabled audit devices.", Sudo: true, AnyNode: true, Answers: engine.Answers{engine.Read: devices, engine.List: devices}, Read: call.Handle(r.listAudit), List: call.Handle(r.listAudit)},
		{Path: "audit/{path...}", Help: "Enable or disable an audit device.", Fields: param.Fields[deviceInput](), Sudo: true, Answers: engine.Answers{engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}}, Write: call.Handle(r.enableAudit), Delete: call.Handle(r.disableAudit)},
		{Path: "audit-hash/{path...}", Help: "Compute the hash that an audit device would record for a string.", Answers: engine.Answers{engine.Update: engine.TopLevel{Data: auditHash{}}}, Write: call.Handle(r.auditHash), Fields: []engine.Field{
			{Name: "path", Help: "Path of the audit device, as listed in sys/audit."}, {Name: "input", Required: true, Help: "The string to hash."}}},
		{Path: headers, Help: "List the request headers that the audit log records.", Sudo: true, AnyNode: true, Answers: engine.Answers{engine.Read: headersOf, engine.List: headersOf}, Read: call.Handle(r.listHeaders), List: call.Handle(r.listHeaders)},
		{Path: headers + "/{header}", Help: "Configure whether the audit log records a request header." + engine.Replaces, Fields: header, Sudo: true, AnyNode: true,
			Answers: engine.Answers{engine.Read: engine.TopLevel{Data: map[string]audit.Header{}}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}},
			Read:    ignoringCase("header", r.readHeader), Write: ignoringCase("header", r.writeHeader), Delete: ignoringCase("header", r.deleteHeader)},
	}
}

// searchRoutes are served in every namespace.
func (r auditRoutes) searchRoutes() []engine.Route {
	return []engine.Route{
		{Path: "internal/audit/search", Help: "Search the logs of a file audit device on all nodes. The newest records come first.", Sudo: true, AnyNode: true,
			Fields: param.Fields[searchInput](), Answers: engine.Answers{engine.Read: audit.Page{}}, Read: call.Handle(r.searchAudit)},
	}
}

type auditHash struct {
	Hash string `json:"hash"`
}

// auditDevice documents the JSON form of audit.Listed.
type auditDevice struct {
	Path        string            `json:"path"`
	Type        string            `json:"type" enum:"file,socket,syslog,http"`
	Description string            `json:"description"`
	Options     map[string]string `json:"options"`
	Local       bool              `json:"local"`
}

type auditedHeaders struct {
	Headers map[string]audit.Header `json:"headers"`
}

type deviceInput struct {
	Path        string            `param:"path" help:"Path of the audit device, as listed in sys/audit."`
	Type        string            `param:"type" help:"Type of the device: file, socket, syslog or http."`
	Description string            `param:"description" help:"Description of the device."`
	Options     map[string]string `param:"options" help:"Options of the device, such as file_path."`
	Local       bool              `param:"local" help:"Kept for compatibility; there is no replication."`
}

type searchInput struct {
	Node       string `param:"node_id" help:"Search only the log of this node. The default is all nodes."`
	Device     string `param:"device" help:"Path of the audit device, as listed in sys/audit. The default is the first file device."`
	From       string `param:"from" help:"Start of the time range, in RFC 3339 format or as Unix time in seconds."`
	To         string `param:"to" help:"End of the time range, in RFC 3339 format or as Unix time in seconds."`
	Type       string `param:"type" help:"Return only records of this type: request or response."`
	Operation  string `param:"operation" help:"Return only records of this operation, such as update."`
	PathPrefix string `param:"path_prefix" help:"Return only records whose path starts with this prefix, with or without its namespace."`
	ExactPath  bool   `param:"exact_path" help:"Treat path_prefix as a whole path, relative to the request's namespace."`
	Name       string `param:"name" help:"Filter the records by caller. The value must equal the caller's entity ID, or occur in the caller's display name or metadata."`
	Request    string `param:"request_id" help:"Return only records with this request ID."`
	ErrorsOnly bool   `param:"errors_only" help:"Return only records of failed requests."`
	Limit      int64  `param:"limit" default:"100" help:"Maximum number of records, up to 1000."`
	Cursor     string `param:"cursor" help:"Continue a search from the \"next\" value of the previous response. A response with few or no records can still include \"next\"."`
}

func (r auditRoutes) searchAudit(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[searchInput](req.Data)
	if err != nil {
		return nil, err
	}
	q := audit.Query{Node: in.Node, Device: in.Device, Type: in.Type, Operation: in.Operation, PathPrefix: in.PathPrefix, ExactPath: in.ExactPath, Name: in.Name,
		Request: in.Request, ErrorsOnly: in.ErrorsOnly, Limit: int(min(max(in.Limit, -1), 1<<20)), Cursor: in.Cursor}
	if q.From, err = parseTimeParam("from", in.From); err != nil {
		return nil, err
	}
	if q.To, err = parseTimeParam("to", in.To); err != nil {
		return nil, err
	}
	if !c.Here.Root() {
		q.Scope = &audit.Scope{Path: c.Here.Path, IDs: map[string]bool{c.Namespace: true}}
		for _, n := range c.Tree.Below(c.Here, false) {
			q.Scope.IDs[n.ID] = true
		}
	}
	page, err := r.journal.Search(ctx, c.Tx, q)
	if err != nil {
		return nil, auditError(err)
	}
	return &engine.Response{Data: page, Warnings: page.Warnings()}, nil
}

// parseTimeParam parses the parameter name as a time. An empty string is the zero time.
func parseTimeParam(name, text string) (time.Time, error) {
	const lastSecond = 253402300799 // of the year 9999: JSON cannot carry a later time to other nodes
	if text == "" {
		return time.Time{}, nil
	}
	if seconds, err := strconv.ParseInt(text, 10, 64); err == nil {
		return time.Unix(min(max(seconds, 0), lastSecond), 0).UTC(), nil
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return t, engine.Invalidf("%s must be a time such as 2026-01-02T15:04:05Z, or Unix time in seconds", name)
	}
	return t, nil
}

// auditError gives a client's mistake the status 400.
func auditError(err error) error {
	if wrong, ok := errors.AsType[*audit.Invalid](err); ok {
		return engine.Invalidf("%s", wrong.Text)
	}
	return err
}

func (r auditRoutes) listAudit(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	devices, err := r.journal.List(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	data := map[string]any{}
	for _, one := range devices {
		data[one.Path] = one
	}
	return &engine.Response{TopLevel: true, Data: data}, nil
}

func (r auditRoutes) enableAudit(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[deviceInput](req.Data)
	if err != nil {
		return nil, err
	}
	if in.Type == "" {
		return nil, engine.Invalidf("type is missing: use file, socket, syslog or http")
	}
	return nil, auditError(r.journal.Enable(ctx, c.Tx, audit.Spec{Path: in.Path, Type: in.Type, Description: in.Description, Options: in.Options, Local: in.Local}))
}

func (r auditRoutes) disableAudit(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	return nil, auditError(r.journal.Disable(ctx, c.Tx, req.Data.String("path")))
}

func (r auditRoutes) auditHash(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	hash, err := r.journal.Hash(ctx, c.Tx, req.Data.String("path"), req.Data.String("input"))
	if err != nil {
		return nil, auditError(err)
	}
	return &engine.Response{TopLevel: true, Data: map[string]any{"hash": hash}}, nil
}

func (r auditRoutes) listHeaders(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	headers, err := r.journal.Headers(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	return &engine.Response{TopLevel: true, Data: map[string]any{"headers": headers}}, nil
}

func (r auditRoutes) readHeader(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	headers, err := r.journal.Headers(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	name := req.Data.String("header")
	h, ok := headers[audit.HeaderName(name)]
	if !ok {
		return nil, engine.Invalidf("the header is not in the audit configuration")
	}
	return &engine.Response{TopLevel: true, Data: map[string]any{name: h}}, nil // clients look up their own spelling
}

func (r auditRoutes) writeHeader(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	return nil, auditError(r.journal.PutHeader(ctx, c.Tx, req.Data.String("header"), &audit.Header{HMAC: req.Data.Bool("hmac")}))
}

func (r auditRoutes) deleteHeader(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	return nil, auditError(r.journal.PutHeader(ctx, c.Tx, req.Data.String("header"), nil))
}
