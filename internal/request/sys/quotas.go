package sys

import (
	"cmp"
	"context"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"uuid"

	"github.com/strongroom/strongroom/internal/core/quota"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
)

// quotaRoutes serve sys/quotas
// (https://developer.hashicorp.com/vault/api-docs/system/rate-limit-quotas,
// …/lease-count-quotas, …/quotas-config).
type quotaRoutes struct{ quotas *quota.Store }

func (q quotaRoutes) routes() []engine.Route {
	name := engine.Field{Name: "name", Type: engine.Name, Help: "Name of the quota."}
	return []engine.Route{
		{Path: "quotas/config", Answers: engine.Answers{engine.Read: quotaConfig{}, engine.Update: engine.Nothing{}}, Help: "Configure the settings that apply to all rate limit quotas.", AnyNode: true, Fields: param.Fields[quotaConfigInput](),
			Read: call.Handle(q.readQuotaConfig), Write: call.Handle(q.writeQuotaConfig)},
		{Path: "quotas/rate-limit", Answers: engine.Answers{engine.List: engine.Keys{}}, Help: "List the rate limit quotas.", AnyNode: true, List: call.Handle(q.listQuotas(quota.RateLimit))},
		{Path: "quotas/rate-limit/{name}", Help: "Manage a rate limit quota, which limits how many requests clients can send.", AnyNode: true, Fields: append([]engine.Field{name}, param.Fields[rateLimitInput]()...),
			Answers: engine.Answers{engine.Read: rateLimit{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}}, Read: call.Handle(q.readQuota(quota.RateLimit)), Write: call.Handle(q.writeRateLimit), Delete: call.Handle(q.deleteQuota(quota.RateLimit))},
		{Path: "quotas/lease-count", Answers: engine.Answers{engine.List: engine.Keys{}}, Help: "List the lease count quotas.", AnyNode: true, List: call.Handle(q.listQuotas(quota.LeaseCount))},
		{Path: "quotas/lease-count/{name}", Help: "Manage a lease count quota, which limits how many leases can exist at a time.", AnyNode: true, Fields: append([]engine.Field{name}, param.Fields[leaseCountInput]()...),
			Answers: engine.Answers{engine.Read: leaseCount{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}}, Read: call.Handle(q.readQuota(quota.LeaseCount)), Write: call.Handle(q.writeLeaseCount), Delete: call.Handle(q.deleteQuota(quota.LeaseCount))},
	}
}

type quotaConfig struct {
	Exempt          []string `json:"rate_limit_exempt_paths"`
	AbsoluteExempt  []string `json:"absolute_rate_limit_exempt_paths"`
	AuditLogging    bool     `json:"enable_rate_limit_audit_logging"`
	ResponseHeaders bool     `json:"enable_rate_limit_response_headers"`
}

type quotaRule struct {
	Type        string `json:"type"`
	Name        string `json:"name"`
	Path        string `json:"path"`
	Role        string `json:"role"`
	Inheritable bool   `json:"inheritable"`
}

type rateLimit struct {
	quotaRule
	Rate          float64 `json:"rate"`
	Interval      int64   `json:"interval" help:"In seconds."`
	BlockInterval int64   `json:"block_interval" help:"In seconds."`
	GroupBy       string  `json:"group_by"`
	SecondaryRate float64 `json:"secondary_rate"`
}

type leaseCount struct {
	quotaRule
	MaxLeases int64 `json:"max_leases"`
	Counter   int64 `json:"counter" help:"Current number of leases."`
}

type quotaConfigInput struct {
	ExemptPaths     []string `param:"rate_limit_exempt_paths" help:"Paths that are exempt from rate limits. A final * is a wildcard."`
	AuditLogging    bool     `param:"enable_rate_limit_audit_logging" help:"Record rate-limited requests in the audit log."`
	ResponseHeaders bool     `param:"enable_rate_limit_response_headers" help:"Send X-Ratelimit-* headers, which tell clients how many requests they have left."`
}

// ruleInput has the parameters that all quotas share. A nil field was omitted.
type ruleInput struct {
	Path        *string `param:"path" help:"A namespace (team-a/), a mount (secret/), a path, or a prefix (secret/data/*). Empty means the root namespace. Moving a quota from there, or into a mount, resets inheritable."`
	Role        *string `param:"role" help:"Apply the quota only to logins that use this role. If you set role, path must be an auth method's mount."`
	Inheritable *bool   `param:"inheritable" help:"If the path is a namespace, also limit the namespaces below it."`
}

