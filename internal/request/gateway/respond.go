package gateway

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/engine"
)

// respond finishes a request whose last attempt returned resp and err, and audits the response.
func (g *Gateway) respond(ctx context.Context, x *exchange, resp *Response, err error) (*Response, error) {
	if err == nil {
		err = g.finish(ctx, x, resp)
	} else if x.req.memo.Acted() {
		err = nonRetryable(err)
	}
	if g.trial {
		err = x.explainTrial(resp, err)
	}
	if err != nil {
		resp = nil
	}
	defer g.meter.served(x.start, x.audit.last, resp)

	out, err := x.auditResponse(ctx, resp, err)
	if err != nil {
		g.issuer.queueRevocation(ctx, resp)
		return out, err
	}

	if v := x.audit.last; v != nil && v.engReq != nil && countsAsUse(v.engReq) {
		g.reads.Record(v.engReq, x.start)
	}
	return out, nil
}

// countsAsUse reports whether req read a KV secret in order to use it. "kv leaks" reads all secrets, which would hide the unused ones.
// The header is not named X-Strongroom-*, because a standby does not forward those.
func countsAsUse(req *engine.Request) bool {
	return req.SecretRead.Name != "" && req.Header.Get("X-Vault-No-Read-Tracking") != "true"
}

// finish does what must follow the commit: it creates a leased secret, runs the handler's hook, and waits for revocations.
func (g *Gateway) finish(ctx context.Context, x *exchange, resp *Response) error {
	if err := g.issuer.createSecret(ctx, resp); err != nil {
		return err
	}
	if err := runAfterCommit(ctx, x.audit.last, resp); err != nil {
		return err
	}

	if resp.settled == nil {
		return nil
	}
	if isSettled := g.issuer.revoker.wakeAndPoll(ctx, resp.settled); isSettled {
		resp.Data = nil
		resp.Empty = len(resp.Warnings) == 0
	}
	return nil
}

// runAfterCommit runs the handler's hook, if it has one, and adds its warnings to resp.
func runAfterCommit(ctx context.Context, v *visit, resp *Response) error {
	if resp.afterCommit == nil {
		return nil
	}

	hasLimitedUses := v.Token != nil && v.Token.Uses != 0
	warnings, err := resp.afterCommit(ctx)
	if partial, ok := errors.AsType[*PartialError](err); ok && hasLimitedUses {
		partial.Failover = nil // a repetition would spend another use of the token
	}

	resp.Warnings = append(resp.Warnings, warnings...)
	resp.Empty = resp.Empty && len(warnings) == 0
	return err
}

// auditResponse audits the outcome, and returns what the client may see of it.
func (x *exchange) auditResponse(ctx context.Context, resp *Response, failure error) (*Response, error) {
	partial, _ := errors.AsType[*PartialError](failure)
	out, err := x.audit.response(ctx, resp, withProgress(failure, x.effects))
	if partial != nil && !errors.Is(err, partial) { // auditing withheld the error, but the next active node may still finish the request
		err = &PartialError{Err: err, Committed: true, Failover: partial.Failover}
	}
	return out, err
}
