package gateway

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/storage"
)

// rateLimits enforces rate-limit quotas. A nil *rateLimits allows everything.
type rateLimits struct {
	store  storage.Store
	quotas *quota.Store
	places *places
	meter  *meter
}

// check counts the request against its rate limit, before any work is done for the caller.
// Without quotas, it costs one version check.
func (l *rateLimits) check(ctx context.Context, v *visit, params map[string]string) error {
	if l == nil {
		return nil
	}

	rules, err := l.quotas.Rules(ctx, l.store)
	if err != nil {
		return err
	}
	if !rules.Has(quota.RateLimit) || rules.Config.Exempt(v.Here.Path+v.path) {
		return nil
	}

	mount := ""
	if v.Mount != nil {
		mount = v.Mount.Entry.Path
	}
	var role func() string
	if v.mayNameRole() {
		role = func() string { return v.role(ctx, params) }
	}
	rule := rules.Match(quota.RateLimit, v.Here.Path, mount, v.path, role)
	if rule == nil {
		return nil
	}

	client, rate := l.client(ctx, v, rule)
	verdict := l.quotas.Take(rule, client, rate, time.Now())
	if rules.Config.ResponseHeaders || !verdict.Allowed {
		v.req.Rate, v.req.ShowRate = &verdict, rules.Config.ResponseHeaders
	}
	if verdict.Allowed {
		return nil
	}

	v.unrecorded = !rules.Config.AuditLogging
	l.meter.count("quota.rate_limit.violation", metrics.Label{Name: "name", Value: rule.Name})
	return engine.Errorf(engine.TooMany, "request path %q: rate limit quota exceeded", v.path)
}

// countNamespaceError returns the error for a missing or unavailable namespace. The request still counts, to rate-limit guessing of names.
func (l *rateLimits) countNamespaceError(ctx context.Context, v *visit, cause error) error {
	if _, isClientError := errors.AsType[*engine.Error](cause); !isClientError || v == nil {
		return cause
	}

	if err := l.check(ctx, v, nil); err != nil {
		return err
	}
	return cause
}

// client returns the key under which the request is counted, and its rate. All requests with the key "" share one limit.
func (l *rateLimits) client(ctx context.Context, v *visit, rule *quota.Rule) (string, float64) {
	ip := v.req.Remote.Addr().Unmap().String()
	if rule.GroupBy == quota.ByEntityThenIP || rule.GroupBy == quota.ByEntityThenNone {
		if id := l.entity(ctx, v); id != "" {
			return "entity " + id, rule.Rate
		}
	}

	secondaryRate := rule.Rate
	if rule.SecondaryRate > 0 {
		secondaryRate = rule.SecondaryRate
	}

	switch rule.GroupBy {
	case quota.ByNone:
		return "", rule.Rate
	case quota.ByEntityThenNone:
		return "", secondaryRate
	case quota.ByEntityThenIP:
		return ip, secondaryRate
	}
	return ip, rule.Rate
}

// entity returns the caller's entity ID, or "". Authorization happens later.
func (l *rateLimits) entity(ctx context.Context, v *visit) string {
	if v.req.Token == "" || v.Routing == nil {
		return ""
	}

	scratch := *v
	scratch.Tx = storage.Begin(l.store) // these reads must not make the request conflict
	if err := l.places.authenticateCaller(ctx, &scratch); err != nil {
		return ""
	}
	if scratch.Token.EntityID == "" {
		return ""
	}

	caller, err := scratch.Home.Identities.Caller(ctx, scratch.Tx, scratch.Token.EntityID) // follows entity merges
	if err != nil {
		return scratch.Token.EntityID
	}
	return caller.Entity.ID
}

// mayNameRole reports whether v may be a login, to which a quota for one role can apply.
func (v *visit) mayNameRole() bool {
	if v.route == nil {
		return false
	}
	return v.route.Login != nil || v.route.Public
}

// role returns the role that a login names, or "" if it is missing or malformed.
func (v *visit) role(ctx context.Context, params map[string]string) string {
	d, _, err := engine.Decode(v.route.Fields, v.req.Body, nil, params)
	if err != nil {
		return ""
	}

	if v.route.Role == nil {
		return d.String("role")
	}
	return v.route.Role(ctx, &engine.Request{
		Operation: v.req.Operation,
		Mount:     v.Mount.Mount,
		Storage:   v.storageView(),
		Data:      d,
		Body:      v.req.Body,
	})
}
