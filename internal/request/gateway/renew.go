package gateway

import (
	"cmp"
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// Renew extends rec by increment (0: its original TTL), as far as its limits and its engine allow.
// It writes to tx, and returns warnings for the client.
func (r *LeaseRevoker) Renew(
	ctx context.Context, tx *storage.Tx, in *call.Place, rec *lease.Lease, increment time.Duration, memo *engine.Memo,
) ([]string, error) {
	now := time.Now()
	if !rec.Renewable {
		return nil, engine.Invalidf("lease is not renewable")
	}

	latestExpiry := time.Unix(rec.Issued+rec.Max, -rec.IssuedEarly) // Issued is rounded up by IssuedEarly nanoseconds
	maxRemaining := latestExpiry.Sub(now)
	requested := cmp.Or(increment, time.Duration(rec.TTL)*time.Second)
	ttl := min(requested, maxRemaining)

	m := in.Routing.ByUUID(rec.Mount)
	if m == nil {
		return nil, engine.Invalidf("lease not found")
	}
	if e, ok := m.Engine.(engine.LeaseRenewer); ok {
		storage.MarkExternal(ctx)
		req := leaseRequest(tx, in.Here.ID, m, rec, increment, memo)
		renewed, err := e.RenewLease(ctx, req, engine.Lease{TTL: ttl, MaxTTL: maxRemaining, Renewable: true, Revoke: rec.Revoke})
		if err != nil {
			return nil, err
		}

		rec.Renewable = renewed.Renewable
		if m.Entry.Plugin != nil {
			rec.Revoke = renewed.Revoke
		}
		if renewed.MaxTTL > 0 {
			maxRemaining = min(maxRemaining, renewed.MaxTTL)
		}
		ttl = min(renewed.TTL, maxRemaining)
	}

	var warnings []string
	if requested > maxRemaining {
		warnings = []string{lease.CappedWarning(requested, ttl)}
	}
	return warnings, lease.Open(in.Here.ID).Extend(tx, rec, now, ttl)
}

// leaseRequest builds the request to renew or revoke rec. memo survives retries, so that a plugin is called only once.
func leaseRequest(
	tx *storage.Tx, ns string, m *mount.Mounted, rec *lease.Lease, increment time.Duration, memo *engine.Memo,
) *engine.Request {
	req := EngineRequest(tx, ns, m)
	req.Memo = memo
	if m.Entry.Plugin != nil {
		req.Server = engine.Origin{LeaseID: rec.ID, Issued: rec.IssuedAt(), Increment: increment}
	}
	return req
}
