package gateway

import (
	"cmp"
	"context"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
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
	left := latestExpiry.Sub(now)
	requested := cmp.Or(increment, time.Duration(rec.TTL)*time.Second)
	ttl := min(requested, left)

	m := in.Routing.ByUUID(rec.Mount)
	if m == nil {
		return nil, engine.Invalidf("lease not found")
	}
	if e, ok := m.Engine.(engine.LeaseRenewer); ok {
		storage.MarkExternal(ctx)
		req := leaseRequest(tx, in.Here.ID, m, rec, increment, memo)
		got, err := e.RenewLease(ctx, req, engine.Lease{TTL: ttl, MaxTTL: left, Renewable: true, Revoke: rec.Revoke})
		if err != nil {
			return nil, err
		}

		rec.Renewable = got.Renewable
		if m.Entry.Plugin != nil {
			rec.Revoke = got.Revoke
		}
		if got.MaxTTL > 0 {
			left = min(left, got.MaxTTL)
		}
		ttl = min(got.TTL, left)
	}

	var warnings []string
	if requested > left {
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
