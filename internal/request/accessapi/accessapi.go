// Package accessapi serves sys/access/: who has access to a path, why a request is denied, what a policy change would do, and
// what needs attention. It has no access logic of its own: like the gateway, it gets every verdict from call.Target (ADR 39).
package accessapi

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

const (
	defaultLimit = 1000
	maxLimit     = 50_000
	// maxScans limits concurrent reports that read all policies and roles, to bound memory.
	maxScans = 2
	// scanTimeout is below the 60 seconds after which clients give up.
	scanTimeout = 50 * time.Second
)

// Routes returns the routes, relative to sys/. decodePolicy converts the parameter "policy" as a real write does.
//
// All but explain-self need sudo, so that an existing rule for sys/* does not start to reveal roles, entities and accessors.
func Routes(decodePolicy func(string) string) []engine.Route {
	scans := make(scanSlots, maxScans)
	limit := engine.Field{Name: "limit", Type: engine.Int, Default: int64(defaultLimit), Help: "Maximum number of results."}

	return []engine.Route{
		{
			Path: "access/who", Help: "List the policies, roles, groups, entities and tokens that have access to a path.",
			Sudo: true, AnyNode: true,
			Fields: append(queryFields(), limit), Answers: engine.Answers{engine.Read: accessreport.Who{}}, Read: scans.guard(handleWho),
		},
		{
			Path: "access/explain-self", Help: "Explain why a request is allowed or denied for the calling token.",
			Self: true, AnyNode: true,
			Fields: queryFields(), Answers: engine.Answers{engine.Read: accessreport.Explanation{}}, Read: call.Handle(explainSelf),
		},
		{
			Path: "access/explain", Help: "Explain why a request is allowed or denied for a token or a role.", Sudo: true,
			Fields: append(queryFields(),
				engine.Field{Name: "token", Help: "The token to check."},
				engine.Field{Name: "accessor", Help: "Accessor of the token to check."},
				engine.Field{Name: "role", Help: "The role or user to check: its name, or a path such as auth/kubernetes/role/app."}),
			Answers: engine.Answers{engine.Update: accessreport.Explanation{}}, Write: scans.guard(explainOther),
		},
		{
			Path: "access/dry-run/{name...}", Help: "Show who would gain or lose access if a policy were written. Nothing is stored.",
			Sudo: true,
			Fields: append([]engine.Field{
				{Name: "name", Type: engine.Name, Help: "Name of the policy."},
				{Name: "policy", Help: "The new rules, in HCL or JSON."},
				{
					Name: "secrets", Type: engine.Int, Default: int64(defaultSecrets),
					Help: "Maximum number of secrets to list for each change. " +
						"A change is one permission, such as read or list, that a role, group, entity or token would gain or lose.",
				},
				limit,
			}, acl.OptionFields()...),
			Answers: engine.Answers{engine.Update: accessreport.DryRun{}},
			Write: scans.guard(func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
				return dryRun(ctx, c, req, decodePolicy(req.Data.String("policy")))
			}),
		},
		{
			Path: "access/review", Help: "List policies, roles and tokens that need attention.", Sudo: true, AnyNode: true,
			Fields: []engine.Field{limit}, Answers: engine.Answers{engine.Read: accessreport.Review{}}, Read: scans.guard(review),
		},
	}
}

type scanSlots chan struct{}

// guard returns a handler that waits for a free slot, and then runs h for at most scanTimeout.
func (s scanSlots) guard(h call.Handler) engine.Handler {
	return func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
		select {
		case s <- struct{}{}:
			defer func() { <-s }()
		case <-ctx.Done():
			return nil, ctx.Err()
		}

		ctx, cancel := context.WithTimeout(ctx, scanTimeout)
		defer cancel()

		resp, err := h(ctx, call.Of(req), req)
		if errors.Is(err, context.DeadlineExceeded) { // not a 5xx, which clients would retry
			err = engine.Invalidf("the report timed out: try again when the server is less busy, or remove unused policies and tokens")
		}
		return resp, err
	}
}

func readLimit(req *engine.Request, name string) (int, error) {
	limit := req.Data.Int(name)
	if limit < 1 || limit > maxLimit {
		return 0, engine.Invalidf("%s must be between 1 and %d", name, maxLimit)
	}
	return int(limit), nil
}
