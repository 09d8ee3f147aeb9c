package call

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
)

// Target is a routed request as policies see it. The gateway and the access reports share it, so that they agree.
type Target struct {
	Operation engine.Operation
	Path      string        // in the request's namespace
	Canonical string        // Path as the handler understands it; policies must allow both
	Route     *engine.Route // nil if nothing serves the path
	Snapshot  bool          // the request reads a loaded snapshot
}

// Open reports whether the request needs no grant.
func (t Target) Open() bool {
	if t.Route == nil || t.Operation == engine.Recover {
		return false
	}
	return t.Route.Public || t.Route.Self
}

// As in Vault, deny rules do not apply to these routes below sys/, or to Preflight. Clients call them to find a mount,
// and they show only what the token's other rules grant.
const (
	UIMounts     = "internal/ui/mounts"
	UINamespaces = "internal/ui/namespaces"
)

// Deniable reports whether every token may send the request unless a rule denies it. OIDC's authorize checks policies itself.
func (t Target) Deniable() bool {
	if !t.Open() || !t.Route.Self {
		return false
	}
	if strings.HasPrefix(t.Path, "sys/") {
		return t.Route.Path != UIMounts && t.Route.Path != Preflight && t.Route.Path != UINamespaces
	}
	return t.Route.Path != OIDCAuthorize
}

// DeniedBy reports whether acl denies a Deniable request. prefix is as for Decide.
func (t Target) DeniedBy(acl *policy.ACL, prefix string) bool {
	if !t.Deniable() {
		return false
	}
	return acl.Denies(t.Operation, prefix+t.Path) || t.canonicalACL(acl).Denies(t.Operation, prefix+t.Canonical)
}

// LeaseLookup is the route below sys/ whose list needs sudo, while its write does not.
const LeaseLookup = "leases/lookup"

func (t Target) NeedsSudo() bool {
	if t.Route == nil {
		return false
	}

	listsLeases := t.Operation.Lists() && t.Route.Path == LeaseLookup
	return t.Route.Sudo || listsLeases
}

// Decide checks the request against acl. prefix is the path from the namespace of acl to that of the request.
func (t Target) Decide(acl *policy.ACL, prefix string, params func() map[string]policy.Param) policy.Decision {
	return t.decide(acl, prefix, func(acl *policy.ACL, path string) policy.Decision {
		return acl.Decide(t.capabilityAt(acl, prefix+path), prefix+path, params)
	})
}

// Grants is Decide for a request whose parameters meet the constraints of acl.
func (t Target) Grants(acl *policy.ACL, prefix string) policy.Decision {
	return t.decide(acl, prefix, func(acl *policy.ACL, path string) policy.Decision {
		return acl.Grants(t.capabilityAt(acl, prefix+path), prefix+path)
	})
}

// CapabilityIn returns the capability that the request needs in r, which may be nil. That is the request's operation,
// unless r has only update and the route accepts that for a new object.
func (t Target) CapabilityIn(r *policy.Rule) engine.Operation {
	if t.acceptsUpdate() && r != nil && !r.Allows(engine.Create) && r.Allows(engine.Update) {
		return engine.Update
	}
	return t.Operation
}

// capabilityAt is CapabilityIn for a whole ACL.
func (t Target) capabilityAt(acl *policy.ACL, path string) engine.Operation {
	if t.acceptsUpdate() && !acl.Grants(engine.Create, path).Allowed {
		return engine.Update
	}
	return t.Operation
}

func (t Target) acceptsUpdate() bool {
	return t.Operation == engine.Create && t.Route != nil && t.Route.UpdateCreates()
}

// AllowsPlain reports whether acl allows the request without parameters and without response wrapping.
func (t Target) AllowsPlain(acl *policy.ACL, prefix string) bool {
	d := t.Decide(acl, prefix, nil)
	return d.Allowed && d.MinWrappingTTL == 0
}

// ListFilters returns the filters of acl that each listed key must pass.
func (t Target) ListFilters(acl *policy.ACL, prefix string) []policy.ListFilter {
	if !t.Operation.Lists() {
		return nil
	}

	filters := acl.ListFilters(prefix + t.Path)
	if canonical := t.canonicalACL(acl); t.needsCanonicalCheck(acl, canonical) {
		filters = slices.Concat(filters, canonical.ListFilters(prefix+t.Canonical))
	}
	return filters
}

// canonicalACL returns the ACL that t.Canonical is checked against.
func (t Target) canonicalACL(acl *policy.ACL) *policy.ACL {
	if lower := acl.Lowercased(); lower != acl && t.hasNameInPath() {
		return lower
	}
	return acl
}

// hasNameInPath reports whether the route's path has a parameter of type engine.Name, which ignores case.
func (t Target) hasNameInPath() bool {
	if t.Route == nil {
		return false
	}

	return slices.ContainsFunc(t.Route.Fields, func(f engine.Field) bool {
		if f.Type != engine.Name {
			return false
		}
		return strings.Contains(t.Route.Path, "{"+f.Name+"}") || strings.Contains(t.Route.Path, "{"+f.Name+"...}")
	})
}

// needsCanonicalCheck reports whether checking t.Canonical against canonical differs from checking t.Path against acl.
func (t Target) needsCanonicalCheck(acl, canonical *policy.ACL) bool {
	return t.Canonical != t.Path || canonical != acl
}

// Recovers reports whether acl has the capability recover for the request, and whether it constrains parameters there.
func (t Target) Recovers(acl *policy.ACL, prefix string) (granted, constrained bool) {
	granted, constrained = acl.Recovers(t.Operation, prefix+t.Path)

	canonical := t.canonicalACL(acl)
	if !granted || !t.needsCanonicalCheck(acl, canonical) {
		return granted, constrained
	}

	canonicalGranted, canonicalConstrained := canonical.Recovers(t.Operation, prefix+t.Canonical)
	return canonicalGranted, constrained || canonicalConstrained
}

func (t Target) decide(acl *policy.ACL, prefix string, check func(acl *policy.ACL, path string) policy.Decision) policy.Decision {
	switch {
	case t.Operation == engine.Subscribe: // an event is not a request, so only its type is constrained
		allowsSomeType, _ := acl.SubscribesTo(prefix + t.Path)
		return policy.Decision{Allowed: allowsSomeType}
	case t.Operation == engine.Recover || t.Snapshot:
		granted, constrained := t.Recovers(acl, prefix)
		bypassesConstraints := constrained && !t.Operation.Reads()
		if !granted || bypassesConstraints {
			return policy.Decision{}
		}
	}

	d := check(acl, t.Path)
	if canonical := t.canonicalACL(acl); d.Allowed && t.needsCanonicalCheck(acl, canonical) {
		d = d.And(check(canonical, t.Canonical))
	}

	if t.NeedsSudo() && !d.Sudo {
		return policy.Decision{}
	}
	return d
}
