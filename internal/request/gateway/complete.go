package gateway

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/storage"
)

// completion is what was stored of a response before its lease's Act completed it (engine.Lease.Completes).
type completion struct {
	asked   *engine.Lease // the engine's, whose TTL Act may lower
	granted *engine.Lease // the response's

	wrapped   *Response // the response behind the wrapping token; nil if it is not wrapped
	tokens    *token.Store
	wrapperID string
}

// complete updates the stored lease and the wrapped response after Act. It writes nothing if the TTL is the same and the response is not wrapped.
func (l *lender) complete(ctx context.Context, resp *Response) error {
	c := resp.completion
	shortened := c.asked.TTL > 0 && c.asked.TTL < c.granted.TTL
	if !shortened && c.wrapped == nil {
		return nil
	}
	if shortened {
		inner := resp
		if c.wrapped != nil {
			inner = c.wrapped
		}
		inner.Warnings = append(inner.Warnings, fmt.Sprintf("the TTL is %s instead of %s, because the system that issued the secret has shortened it", c.asked.TTL, c.granted.TTL))
		c.granted.TTL = c.asked.TTL
	}
	if err := retry(ctx, func() error { return c.store(ctx, storage.Begin(l.revoker.store), resp.LeaseID) }); err != nil {
		// The cause is not wrapped: after storage.ErrNotLeader the request would run again, although it has had an effect.
		return engine.Errorf(engine.Unavailable, "the secret was created, but its response could not be stored (%v): request a new one", err)
	}
	return nil
}

func (c *completion) store(ctx context.Context, tx *storage.Tx, leaseID string) error {
	book := lease.Open(lease.Namespace(leaseID))
	rec, _, err := book.Get(ctx, tx, leaseID)
	if err == nil && rec != nil {
		err = book.Shorten(tx, rec, seconds(c.granted.TTL))
	}
	if err != nil {
		return err
	}
	if c.wrapped != nil {
		payload, err := pack(c.wrapped)
		if err != nil {
			return err
		}
		if err := c.tokens.ReplaceWrapped(ctx, tx, c.wrapperID, payload); err != nil {
			return err
		}
	}
	return tx.Commit(ctx)
}
