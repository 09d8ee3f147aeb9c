package sys

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// ignoringCase wraps a handler that ignores case and outer spaces in param, the last parameter of its path.
// It applies the capabilities, but not the constraints, of every spelling of that name.
// Unlike engine.Name, it needs no rule in lower case, so a policy may name a header as "X-Request-Id".
func ignoringCase(param string, handler call.Handler) engine.Handler {
	return call.Handle(func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
		name := req.Data.String(param)
		folder := c.Prefix + "sys/" + strings.TrimSuffix(req.Path, name)
		given := folder + name
		folded := foldCase(folder + strings.TrimSpace(name))

		rules, isRoot := c.ACL.Rules()
		if isRoot {
			return handler(ctx, c, req)
		}

		var foldedRules []policy.Rule
		for _, r := range rules {
			if r.Reaches(folder) {
				foldedRules = append(foldedRules, policy.Rule{Path: foldCase(r.Path), Capabilities: r.Capabilities})
			}
		}

		target, err := c.Places.Target(ctx, &c.Place, req.Operation, "sys/"+req.Path)
		if err != nil {
			return nil, err
		}

		d := policy.Compile(&policy.Policy{Rules: foldedRules}).Grants(req.Operation, folded)
		lacksSudo := target.NeedsSudo() && !d.Sudo
		if !d.Allowed || lacksSudo {
			return nil, engine.Errorf(engine.Denied, "permission denied: the name in %q ignores case and outer spaces, "+
				"and your policies do not allow another spelling of it", given)
		}
		return handler(ctx, c, req)
	})
}

// foldCase gives the same result for strings that strings.EqualFold matches, such as "ſ" and "s".
func foldCase(s string) string { return strings.ToLower(strings.ToUpper(s)) }

// authorizeAs checks a request against the rule for path, which is below sys/. It is for a handler that acts on another
// object than its path names. It refuses a rule with constraints, because the gateway has not checked them.
func authorizeAs(c *call.Call, op engine.Operation, path string) error {
	path = c.Prefix + "sys/" + path
	d := c.ACL.Grants(op, path)
	if !d.Allowed || d.MinWrappingTTL > 0 || c.ACL.Constrains(op, path) {
		return engine.Errorf(engine.Denied, "permission denied: the request acts on %q, so send it to that path", path)
	}
	return nil
}
