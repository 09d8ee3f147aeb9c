package pluginmount

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
)

// secret is what a lease stores to renew and revoke a plugin's secret (docs/format/plugins.md).
type secret struct {
	Path     string          `json:"path"`
	Internal json.RawMessage `json:"internal"`
	Data     json.RawMessage `json:"data,omitempty"` // of the response; the plugin gets it back
	TTL      time.Duration   `json:"ttl,omitempty"`
	MaxTTL   time.Duration   `json:"max_ttl,omitempty"`
}

// leaseLimits returns a lease's limits, treating missing or negative ones as 0.
func leaseLimits(l *pluginwire.Lease) (ttl, maxTTL time.Duration, renewable bool) {
	if l == nil {
		return 0, 0, false
	}
	return time.Duration(max(l.TTL, 0)), time.Duration(max(l.MaxTTL, 0)), l.Renewable
}

func newLease(path string, resp *pluginwire.Response) (l *engine.Lease, err error) {
	l = &engine.Lease{}
	l.TTL, l.MaxTTL, l.Renewable = leaseLimits(resp.Secret.Lease)

	s := secret{Path: path, Internal: jsonObjectOrNil(resp.Secret.Internal), Data: jsonObjectOrNil(resp.Data), TTL: l.TTL, MaxTTL: l.MaxTTL}
	if s.Internal == nil { // the SDK cannot revoke such a secret; its TTL is only a refresh hint, as in a KV store
		l.Renewable = false
		return l, nil
	}

	l.Revoke, err = json.Marshal(s)
	return l, err
}

// secretRequest returns the request that renews or revokes a lease.
func secretRequest(req *engine.Request, operation string, stored []byte) (secret, *pluginwire.Request, error) {
	var s secret
	if err := json.Unmarshal(stored, &s); err != nil {
		return s, nil, fmt.Errorf("decode the lease of a plugin: %w", err)
	}

	o := origin(req)
	out := newRequest(req.Mount, operation, s.Path)
	out.Data = orEmpty(s.Data)
	out.Secret = &pluginwire.Secret{Lease: leaseTimes(o, s.TTL, s.MaxTTL), Internal: orEmpty(s.Internal), LeaseID: validUTF8(o.LeaseID)}
	return s, out, nil
}

// sendOnce is send for a handler that may be retried after a conflict. Retries get the first attempt's result.
func (b *backend) sendOnce(ctx context.Context, req *engine.Request, out *pluginwire.Request) (*pluginwire.Response, error) {
	return engine.Act(req, "plugin "+out.Operation+" "+origin(req).LeaseID, func() (*pluginwire.Response, error) {
		return b.send(ctx, out)
	})
}

// Revoke implements engine.Revoker.
func (b *backend) Revoke(ctx context.Context, req *engine.Request, stored []byte) error {
	_, out, err := secretRequest(req, "revoke", stored)
	if err != nil {
		return err
	}

	_, err = b.sendOnce(ctx, req, out)
	return err
}

// RenewLease calculates the TTL as the SDK does, because the plugin has extended the secret by that amount.
func (b *backend) RenewLease(ctx context.Context, req *engine.Request, l engine.Lease) (engine.Lease, error) {
	s, out, err := secretRequest(req, "renew", l.Revoke)
	if err != nil {
		return l, err
	}

	resp, err := b.sendOnce(ctx, req, out)
	if err != nil {
		return l, err
	}
	if resp == nil || resp.Secret == nil {
		return l, engine.Invalidf("the %s did not renew the lease: request a new secret", b.id)
	}

	o := origin(req)
	s.TTL, s.MaxTTL, l.Renewable = leaseLimits(resp.Secret.Lease)
	l.TTL = cmp.Or(o.Increment, s.TTL, req.Mount.DefaultTTL)
	lifetime := min(cmp.Or(s.MaxTTL, req.Mount.MaxTTL), req.Mount.MaxTTL)
	l.MaxTTL = time.Until(o.Issued.Add(lifetime))
	if l.MaxTTL <= 0 {
		return l, engine.Invalidf("the lease has reached its maximum TTL: request a new secret")
	}

	if internal := jsonObjectOrNil(resp.Secret.Internal); internal != nil {
		s.Internal = internal
	}
	l.Revoke, err = json.Marshal(s)
	return l, err
}
