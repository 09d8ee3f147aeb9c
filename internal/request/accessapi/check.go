package accessapi

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// checker checks the holders of one namespace against one request.
type checker struct {
	*scope
	target    call.Target
	prefix    string // from the holders' namespace to that of the request
	solutions map[*policy.Policy][]policy.Bindings
}

func newChecker(s *scope, q *query) *checker {
	return &checker{
		scope:     s,
		target:    q.Target,
		prefix:    q.place.Here.Path[len(s.Here.Path):],
		solutions: map[*policy.Policy][]policy.Bindings{},
	}
}

// path is the request's path as the holders' policies name it.
func (k *checker) path() string { return k.prefix + k.target.Path }

// prefixApplies reports whether a rule with this prefix can affect the request.
func (k *checker) prefixApplies(prefix string) bool {
	return strings.HasPrefix(k.path(), prefix) || strings.HasPrefix(k.prefix+k.target.Canonical, prefix)
}

// matchingRules yields the rules that match the request, at least for some template values.
func (k *checker) matchingRules(yield func(*policy.Rule) bool) {
	for r := range k.rules() {
		matches := r.Matches(k.target.Operation, k.path()) || r.Matches(k.target.Operation, k.prefix+k.target.Canonical)
		if !matches {
			continue
		}
		if !yield(r) {
			return
		}
	}
}

// grants returns the access of h: one grant, or one for each identity that a templated rule would allow. It is incomplete if ctx is done.
func (k *checker) grants(ctx context.Context, h *holder) []accessreport.Grant {
	var conditional []accessreport.Grant
	for _, names := range h.policySets() {
		ps := k.policies.pick(names)
		if len(ps) == 0 {
			continue
		}

		if g, allowed := k.grant(h.compile(ps)); allowed {
			described, canLogIn := h.describe()
			if !canLogIn {
				return nil
			}
			g.Holder = described
			return []accessreport.Grant{g}
		}

		hasFixedIdentity := h.Kind == accessreport.Entity || h.Kind == accessreport.Token || h.isVariant
		if !hasFixedIdentity {
			conditional = k.appendConditional(ctx, conditional, h, ps)
		}
	}
	return conditional
}

func (k *checker) grant(set ruleSet) (g accessreport.Grant, allowed bool) {
	if !k.target.Grants(set.acl, k.prefix).Allowed {
		return g, false
	}

	// Only the root policy allows a request without a deciding rule.
	g.Rules = []accessreport.Rule{{Path: "*", Capabilities: []string{"root"}, Policy: "root"}}
	if rule := set.acl.DecidingRule(k.target.Operation, k.path()); rule != nil {
		g.Rules = set.sources(rule.Path)
	}
	g.Restrictions = restrictions(set.acl, k.prefix, k.target)
	return g, true
}

// restrictions lists the further conditions that acl puts on a request that it allows.
func restrictions(acl *policy.ACL, prefix string, t call.Target) (names []string) {
	if t.Operation == engine.Subscribe {
		if _, all := acl.SubscribesTo(prefix + t.Path); !all {
			return []string{"event_types"}
		}
		return nil
	}

	constrained := acl.Constrains(t.Operation, prefix+t.Path)
	if !constrained && t.Canonical != t.Path {
		constrained = acl.Constrains(t.Operation, prefix+t.Canonical)
	}

	if constrained {
		names = append(names, "parameters")
	}
	if t.Grants(acl, prefix).MinWrappingTTL > 0 {
		names = append(names, "wrapping")
	}
	if len(t.ListFilters(acl, prefix)) > 0 {
		names = append(names, "list_filter")
	}
	return names
}

// appendConditional adds a grant for each set of template values with which ps allow the request.
func (k *checker) appendConditional(ctx context.Context, grants []accessreport.Grant, h *holder, ps []*policy.Policy) []accessreport.Grant {
	tried := map[string]bool{}
	for _, p := range ps {
		for _, bindings := range k.solve(ctx, p) {
			key := fmt.Sprintf("%q", bindings)
			if tried[key] || ctx.Err() != nil {
				continue
			}
			tried[key] = true

			subjects, possible := h.subjectsWith(bindings)
			hasSameCondition := func(g accessreport.Grant) bool { return maps.Equal(g.If, bindings) }
			if !possible || slices.ContainsFunc(grants, hasSameCondition) {
				continue
			}

			if g, ok := k.grant(h.compileWith(ps, bindings)); ok {
				g.Holder, g.If = h.Holder, bindings
				g.Subjects = subjects
				grants = append(grants, g)
			}
		}
	}
	return grants
}

// solve returns the template values with which a rule of p matches the request.
func (k *checker) solve(ctx context.Context, p *policy.Policy) []policy.Bindings {
	all, cached := k.solutions[p]
	if cached || !p.Templated() {
		return all
	}

	for _, r := range p.Rules {
		if ctx.Err() != nil || k.unknownAccessor(&r) != "" {
			continue
		}

		solutions, complete := r.Solve(k.target.Operation, k.path())
		all = append(all, solutions...)
		if !complete || len(all) > defaultLimit {
			all = all[:min(len(all), defaultLimit)]
			k.warn("In the policy " + p.Name + ", too many combinations of template values match the path, " +
				"so the report omits some combinations. All existing entities and tokens were still checked.")
		}
	}

	k.solutions[p] = all
	return all
}

// sources returns the rules that were merged into the ACL's rule for path, as written in their policies.
func (s ruleSet) sources(path string) []accessreport.Rule {
	out := []accessreport.Rule{}
	for _, p := range slices.Concat(s.policies, s.filled) {
		if p == nil {
			continue
		}
		for _, r := range p.Rules {
			source := describeRule(p.Name, r)
			isDuplicate := func(listed accessreport.Rule) bool { return listed.Policy == p.Name && listed.Path == source.Path }
			if r.Path == path && !r.Templated() && !slices.ContainsFunc(out, isDuplicate) {
				out = append(out, source)
			}
		}
	}
	return out
}

func describeRule(policyName string, r policy.Rule) accessreport.Rule {
	return accessreport.Rule{Path: r.Written(), Capabilities: r.Capabilities.Names(), Policy: policyName, Line: r.Line}
}
