package migrate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/policy"
)

// listedGains is how many paths the report names for one policy.
const listedGains = 10

// A creatingRoute creates an object with either create or update, where Vault accepts only one of them.
type creatingRoute struct {
	folder string           // the path before the object's name
	nested bool             // the name may have slashes
	gains  engine.Operation // the capability that Vault does not accept
	sudo   bool
}

// creatingRoutes returns those of ns and its descendants, with folders as the policies of ns name them.
func (r *importRun) creatingRoutes(ns *oldNamespace) (all []creatingRoute, _ error) {
	for _, other := range r.namespaces {
		below, ok := strings.CutPrefix(other.path, ns.path)
		if !ok {
			continue
		}

		for _, e := range other.table.Entries {
			routes, err := r.creatingRoutesOf(e)
			if err != nil {
				return nil, fmt.Errorf("list the routes of %s%s: %w", other.path, e.Path, err)
			}
			for _, route := range routes {
				route.folder = below + e.Path + route.folder
				all = append(all, route)
			}
		}
	}
	return all, nil
}

// creatingRoutesOf returns those of a mount, with folders relative to it.
func (r *importRun) creatingRoutesOf(e mount.Entry) (routes []creatingRoute, _ error) {
	kind, ok := r.Mounts.Type(e.Type, e.Auth())
	if !ok || e.Plugin != nil { // a plugin tells create from update itself, as in Vault
		return nil, nil
	}

	key := mountKind{e.Type, e.Auth()}
	if cached, ok := r.creating[key]; ok {
		return cached, nil
	}

	eng, err := kind.Factory(engine.Env{Mount: r.Mounts.Describe(e), Logger: r.Logger})
	if err != nil {
		return nil, err
	}

	for _, route := range eng.Routes() {
		if !route.UpdateCreates() {
			continue
		}

		gains := engine.Create
		if route.VaultCreatesWith == engine.Create {
			gains = engine.Update
		}
		folder, name, _ := strings.Cut(route.Path, "{")
		routes = append(routes, creatingRoute{folder: folder, nested: strings.HasSuffix(name, "...}"), gains: gains, sudo: route.Sudo})
	}
	r.creating[key] = routes
	return routes, nil
}

type mountKind struct {
	name string
	auth bool
}

// describeGains says where p allows creating objects that it did not allow in Vault, or returns "".
func describeGains(p *policy.Policy, routes []creatingRoute) string {
	acl := policy.Compile(p)
	gains := map[string]bool{}
	for _, rule := range p.Rules {
		if rule.Allows(engine.Create) == rule.Allows(engine.Update) {
			continue
		}

		prefix := rule.Prefix()
		for _, route := range routes {
			overlaps := strings.HasPrefix(route.folder, prefix) || strings.HasPrefix(prefix, route.folder)
			if overlaps && rule.Allows(route.gains) && route.isDecidedBy(rule, acl) {
				gains[route.String()] = true
			}
		}
	}
	if len(gains) == 0 {
		return ""
	}

	list := slices.Sorted(maps.Keys(gains))
	if more := len(list) - listedGains; more > 0 {
		list = append(list[:listedGains], fmt.Sprintf("and %d more", more))
	}
	return "the policy gains a right: unlike on the old server, it allows creating objects below " + strings.Join(list, ", ") +
		". If you do not want that, remove the capability, or limit the rule to existing names"
}

func (c creatingRoute) String() string {
	if c.sudo { // which another of the token's policies may add
		return fmt.Sprintf("%s (with %s, if the token has sudo there)", c.folder, c.gains)
	}
	return fmt.Sprintf("%s (with %s)", c.folder, c.gains)
}

// isDecidedBy reports whether rule applies to some new object, and no other rule of acl overrides it or adds the other capability.
func (c creatingRoute) isDecidedBy(rule policy.Rule, acl *policy.ACL) bool {
	pattern := rule.Pattern()
	acl = acl.With(&policy.Policy{Rules: []policy.Rule{{Path: pattern, Capabilities: rule.Capabilities}}})

	const unusedName = "\x01"
	name, depth := unusedName, strings.Count(c.folder, "/")
	if segments := strings.SplitN(pattern, "/", depth+1); len(segments) > depth {
		name = segments[depth]
	}
	if start, isGlob := strings.CutSuffix(name, "*"); isGlob {
		name = start + unusedName
	}

	return slices.ContainsFunc([]string{name, name + "/" + unusedName}, func(name string) bool {
		deciding := acl.DecidingRule(engine.Create, c.folder+name)
		return c.creates(name) && deciding != nil && deciding.Path == pattern && deciding.Allows(engine.Create) != deciding.Allows(engine.Update)
	})
}

// creates reports whether a write to name, which is below the folder, can create an object.
func (c creatingRoute) creates(name string) bool {
	folder := "/" + c.folder
	switch {
	case name == "":
		return false
	case !c.nested, strings.HasSuffix(folder, "/sys/namespaces/"):
		return !strings.Contains(name, "/")
	case strings.HasSuffix(folder, "/sys/mounts/"), strings.HasSuffix(folder, "/sys/auth/"):
		return !strings.HasSuffix(name, "/tune")
	}
	return true
}
