package gateway

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/storage"
)

// leaseCounter enforces lease-count quotas on tokens and leases.
type leaseCounter struct {
	store  storage.Store
	quotas *quota.Store
	meter  *meter
}

// rule returns the quota that applies to a request, or nil.
func (c *leaseCounter) rule(ctx context.Context, tx *storage.Tx, ns, mount, path, role string) (*quota.Rule, error) {
	rules, err := c.quotas.Rules(ctx, tx)
	if err != nil {
		return nil, err
	}
	if !rules.Has(quota.LeaseCount) {
		return nil, nil
	}
	return rules.Match(quota.LeaseCount, ns, mount, path, func() string { return role }), nil
}

// Hold implements token.Counter.
func (c *leaseCounter) Hold(ctx context.Context, tx *storage.Tx, ns, mount, path, role string) (string, error) {
	rule, err := c.rule(ctx, tx, ns, mount, path, role)
	if err != nil {
		return "", err
	}
	if rule == nil {
		return "", nil
	}

	mark, err := c.quotas.Hold(ctx, tx, rule)
	if errors.Is(err, quota.ErrLeases) {
		return "", c.quotaError(rule, path)
	}
	return mark, err
}

// Room implements token.Counter. The request adds no lease, so Room counts in a separate transaction to avoid conflicts.
func (c *leaseCounter) Room(ctx context.Context, tx *storage.Tx, ns, mount, path, role string) error {
	rule, err := c.rule(ctx, tx, ns, mount, path, role)
	if err != nil {
		return err
	}
	if rule == nil {
		return nil
	}

	n, err := c.quotas.Count(ctx, storage.Begin(c.store), rule)
	if err != nil {
		return err
	}
	if n >= rule.MaxLeases {
		return c.quotaError(rule, path)
	}
	return nil
}

func (c *leaseCounter) quotaError(rule *quota.Rule, path string) error {
	c.meter.count("quota.lease_count.violation", metrics.Label{Name: "name", Value: rule.Name})
	return engine.Errorf(engine.TooMany, "request path %q: lease count quota exceeded", path)
}

// Free implements token.Counter.
func (c *leaseCounter) Free(tx *storage.Tx, mark, id string) { c.quotas.Free(tx, mark, id) }

// freeQuota releases rec from its quota, if it has one.
func freeQuota(quotas *quota.Store, tx *storage.Tx, rec *lease.Lease) {
	if quotas != nil && rec.Quota != "" {
		quotas.Free(tx, rec.Quota, rec.ID)
	}
}
