package policy

import "github.com/strongroom/strongroom/internal/engine"

// Rules returns the merged rules of all policies, one per path, highest priority first. A root ACL allows everything and has no rules.
func (a *ACL) Rules() (rules []Rule, root bool) {
	if a == nil || a.root {
		return nil, a != nil
	}
	for c := range a.all {
		rules = append(rules, c.clone())
	}
	return rules, false
}

// Denies reports whether the rule for path has the capability deny. It is for requests that need no capability.
func (a *ACL) Denies(op engine.Operation, path string) bool {
	if a == nil || a.root {
		return false
	}
	c := a.find(path, op.Lists())
	return c != nil && c.Capabilities&Deny != 0 || a.limit.Denies(op, path)
}
