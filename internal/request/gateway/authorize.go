package gateway

import "context"

// Authorize admits and audits a streaming request, which httpapi serves itself, and spends one use of the token.
// req.Path must be a sys route, and req.Body empty. Errors are meant for the client.
// After storage.ErrNotLeader, the request has had no effect.
func (g *Gateway) Authorize(ctx context.Context, req *Request) error {
	rec := &requestAudit{auditor: g.auditor}
	err := retry(ctx, func() error { return g.begin(ctx, req, rec) })
	// Only the start of the stream is audited, before any data flows.
	_, err = rec.response(ctx, &Response{Empty: true}, err)
	return err
}

func (g *Gateway) begin(ctx context.Context, req *Request, rec *requestAudit) error {
	v, err := g.admission.admit(ctx, req)
	if err := rec.request(ctx, v, err); err != nil {
		return err
	}
	if err != nil {
		return err
	}
	if err := v.consumeTokenUse(ctx, v.Tx, v.Token); err != nil {
		return err
	}
	return v.Tx.Commit(ctx)
}

// Continues returns an error if the caller of an authorized stream has lost access. It counts and audits nothing.
func (g *Gateway) Continues(ctx context.Context, req *Request) error {
	uncounted := admission{places: g.places}
	_, err := uncounted.again(ctx, req)
	return err
}
