package policy

import "github.com/strongroom/strongroom/internal/engine"

// Recovers reports whether the rule that decides op on path has the capability recover, and whether it constrains parameters.
func (a *ACL) Recovers(op engine.Operation, path string) (granted, constrained bool) {
	if a == nil {
		return false, false
	}
	if a.root {
		return true, false
	}

	c := a.find(path, op.Lists())
	if c == nil || c.Capabilities&Deny != 0 || c.Capabilities&Recover == 0 {
		return false, false
	}
	if a.limit == nil {
		return true, c.checks
	}

	granted, constrained = a.limit.Recovers(op, path)
	return granted, constrained || c.checks
}
