package accessapi

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"strings"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

type whoReport struct {
	accessreport.Who
	limit  int
	tokens tokenGroups
}

func handleWho(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	limit, err := readLimit(req, "limit")
	if err != nil {
		return nil, err
	}
	q, err := parseQuery(ctx, c, req, true)
	if err != nil {
		return nil, err
	}

	report := whoReport{
		Request: q.report,
		Open:    q.needsNoPolicy(),
		Grants:  []accessreport.Grant{},
		limit:   limit,
		tokens:  tokenGroups{},

		Omissions: append(q.omissions(), omitsTokens, omitsIndirect),
	}
	if q.Deniable() {
		q.warnings = append(q.warnings, "This path is allowed without a policy, but a deny rule can block access. "+
			"To check one token or role, use sys/access/explain.")
	}
	if caveat := q.caveat(); caveat != "" {
		q.warnings = append(q.warnings, caveat)
	}

	for _, n := range c.Tree.Line(q.place.Here) { // a policy applies in its namespace and below
		place, err := authorizeNamespace(ctx, c, req, n)
		if err != nil {
			return nil, err
		}
		if place == nil {
			text := fmt.Sprintf("Access granted in the namespace %s is not included, "+
				"because your token is not allowed to run this report there.", cmp.Or(n.Path, "root"))
			q.warnings = append(q.warnings, text)
			report.Omissions = append(report.Omissions, text)
			continue
		}

		k := newChecker(newScope(c, place), q)
		if err := report.collect(ctx, k); err != nil {
			return nil, err
		}
		k.recordTemplateOmissions(k.matchingRules)
		q.warnings = append(q.warnings, k.warnings...)
		report.Omissions = append(report.Omissions, k.omissions...)
	}

	return &engine.Response{Data: report.Who, Warnings: appendTruncated(q.warnings, len(report.Grants), report.Total)}, nil
}

// caveat says why the grants for the path may mislead; "" if they do not.
func (q *query) caveat() string {
	switch {
	case q.mount == nil && !q.privileged:
		return "Your token is not allowed to see the mounts in the path's namespace. " +
			"The path was therefore checked as given, without adding data/ or metadata/ for KV version 2."
	case q.mount != nil && q.mount.Personal:
		return "Each token has its own cubbyhole, and cannot read another token's cubbyhole."
	}

	for route, other := range map[string]string{"sys/policy/": "sys/policies/acl/", "sys/policies/acl/": "sys/policy/"} {
		if name, ok := strings.CutPrefix(q.Path, route); ok {
			return "The path " + other + name + " gives the same access. Check that path too."
		}
	}
	return q.routeProblem()
}

func (r *whoReport) collect(ctx context.Context, k *checker) error {
	if err := k.loadPolicies(ctx, k.prefixApplies); err != nil {
		return err
	}

	grantedPath := "" // the last holder with access, so that its variants do not repeat it
	var previous accessreport.Grant
	return k.visitHolders(ctx, func(h *holder) error {
		k.recordLoginOmissions(h)
		if h.isVariant && h.Path == grantedPath {
			return nil
		}

		for _, g := range k.grants(ctx, h) {
			if h.isVariant && reflect.DeepEqual(g, previous) { // the same login, with other alias metadata
				continue
			}
			previous = g
			if !h.isVariant && g.If == nil {
				grantedPath = h.Path
			}
			r.add(h, g)
		}
		return ctx.Err()
	})
}

// add counts a grant of h, and lists it if the limit allows. Similar tokens share one row.
func (r *whoReport) add(h *holder, g accessreport.Grant) {
	row, seen := r.tokens.findOrAssignRow(h, r.Total)
	if seen {
		if row < r.limit {
			r.Grants[row].Tokens++
		}
		return
	}

	r.Total++
	if r.Total <= r.limit {
		r.Grants = append(r.Grants, g)
	}
}

// authorizeNamespace returns the namespace n if the caller may send req there too; otherwise nil.
func authorizeNamespace(ctx context.Context, c *call.Call, req *engine.Request, n *namespace.Namespace) (*call.Place, error) {
	if n == c.Here {
		return &c.Place, nil
	}

	// Start at the token's namespace, because n may be above that of the request.
	atHome := *c
	atHome.Place, atHome.Namespace = *c.Home, c.Home.Here.ID
	place, err := atHome.Reach(ctx, n.ID)
	if err != nil {
		return nil, err
	}
	if place == nil {
		return nil, nil
	}

	target, err := c.Places.Target(ctx, place, req.Operation, c.Mount.Entry.Path+req.Path)
	if err != nil {
		return nil, err
	}

	prefix := n.Path[len(c.Home.Here.Path):]
	if !target.Grants(c.ACL, prefix).Allowed || restrictions(c.ACL, prefix, target) != nil {
		return nil, nil
	}
	return place, nil
}

func appendTruncated(warnings []string, shown, total int) []string {
	if shown == total {
		return warnings
	}
	return append(warnings, fmt.Sprintf("The report reached its limit, and shows %d of %d results.", shown, total))
}
