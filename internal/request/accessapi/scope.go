package accessapi

import (
	"context"
	"iter"
	"slices"

	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

type policySet map[string]*policy.Policy

// pick skips names that are not in the set.
func (s policySet) pick(names []string) []*policy.Policy {
	var ps []*policy.Policy
	for _, name := range names {
		if p := s[name]; p != nil {
			ps = append(ps, p)
		}
	}
	return ps
}

// ruleSet is an ACL, with the policies that it was compiled from.
type ruleSet struct {
	acl              *policy.ACL
	policies, filled []*policy.Policy
}

// compile builds a token's ACL from its policies and their expanded templated rules.
func compile(ps, filled []*policy.Policy) ruleSet {
	set := ruleSet{acl: policy.Compile(ps...), policies: ps, filled: filled}
	if filled != nil {
		set.acl = set.acl.With(filled...)
	}
	return set
}

// scope is the policies and holders of one namespace. It reads outside the request's transaction, so a report conflicts with no write.
type scope struct {
	*call.Place
	store             storage.Store
	policies          policySet // only the rules that matter to the report
	before            policySet // in a dry run: policies without the change
	warnings          []string
	omissions         []string
	templateOmissions map[string][]string // by template: omissions that apply if the template matters to the report
	templates         []string            // cache for templateNames
}

func newScope(c *call.Call, place *call.Place) *scope {
	return &scope{Place: place, store: c.Tx.Store(), policies: policySet{"root": {Name: "root"}}, templateOmissions: map[string][]string{}}
}

func (s *scope) begin() *storage.Tx { return storage.Begin(s.store) }

// loadPolicies reads all policies, and keeps the rules whose Prefix matters.
func (s *scope) loadPolicies(ctx context.Context, matters func(prefix string) bool) error {
	return s.ACLs.Visit(ctx, s.store, func(p policy.Salvaged) error {
		if kept := p.Only(matters); kept != nil {
			s.policies[p.Name] = kept
		}
		return nil
	})
}

// dependsOnEntity reports whether one of ps is templated, or was before the change of a dry run.
func (s *scope) dependsOnEntity(ps []*policy.Policy) bool {
	return slices.ContainsFunc(ps, func(p *policy.Policy) bool { return p.Templated() || s.before[p.Name].Templated() })
}

// rules yields the rules of the policies, before and after the change of a dry run.
func (s *scope) rules() iter.Seq[*policy.Rule] {
	return func(yield func(*policy.Rule) bool) {
		for _, set := range []policySet{s.policies, s.before} {
			for _, p := range set {
				if p == nil {
					continue
				}
				for i := range p.Rules {
					if !yield(&p.Rules[i]) {
						return
					}
				}
			}
		}
	}
}

func (s *scope) anyRuleAllows(op engine.Operation) bool {
	for r := range s.rules() {
		if r.Allows(op) {
			return true
		}
	}
	return false
}

// templateNames returns the sorted names of all templates in the rules. The policies must have been loaded.
func (s *scope) templateNames() []string {
	if s.templates == nil {
		names := []string{}
		for r := range s.rules() {
			names = append(names, r.Templates()...)
		}
		slices.Sort(names)
		s.templates = slices.Compact(names)
	}
	return s.templates
}

func namesKey(ps []*policy.Policy) string {
	var key []byte
	for _, p := range ps {
		key = append(key, p.Name...)
		key = append(key, 0)
	}
	return string(key)
}

// unknownAccessor returns an accessor in the templates of r that no auth method has; "" if there is none.
func (s *scope) unknownAccessor(r *policy.Rule) string {
	for _, accessor := range r.Accessors() {
		if s.Routing.ByAccessor(accessor) == nil {
			return accessor
		}
	}
	return ""
}