type rateLimitInput struct {
	ruleInput
	Rate          *string        `param:"rate" help:"Number of requests allowed in each interval."`
	Interval      *time.Duration `param:"interval" help:"Time window of the rate. The default is one second."`
	BlockInterval *time.Duration `param:"block_interval" help:"How long to block a client that exceeds the rate."`
	GroupBy       *string        `param:"group_by" enum:"ip,none,entity_then_ip,entity_then_none" help:"How to group requests for counting: ip, none, entity_then_ip or entity_then_none."`
	SecondaryRate *string        `param:"secondary_rate" help:"Rate for callers that have no entity. This rate applies only if group_by is entity_then_ip or entity_then_none."`
	Type          string         `param:"type" help:"Type of the quota: rate-limit."`
}

type leaseCountInput struct {
	ruleInput
	MaxLeases *int64 `param:"max_leases" help:"Maximum number of leases and tokens."`
	Type      string `param:"type" help:"Type of the quota: lease-count."`
}

func set[T any](value *T, given *T) {
	if given != nil {
		*value = *given
	}
}

func (q quotaRoutes) readQuotaConfig(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	rules, err := q.quotas.Rules(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	exempt := rules.Config.ExemptPaths
	if exempt == nil {
		exempt = []string{}
	}
	return &engine.Response{Data: map[string]any{"rate_limit_exempt_paths": exempt, "absolute_rate_limit_exempt_paths": exempt,
		"enable_rate_limit_audit_logging": rules.Config.AuditLogging, "enable_rate_limit_response_headers": rules.Config.ResponseHeaders}}, nil
}

func (q quotaRoutes) writeQuotaConfig(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	return nil, q.quotas.Change(ctx, c.Tx, func(r *quota.Rules) error {
		in := quotaConfigInput(r.Config)
		if err := param.Update(req.Data, &in); err != nil {
			return err
		}
		r.Config = quota.Config(in)
		return nil
	})
}

func (q quotaRoutes) listQuotas(kind string) call.Handler {
	return func(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
		rules, err := q.quotas.Rules(ctx, c.Tx)
		if err != nil {
			return nil, err
		}
		var names []string
		for _, r := range rules.All {
			if r.Type == kind {
				names = append(names, r.Name)
			}
		}
		if len(names) == 0 {
			return nil, engine.ErrNotFound
		}
		slices.Sort(names)
		return &engine.Response{Data: map[string]any{"keys": names}}, nil
	}
}

func (q quotaRoutes) readQuota(kind string) call.Handler {
	return func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
		tx := c.Tx
		rules, err := q.quotas.Rules(ctx, tx)
		if err != nil {
			return nil, err
		}
		r, ok := rules.Find(kind, req.Data.String("name"))
		if !ok {
			return nil, engine.ErrNotFound
		}
		data := map[string]any{"type": r.Type, "name": cmp.Or(r.Spelling, r.Name), "path": r.Path, "role": r.Role, "inheritable": r.Inheritable}
		if kind == quota.LeaseCount {
			count, err := q.quotas.Count(ctx, tx, r)
			if err != nil {
				return nil, err
			}
			data["max_leases"], data["counter"] = r.MaxLeases, count
		} else {
			data["rate"], data["interval"], data["block_interval"] = r.Rate, int64(r.Interval/time.Second), int64(r.BlockInterval/time.Second)
			data["group_by"], data["secondary_rate"] = r.GroupBy, r.SecondaryRate
		}
		return &engine.Response{Data: data}, nil
	}
}

func (q quotaRoutes) deleteQuota(kind string) call.Handler {
	return func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
		return nil, q.quotas.Change(ctx, c.Tx, func(r *quota.Rules) error {
			r.Remove(kind, req.Data.String("name"))
			return nil
		})
	}
}

// putQuota creates or updates a quota. change applies the parameters that are specific to its type.
func (q quotaRoutes) putQuota(ctx context.Context, c *call.Call, kind string, req *engine.Request, in *ruleInput, change func(*quota.Rule) error) error {
	return q.quotas.Change(ctx, c.Tx, func(rules *quota.Rules) error {
		r := quota.Rule{Type: kind, Name: req.Data.String("name"), Inheritable: true}
		if written := path.Base(req.Path); written != r.Name { // Terraform replaces a quota whose name reads back differently
			r.Spelling = written
		}
		if have, ok := rules.Find(kind, r.Name); ok {
			r = *have
		}
		r.ID = uuid.NewV4().String()
		wasGlobal := r.Path == "" // or new
		if in.Path != nil {
			r.Path = strings.TrimPrefix(*in.Path, "/")
		}
		set(&r.Role, in.Role)
		whole, err := checkQuotaPath(ctx, c, &r)
		if err != nil {
			return err
		}
		isNarrowed := wasGlobal && r.Path != ""
		if isNarrowed || !whole {
			r.Inheritable = false
		}
		set(&r.Inheritable, in.Inheritable)
		if r.Inheritable && !whole {
			return engine.Invalidf("only namespace quotas can be inheritable: set path to a namespace (\"\" is the root), or omit inheritable")
		}
		if err := change(&r); err != nil {
			return err
		}
		if other := rules.Put(r); other != "" {
			return engine.Invalidf("the quota %q already covers this path and role: change or delete that quota", other)
		}
		return nil
	})
}

