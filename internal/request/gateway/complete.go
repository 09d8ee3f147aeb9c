package gateway

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// completion holds what was stored for a response before its lease's Act ran (see engine.Lease.Completes).
type completion struct {
	asked   *engine.Lease // from the engine; Act may lower its TTL or replace its Revoke
	granted *engine.Lease // in the response
	stored  []byte        // the lease's Revoke before Act

	wrapped   *Response // the response behind the wrapping token; nil if it is not wrapped
	tokens    *token.Store
	wrapperID string
}

// complete updates the stored lease and the wrapped response after Act. It writes nothing if neither needs an update.
func (l *leaseIssuer) complete(ctx context.Context, resp *Response) error {
	c := resp.completion
	shortened := c.asked.TTL > 0 && c.asked.TTL < c.granted.TTL
	if !shortened && !c.revokeDataChanged() && c.wrapped == nil {
		return nil
	}

	if shortened {
		inner := resp
		if c.wrapped != nil {
			inner = c.wrapped
		}
		inner.Warnings = append(inner.Warnings, fmt.Sprintf(
			"the TTL is %s instead of %s, because the system that issued the secret set a shorter lifetime",
			c.asked.TTL, c.granted.TTL))
		c.granted.TTL = c.asked.TTL
	}

	ctx = context.WithoutCancel(ctx) // the secret exists, whether or not the client still waits
	storeCtx, cancel := context.WithTimeout(ctx, revokeTimeout)
	defer cancel()
	err := retry(storeCtx, func() error {
		return c.store(storeCtx, storage.Begin(l.revoker.store), resp.LeaseID)
	})
	if err != nil {
		if c.revokeDataChanged() && c.asked.Undo != nil {
			undoCtx, cancel := context.WithTimeout(ctx, revokeTimeout)
			defer cancel()
			c.asked.Undo(undoCtx)
		}

		// The cause is not wrapped: after storage.ErrNotLeader the request would run again, although it has had an effect.
		return engine.Errorf(engine.Unavailable,
			"the secret was created, but the response could not be stored (%v): request a new secret", err)
	}
	return nil
}

// revokeDataChanged reports whether Act changed the revocation data. Until complete stores it, only the engine can revoke the secret.
func (c *completion) revokeDataChanged() bool {
	return subtle.ConstantTimeCompare(c.stored, c.asked.Revoke) == 0
}

func (c *completion) store(ctx context.Context, tx *storage.Tx, leaseID string) error {
	book := lease.Open(lease.Namespace(leaseID))
	rec, _, err := book.Get(ctx, tx, leaseID)
	if err != nil {
		return err
	}
	if rec == nil && c.revokeDataChanged() {
		return errors.New("the secret's lease was revoked during the request")
	}

	if rec != nil {
		if err := book.Complete(tx, rec, ceilSeconds(c.granted.TTL), c.asked.Revoke); err != nil {
			return err
		}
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
