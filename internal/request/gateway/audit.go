package gateway

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
)

// Recorder knows the audit devices that record at the moment of r; nil: none
// is enabled. *audit.Journal is one.
type Recorder interface {
	Devices(ctx context.Context, r storage.VersionReader) (*audit.Devices, error)
}

// auditor has the enabled audit devices record requests.
type auditor struct {
	recorder Recorder // nil: nothing is recorded
	store    storage.Store
	meter    *meter
	logger   hclog.Logger
	standby  bool
}

// What a client is told when no device can record (status 500, as Vault's).
const (
	unrecordedText = "no audit device could record the request, so the request was not served: fix one of the enabled devices; the server's log has each device's error"
	withheldText   = "no audit device could record the response, so the response was withheld. The request may have taken effect. Fix one of the enabled devices; the server's log has each device's error"
)

// recording is the audit of one request. It writes one record before the request acts,
// however often that runs again, and one before the answer leaves. For a request that
// changes nothing, such as a read, it writes both before the answer leaves.
type recording struct {
	*auditor
	last    *visit // the last attempt
	v       *visit // the same, if it is to be recorded
	x       *audit.Exchange
	devices *audit.Devices // that have the request; nil: none was enabled
	here    bool           // no other node may serve it instead
}

// request records what v asks, and with which refusal it ends if that is known
// already. After an error of it the request must not act. The attempt depends
// on the devices from here on: it conflicts if one is enabled meanwhile.
func (r *recording) request(ctx context.Context, v *visit, refusal error) error {
	if r.recorder == nil || v == nil || v.unrecorded || r.notAnswered(refusal) {
		return nil
	}
	r.v = v
	devices, err := r.recorder.Devices(ctx, v.Tx)
	if err != nil || devices == nil || devices == r.devices {
		r.devices = devices
		return err
	}
	x := v.exchange()
	if refusal != nil || v.harmless() {
		x.Defer(fault(refusal)) // one write for both records: half the cost of a read
	} else {
		err = r.meter.logs(false, func() error { return devices.Request(ctx, x, "") })
	}
	r.x, r.devices = x, devices
	return r.before(err)
}

// before is err, of recording a request, as its caller has to know it.
func (r *recording) before(err error) error {
	switch {
	case audit.Closed(err):
		r.devices, r.x = nil, nil
		return storage.ErrConflict // with the disabling of a device
	case err != nil:
		r.devices, r.x = nil, nil
		return r.unrecorded(err, unrecordedText)
	}
	return nil
}

// harmless says whether v will change nothing, wherever it ends.
func (v *visit) harmless() bool {
	return v.handler != nil && v.engReq.Operation.Reads() && !v.route.External && (v.Token == nil || v.Token.Uses == 0)
}

// flush records the request, if that has waited, before tx is committed.
func (r *recording) flush(ctx context.Context, tx *storage.Tx) error {
	if r.devices == nil || r.x == nil || !tx.Dirty() {
		return nil
	}
	return r.before(r.devices.Flush(ctx, r.x))
}

// notAnswered says whether a client never hears of err: another attempt or
// another node answers.
func (a *auditor) notAnswered(err error) bool {
	if _, ok := errors.AsType[*engine.Error](err); a.standby && err != nil && !ok {
		return true
	}
	return errors.Is(err, storage.ErrNotLeader) || errors.Is(err, storage.ErrConflict)
}

// unrecorded is what becomes of a request that cannot be recorded. A standby
// has only read: the active node may be able to serve and record it.
func (r *recording) unrecorded(err error, text string) error {
	if r.standby && !r.here {
		r.logger.Warn("forwarding a read to the active node, because this node could not write it to the audit log", "error", err)
		return storage.ErrNotLeader
	}
	r.logger.Error("writing to the audit log failed, so a request was refused or its response was withheld", "error", err)
	return &engine.Error{Kind: engine.Internal, Text: text}
}

// response records the answer, and returns it if it may leave.
func (r *recording) response(ctx context.Context, resp *Response, failure error) (*Response, error) {
	wrote := r.v != nil && r.v.Tx.Dirty() && failure == nil // and may have enabled or disabled a device
	if r.devices == nil && !wrote {
		return resp, failure
	}
	// The client may be gone; what happened is recorded all the same.
	ctx = context.WithoutCancel(ctx)
	devices, answer := r.devices, (*audit.Response)(nil)
	for fresh := wrote; ; fresh = true {
		if fresh && r.recorder != nil {
			if now, err := r.recorder.Devices(ctx, storage.Begin(r.store)); err == nil {
				devices = now
			} // else the server was sealed by this very request
		}
		if devices == nil {
			return resp, failure
		}
		if r.x == nil {
			r.x = r.v.exchange()
		}
		if answer == nil {
			var err error
			if answer, err = r.answer(resp, failure); err != nil {
				return nil, err
			}
		}
		switch err := r.meter.logs(true, func() error { return devices.Response(ctx, r.x, answer, responseError(resp, failure)) }); {
		case err == nil || r.notAnswered(failure):
			return resp, failure
		case audit.Closed(err) && !fresh:
		case r.x.Deferred():
			return nil, r.unrecorded(err, unrecordedText)
		default:
			return nil, r.unrecorded(err, withheldText)
		}
	}
}

// Record has act serve a request that is not the gateway's: key shares or a
// proof in its body stand for a token, or come on top of it where req is Guarded
// (its path is then one of a route of sys). act runs only if that is recorded, and
// what it answers, as JSON, may leave only if Record returns no error.
func (g *Gateway) Record(ctx context.Context, req *Request, act func() (json.RawMessage, error)) error {
	rec := &recording{auditor: g.auditor, here: true}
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
