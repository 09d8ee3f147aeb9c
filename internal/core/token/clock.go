package token

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/core/clock"
	"github.com/strongroom/strongroom/internal/storage"
)

// A clock that is set back must not revive expired tokens (ADR 48). The active node deletes service tokens when they expire.
// This file covers batch tokens, and the tokens that expired while no node was active.

// IsFromFuture reports whether the clock is behind the token's creation by more than its TTL. Nobody can then tell whether it has
// expired, so it must not authorize a request. Lookups still find it, because a revocation must outlast the wrong clock.
func (t *Token) IsFromFuture(now time.Time) bool {
	return t.Expires != 0 && t.CreatedAt().Sub(now) > max(t.GrantedTTL(), clock.Tolerance)
}

// clockEra numbers the periods between two setbacks of the clock, from 1.
func clockEra(r clock.Record) uint64 { return r.Setbacks + 1 }

// checkEra returns ErrInvalid for a batch token that had expired before the clock was set back.
func checkEra(ctx context.Context, tx *storage.Tx, t *Token) error {
	now := time.Now()
	record, err := clock.Load(ctx, tx, now)
	if err != nil {
		return err
	}

	reached := record.MaxReached
	switch {
	case t.era == clockEra(record):
		return nil
	case t.era == 0: // from Vault, or in the old format; it may have been issued long after the setback
		reached = now.Add(-min(record.Offset, 0))
	case t.era == clockEra(record)-1:
		reached = record.Reached
	}

	if t.expiredAt(reached) {
		return ErrInvalid
	}
	return nil
}
