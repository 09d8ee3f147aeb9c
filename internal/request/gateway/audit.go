package gateway

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
)

// Recorder returns the audit devices that are enabled in r, or nil if there are none. *audit.Journal implements it.
type Recorder interface {
	Devices(ctx context.Context, r storage.VersionReader) (*audit.Devices, error)
}

type auditor struct {
	recorder Recorder // nil: nothing is recorded
	store    storage.Store
	meter    *meter
	logger   hclog.Logger
	standby  bool
}

// Errors for the client when every audit device fails. The status is 500, as in Vault.
const (
	unrecordedText = "no audit device could record the request, so the request was not served: fix one of the enabled devices; the server's log has each device's error"
	withheldText   = "no audit device could record the response, so the response was withheld. The request may have taken effect. Fix one of the enabled devices; the server's log has each device's error"
)

// requestAudit audits one request. It writes one entry before the request takes effect, however often it is retried, and one
// before the response is sent. For a request that changes nothing, it writes both just before the response.
type requestAudit struct {
	*auditor
	last    *visit // the last attempt
	v       *visit // the last attempt that is audited
	x       *audit.Exchange
	devices *audit.Devices // the devices that received the request; nil: none was enabled
	here    bool           // the request must not be forwarded
}

// request audits v, with its refusal if that is already known. After an error, the request must not proceed.
// The attempt's transaction now conflicts if a device is enabled concurrently.
func (r *requestAudit) request(ctx context.Context, v *visit, refusal error) error {
	if r.recorder == nil || v == nil || v.unrecorded || r.notAnswered(refusal) {
		return nil
	}
	r.v = v
	devices, err := r.recorder.Devices(ctx, v.Tx)
	if err != nil || devices == nil || devices == r.devices {
		r.devices = devices
		return err
	}
	x := v.auditExchange()
	if refusal != nil || v.changesNothing() {
		x.Defer(clientError(refusal)) // one write for both entries halves the cost of a read
	} else {
		err = r.meter.logs(false, func() error { return devices.Request(ctx, x, "") })
	}
	r.x, r.devices = x, devices
	return r.translateRequestError(err)
}

// translateRequestError translates an error from auditing a request.
func (r *requestAudit) translateRequestError(err error) error {
	switch {
	case audit.Closed(err):
		r.devices, r.x = nil, nil
		return storage.ErrConflict // a device was disabled concurrently
	case err != nil:
		r.devices, r.x = nil, nil
		return r.auditFailure(err, unrecordedText)
	}
	return nil
}

// changesNothing reports whether v changes nothing, whatever its outcome.
func (v *visit) changesNothing() bool {
	return v.handler != nil && v.engReq.Operation.Reads() && !v.route.External && (v.Token == nil || v.Token.Uses == 0)
}

// flush writes a deferred request entry before tx commits any change.
func (r *requestAudit) flush(ctx context.Context, tx *storage.Tx) error {
	if r.devices == nil || r.x == nil || !tx.Dirty() {
		return nil
	}
	return r.translateRequestError(r.devices.Flush(ctx, r.x))
}

// notAnswered reports whether the request will be retried or forwarded, so that the client never sees err.
func (a *auditor) notAnswered(err error) bool {
	if _, ok := errors.AsType[*engine.Error](err); a.standby && err != nil && !ok {
		return true
	}
	return errors.Is(err, storage.ErrNotLeader) || errors.Is(err, storage.ErrConflict)
}

// auditFailure returns the error for a request that cannot be audited. A standby has changed nothing, so it forwards instead.
func (r *requestAudit) auditFailure(err error, text string) error {
	if r.standby && !r.here {
		r.logger.Warn("forwarding a read to the active node, because this node could not write it to the audit log", "error", err)
		return storage.ErrNotLeader
	}
	r.logger.Error("writing to the audit log failed, so a request was refused or its response was withheld", "error", err)

	if audit.IsDiskFull(err) {
		text += ". The audit file's disk is full" // without its path, because the caller may be anonymous
	}
	return &AuditError{Cause: err, public: &engine.Error{Kind: engine.Internal, Text: text}}
}

// AuditError means that no audit device has recorded a request or its response.
type AuditError struct {
	Cause  error // not for the client
	public *engine.Error
}

func (e *AuditError) Error() string { return e.public.Error() }
func (e *AuditError) Unwrap() error { return e.public }

// response audits the response, and withholds it if that fails.
func (r *requestAudit) response(ctx context.Context, resp *Response, failure error) (*Response, error) {
	wrote := r.v != nil && r.v.Tx.Dirty() && failure == nil // the write may have enabled or disabled a device
	if r.devices == nil && !wrote {
		return resp, failure
	}
	// Audit the outcome even if the client has disconnected.
	ctx = context.WithoutCancel(ctx)
	devices, answer := r.devices, (*audit.Response)(nil)
	for fresh := wrote; ; fresh = true {
		if fresh && r.recorder != nil {
			if now, err := r.recorder.Devices(ctx, storage.Begin(r.store)); err == nil {
				devices = now
			} // otherwise this request sealed the server
		}
		if devices == nil {
			return resp, failure
		}
		if r.x == nil {
			r.x = r.v.auditExchange()
		}
		if answer == nil {
			var err error
			if answer, err = r.auditResponse(resp, failure); err != nil {
				return nil, err
			}
		}
		switch err := r.meter.logs(true, func() error { return devices.Response(ctx, r.x, answer, responseError(resp, failure)) }); {
		case err == nil || r.notAnswered(failure):
			return resp, failure
		case audit.Closed(err) && !fresh:
		case r.x.Deferred():
			return nil, r.auditFailure(err, unrecordedText)
		default:
			return nil, r.auditFailure(err, withheldText)
		}
	}
}

// Record audits a request that act serves outside the gateway, authenticated by key shares or a proof in its body.
// If req is Guarded, it also needs a token, and its path must be a sys route. act runs only after the request is audited.
// The caller may send act's JSON result only if Record returns nil.
func (g *Gateway) Record(ctx context.Context, req *Request, act func() (json.RawMessage, error)) error {
	rec := &requestAudit{auditor: g.auditor, here: true}
	err := retry(ctx, func() error {
		if req.Guarded {
			return g.begin(ctx, req, rec)
		}
		v := &visit{Call: call.Call{Tx: storage.Begin(g.store), Namespace: namespace.RootID, RawToken: req.Token, Remote: req.Remote}, req: req, path: req.Path}
		v.Here = &namespace.Namespace{ID: namespace.RootID}
		return rec.request(ctx, v, nil)
	})
	if err != nil && req.Guarded {
		_, err = rec.response(ctx, nil, err)
		return err
	}
	if err != nil && !errors.Is(err, barrier.ErrSealed) { // a sealed server has no devices
		return err
	}
	data, err := act()
	resp := &Response{}
	if resp.Empty = data == nil; !resp.Empty {
		resp.Data = data
	}
	_, err = rec.response(ctx, resp, err)
	return err
}
