package policy

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
)

// Operations returns the operations that capabilities can grant.
func Operations() (ops []engine.Operation) {
	for bit := Create; bit != 0; bit <<= 1 { // until the bit is shifted out
		isModifier := bit&modifiers != 0
		isDefined := bit.Names() != nil
		if isDefined && !isModifier {
			ops = append(ops, engine.Operation(bit.String()))
		}
	}
	return ops
}

// Grants is like Decide, but assumes that the parameters meet the rule's constraints.
func (a *ACL) Grants(op engine.Operation, path string) Decision {
	return a.decide(op, path, nil, false)
}

// DecidingRule returns the merged rule that Decide uses for op on path, or nil. The caller must not change it.
func (a *ACL) DecidingRule(op engine.Operation, path string) *Rule {
	if c := a.find(path, op.Lists()); c != nil {
		return &c.Rule
	}
	return nil
}

// Constrains reports whether Decide checks the parameters of op on path.
func (a *ACL) Constrains(op engine.Operation, path string) bool {
	if c := a.find(path, op.Lists()); c != nil {
		if len(c.Allowed) > 0 || len(c.Denied) > 0 {
			return true
		}
		// Lists and deletes need not have the required parameters.
		if c.checks && !op.Lists() && op != engine.Delete {
			return true
		}
	}

	return a.limit != nil && a.limit.Constrains(op, path)
}

// Allows reports whether the rule has the capability for op.
func (r *Rule) Allows(op engine.Operation) bool {
	return r.Capabilities&Deny == 0 && r.Capabilities&operationBit(op) != 0
}

// Written returns the rule's path as written in the policy, even after Fill.
func (r *Rule) Written() string { return cmp.Or(r.filledFrom, r.Path) }

// Templated reports whether the rule's path depends on the caller's identity.
func (r *Rule) Templated() bool { return r.template != nil }

// Accessors returns the accessors of the auth methods that the rule's templates name.
func (r *Rule) Accessors() (accessors []string) {
	for _, p := range r.template {
		if len(p.parts) > 2 && p.parts[1] == "aliases" { // entity.aliases.ACCESSOR.FIELD
			accessors = append(accessors, p.parts[2])
		}
	}
	return accessors
}

// Templates returns the names of the rule's templates, as used in Bindings.
func (r *Rule) Templates() (names []string) {
	for _, p := range r.template {
		if p.parts != nil {
			names = append(names, templateName(p.parts))
		}
	}
	return names
}

// Options returns the options of a templated rule.
func (r *Rule) Options() Options { return r.options }

// Pattern returns the rule's path with a wildcard for each segment that has a template. It matches at least what the rule can match.
func (r *Rule) Pattern() string {
	if r.template == nil {
		return r.Path
	}

	// Fill each template with a marker, to find the segments that have one.
	const marker = "\x00"
	f, _ := r.options.fill(r.template, func([]string) (string, bool) { return marker, true })
	segments := strings.Split(f.path, "/")
	for i, s := range segments {
		if !strings.Contains(s, marker) {
			continue
		}

		valueMayAddGlob := r.options.Wildcards && strings.HasSuffix(s, marker)
		mayEndInGlob := strings.HasSuffix(s, "*") || valueMayAddGlob
		matchesRest := i == len(segments)-1 && mayEndInGlob
		if r.options.Slashes || matchesRest {
			return strings.Join(append(segments[:i], "*"), "/")
		}
		segments[i] = "+"
	}
	return strings.Join(segments, "/")
}

// Prefix returns a prefix of every path that the rule can affect, whatever the values of its templates.
func (r *Rule) Prefix() string {
	prefix := r.Pattern()
	if i := strings.IndexAny(prefix, "+*"); i >= 0 {
		prefix = prefix[:i]
	}
	return strings.TrimSuffix(prefix, "/") // a list request may omit the slash
}

// Matches reports whether the rule's Pattern matches a request for op on path.
func (r *Rule) Matches(op engine.Operation, path string) bool {
	if !strings.HasPrefix(path, r.Prefix()) {
		return false
	}

	acl := Compile(&Policy{Rules: []Rule{{Path: r.Pattern()}}})
	return acl.DecidingRule(op, path) != nil
}

// Reaches reports whether the rule's Pattern matches folder, which ends in a slash, or any path below it.
func (r *Rule) Reaches(folder string) bool { return compile(Rule{Path: r.Pattern()}).reaches(folder) }

// Equal reports whether two rules have the same path, options, capabilities and constraints.
func (r Rule) Equal(other Rule) bool {
	return r.Path == other.Path &&
		r.options == other.options &&
		r.Capabilities == other.Capabilities &&
		slices.Equal(r.EventTypes, other.EventTypes) &&
		r.SameConstraints(&other)
}

// SameConstraints reports whether two rules restrict parameters, wrapping and lists in the same way.
func (r *Rule) SameConstraints(o *Rule) bool {
	return reflect.DeepEqual(r.Allowed, o.Allowed) &&
		reflect.DeepEqual(r.Denied, o.Denied) &&
		slices.Equal(r.Required, o.Required) &&
		r.MinWrappingTTL == o.MinWrappingTTL &&
		r.MaxWrappingTTL == o.MaxWrappingTTL &&
		slices.EqualFunc(r.ListFilters, o.ListFilters, ListFilter.equal)
}

// Only returns a copy of p with the rules whose Prefix satisfies keep, or nil if that copy would have no effect.
func (p *Policy) Only(keep func(prefix string) bool) *Policy {
	out := &Policy{Name: p.Name, DeniesAll: p.DeniesAll}
	for _, r := range p.Rules {
		if keep(r.Prefix()) {
			out.Rules = append(out.Rules, r)
		}
	}

	if len(out.Rules) == 0 && !p.DeniesAll {
		return nil
	}
	return out
}