// checkQuotaPath normalizes r.Path, so that mount and namespace paths end in a slash. whole reports whether it is a namespace.
func checkQuotaPath(ctx context.Context, c *call.Call, r *quota.Rule) (whole bool, err error) {
	if r.Path == "" {
		if r.Role != "" {
			return false, engine.Invalidf("a role quota needs an auth method: set path to the auth method's mount, such as auth/approle/")
		}
		return true, nil
	}
	literal, glob := strings.CutSuffix(r.Path, "*")
	if strings.ContainsAny(literal, "*+") || strings.Contains(literal, "//") {
		return false, engine.Invalidf("path: only one \"*\" is allowed, and it must be the last character; \"+\" and \"//\" are not allowed")
	}
	n, below := c.Tree.Resolve("", literal)
	if child := c.Tree.Child(n, below); child != nil && !strings.Contains(strings.TrimSuffix(below, "/"), "/") {
		if r.Path = child.Path; glob || r.Role != "" {
			return false, engine.Invalidf("path: a quota on a whole namespace cannot use \"*\" or a role: use the namespace (%q) by itself, or name a mount in that namespace", child.Path)
		}
		return true, nil
	}
	p, err := c.Reach(ctx, n.ID)
	if err != nil || p == nil {
		return false, cmp.Or(err, engine.Invalidf("the namespace %q is locked, or being deleted", n.Path))
	}
	m, rest, ok := p.Routing.Find(below)
	if !ok {
		return false, engine.Invalidf("invalid mount path %q: nothing is mounted there", r.Path)
	}
	if !glob && rest == "" {
		r.Path = n.Path + m.Entry.Path
	} else if !glob {
		r.Path = strings.TrimSuffix(r.Path, "/")
	}
	if r.Role != "" && (r.Path != n.Path+m.Entry.Path || !m.Entry.Auth()) {
		return false, engine.Invalidf("a role quota needs an auth method: set path to the auth method's mount, such as auth/approle/")
	}
	return false, nil
}

func (q quotaRoutes) writeRateLimit(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[rateLimitInput](req.Data)
	if err != nil {
		return nil, err
	}
	return nil, q.putQuota(ctx, c, quota.RateLimit, req, &in.ruleInput, in.applyTo)
}

// applyTo applies the parameters of a rate limit to r, and checks the result.
func (in *rateLimitInput) applyTo(r *quota.Rule) error {
	if err := setRate("rate", &r.Rate, in.Rate); err != nil {
		return err
	}
	if r.Rate <= 0 {
		return engine.Invalidf("rate must be greater than 0")
	}
	set(&r.Interval, in.Interval)
	set(&r.BlockInterval, in.BlockInterval)
	set(&r.GroupBy, in.GroupBy)
	r.Interval, r.GroupBy = cmp.Or(r.Interval, time.Second), cmp.Or(r.GroupBy, quota.ByIP)
	if !slices.Contains([]string{quota.ByIP, quota.ByNone, quota.ByEntityThenIP, quota.ByEntityThenNone}, r.GroupBy) {
		return engine.Invalidf("group_by must be ip, none, entity_then_ip or entity_then_none")
	}
	if err := setRate("secondary_rate", &r.SecondaryRate, in.SecondaryRate); err != nil {
		return err
	}
	if r.SecondaryRate > 0 && !strings.HasPrefix(r.GroupBy, "entity") {
		return engine.Invalidf("secondary_rate requires group_by to be entity_then_ip or entity_then_none")
	}
	return nil
}

func setRate(name string, rate *float64, given *string) error {
	if given == nil {
		return nil
	}
	v, err := strconv.ParseFloat(*given, 64)
	if err != nil || v < 0 || math.IsInf(v, 0) || math.IsNaN(v) || v > 1e9 {
		return engine.Invalidf("%s must be a number greater than 0 and at most one billion", name)
	}
	*rate = v
	return nil
}

func (q quotaRoutes) writeLeaseCount(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[leaseCountInput](req.Data)
	if err != nil {
		return nil, err
	}
	return nil, q.putQuota(ctx, c, quota.LeaseCount, req, &in.ruleInput, func(r *quota.Rule) error {
		set(&r.MaxLeases, in.MaxLeases)
		if r.MaxLeases <= 0 {
			return engine.Invalidf("max_leases must be greater than 0")
		}
		return nil
	})
}
