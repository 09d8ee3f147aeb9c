package gateway

import "context"

// Authorize does for a stream what Serve does before it runs a handler: httpapi gives
// such a request's body to the node itself. Authorize admits req, asks the caller's
// rules for its path, and spends a use of the token. The path is one of a route of
// sys; req.Body is empty. An error is the answer to the client; after
// storage.ErrNotLeader nothing has happened.
func (g *Gateway) Authorize(ctx context.Context, req *Request) error {
	rec := &recording{auditor: g.auditor}
	err := retry(ctx, func() error { return g.begin(ctx, req, rec) })
	// The stream that follows is not recorded: that it begins is, before it does.
	_, err = rec.response(ctx, &Response{Empty: true}, err)
	return err
}

// begin admits req, records it, and spends a use of its token.
func (g *Gateway) begin(ctx context.Context, req *Request, rec *recording) error {
	v, err := g.admission.admit(ctx, req)
	if err := rec.request(ctx, v, err); err != nil {
		return err
	}
	if err != nil {
		return err
	}
	if err := v.spend(ctx, v.Tx, v.Token); err != nil {
		return err
	}
	return v.Tx.Commit(ctx)
}

// Continues says whether the caller of a stream that Authorize let begin may still have it: nil, or why not. It counts
// and records nothing.
func (g *Gateway) Continues(ctx context.Context, req *Request) error {
	uncounted := admission{places: g.places}
	_, err := uncounted.again(ctx, req)
	return err
}
