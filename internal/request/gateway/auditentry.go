package gateway

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/storage"
)

// auditResponse converts resp for the audit log. It stores the encoded data in resp, to avoid encoding it twice.
func (r *requestAudit) auditResponse(resp *Response, failure error) (*audit.Response, error) {
	out := &audit.Response{}
	if m := r.v.Mount; m != nil {
		out.MountPoint = m.Entry.Path
		out.MountType = m.Entry.Type
		out.Accessor = m.Entry.Accessor
		out.MountClass = mountClass(m)
		out.Plain = m.Entry.Config.AuditNonHMACResponseKeys
	}
	if resp == nil || failure != nil {
		return out, nil
	}

	out.Warnings = resp.Warnings
	out.LeaseID = resp.LeaseID
	out.OwnNumbers = describesResponse(r.v)
	if resp.Auth != nil {
		out.Auth = authOf(resp.Auth.Token, resp.Auth.ClientToken)
		addEntity(out.Auth, resp.Auth.EntityID, resp.Auth.IdentityPolicies)
		out.Auth.NumUses = resp.Auth.Token.Uses
		out.Auth.RemainingUses = 0
	}
	if w := resp.WrapInfo; w != nil {
		out.Wrap = &audit.Wrap{
			Token:           w.Token,
			Accessor:        w.Accessor,
			WrappedAccessor: w.WrappedAccessor,
			CreationPath:    w.Path,
			CreationTime:    w.Created,
			TTL:             w.TTL,
		}
	}

	if resp.Raw != nil {
		out.Raw = &audit.Raw{Status: resp.Raw.Status, ContentType: resp.Raw.ContentType, Body: resp.Raw.Body}
		return out, nil
	}

	var err error
	switch d := resp.Data.(type) {
	case nil:
	case json.RawMessage:
		out.Data = d
	case audit.Summarizer:
		out.Data, err = json.Marshal(d.AuditSummary())
	default:
		out.Data, err = json.Marshal(d)
		if err == nil && !resp.TopLevel {
			resp.Data = json.RawMessage(out.Data)
		}
	}
	return out, err
}

// describesResponse reports whether the route declares the fields of its response.
// Other routes may return user data, in which a number can be a secret.
func describesResponse(v *visit) bool {
	if v.route == nil || v.route.FreeForm {
		return false
	}

	described, _ := v.route.Answer(v.req.Operation)
	switch described.(type) {
	case nil, map[string]any, json.RawMessage:
		return false
	}
	return true
}

// auditExchange converts v for the audit log.
func (v *visit) auditExchange() *audit.Exchange {
	q := v.req
	op := q.Operation
	if v.engReq != nil {
		op = v.engReq.Operation // distinguishes create from update
	}
	if q.recovers() {
		op = engine.Recover
	}

	x := &audit.Exchange{
		SnapshotID: q.Snapshot.ID,
		SourcePath: q.Snapshot.SourcePath,
		Request: audit.Request{
			ID:            q.ID,
			Operation:     string(op),
			Path:          v.path,
			NamespaceID:   v.Namespace,
			NamespacePath: v.Here.Path,
			ClientToken:   q.Token,
			Headers:       q.Header,
			Body:          q.Body,
			Query:         v.query(),
			WrapTTL:       q.WrapTTL,
			Outsider:      v.mayBeOutsider(),
		}}

	if v.Token == nil && exceedsPublicValueLimit(v) {
		x.Request.Body, x.Request.Query = nil, nil
		x.DataOmitted = true
	}
	if len(q.Peer) > 0 && q.Peer[0].SerialNumber.BitLen() <= 512 { // anybody can send a certificate; RFC 5280 allows 160 bits
		x.Request.CertificateSerialNumber = q.Peer[0].SerialNumber.Text(10)
	}
	if q.Remote.IsValid() {
		x.Request.RemoteAddress, x.Request.RemotePort = q.Remote.Addr().String(), int(q.Remote.Port())
	}

	if m := v.Mount; m != nil {
		x.Request.MountPoint = m.Entry.Path
		x.Request.MountType = m.Entry.Type
		x.Request.MountAccessor = m.Entry.Accessor
		x.Request.MountClass = mountClass(m)
		x.Request.Plain = m.Entry.Config.AuditNonHMACRequestKeys
	}

	if v.Token != nil {
		x.Auth = authOf(v.Token, q.Token)
		if v.Identity != nil {
			addEntity(x.Auth, v.Identity.Entity.ID, v.Identity.Policies)
		} else {
			addEntity(x.Auth, v.Token.EntityID, nil) // the request was refused, perhaps because of the entity
		}
		x.Request.Accessor = v.Token.Accessor
		x.Request.ClientID = x.Auth.EntityID
		x.Auth.Decided, x.Auth.Allowed = v.decided, v.allowed
	}
	return x
}

// mayBeOutsider reports whether the caller may come from a namespace that the request namespace's administrator cannot access.
func (v *visit) mayBeOutsider() bool {
	switch {
	case v.Here.Root():
		return false
	case v.Token != nil:
		return v.Home.Here != v.Here
	case v.req.Token != "": // refused, or not checked
		return token.Namespace(v.req.Token) != v.Namespace
	}
	return v.route == nil || !v.route.Public
}

func mountClass(m *mount.Mounted) string {
	if m.Entry.Auth() {
		return "auth"
	}
	return "secret"
}

func authOf(t *token.Token, raw string) *audit.Auth {
	kind := t.Type
	if kind == "" {
		kind = token.Service
	}

	return &audit.Auth{
		ClientToken:     raw,
		Accessor:        t.Accessor,
		DisplayName:     t.DisplayName,
		Policies:        t.Policies,
		TokenPolicies:   t.Policies,
		Metadata:        t.Meta,
		NoDefaultPolicy: !t.Root() && !slices.Contains(t.Policies, "default"),
		TokenType:       kind,
		TokenTTL:        time.Duration(t.TTL) * time.Second,
		TokenIssueTime:  t.CreatedAt(),
		RemainingUses:   t.Uses,
	}
}

// addEntity adds an entity and its policies to a.
func addEntity(a *audit.Auth, entity string, policies []string) {
	a.EntityID, a.IdentityPolicies = entity, policies
	if len(policies) > 0 {
		a.Policies = slices.Concat(a.TokenPolicies, policies)
		slices.Sort(a.Policies)
		a.Policies = slices.Compact(a.Policies)
	}
}

// clientError returns err as the client sees it. Errors that are hidden from clients stay out of the audit log too.
func clientError(err error) string {
	if err == nil {
		return ""
	}
	if e, ok := errors.AsType[*engine.Error](err); ok {
		return e.Text
	}
	if errors.Is(err, storage.ErrNotLeader) {
		return "not served by this node: forwarded to the active node"
	}
	return "internal error"
}

// responseError returns the error of a response entry. A raw response can report one too.
func responseError(resp *Response, failure error) string {
	if failure == nil && resp != nil && resp.Raw != nil {
		failure = resp.Raw.Err
	}
	return clientError(failure)
}
