package gateway

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// Renew extends rec, a lease of the namespace in, by increment (0: its first TTL), as far
// as its limits and its engine allow. It writes to tx and returns warnings for the caller.
func (r *LeaseRevoker) Renew(ctx context.Context, tx *storage.Tx, in *call.Place, rec *lease.Lease, increment time.Duration) ([]string, error) {
	now := time.Now()
	if !rec.Renewable {
		return nil, engine.Invalidf("lease is not renewable")
	}
	left := time.Unix(rec.Issued+rec.Max, -rec.IssuedEarly).Sub(now)
	ttl, warning := capped(increment, time.Duration(rec.TTL)*time.Second, left)
	m := in.Routing.ByUUID(rec.Mount)
	if m == nil {
		return nil, engine.Invalidf("lease not found")
	}
	if e, ok := m.Engine.(engine.LeaseRenewer); ok {
		got, err := e.RenewLease(ctx, EngineRequest(tx, in.Here.ID, m), engine.Lease{TTL: ttl, MaxTTL: left, Renewable: true, Revoke: rec.Revoke})
		if err != nil {
			return nil, err
		}
		rec.Renewable = got.Renewable
		if got.MaxTTL > 0 {
			left = min(left, got.MaxTTL)
		}
		ttl = min(got.TTL, left)
	}
	var warnings []string
	if warning != "" {
		warnings = append(warnings, warning)
	}
	return warnings, lease.Open(in.Here.ID).Extend(tx, rec, now, ttl)
}
