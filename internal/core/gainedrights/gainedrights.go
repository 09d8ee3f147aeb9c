// Package gainedrights finds the imported policies that allow more here than in Vault.
package gainedrights

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
)

// listedGains is how many paths the report names for one policy.
const listedGains = 10

// A Route creates an object with either create or update, where Vault accepts only one of them.
type Route struct {
	folder string           // the path before the object's name
	nested bool             // the name may have slashes
	gains  engine.Operation // the capability that Vault does not accept
	sudo   bool
}

// byType has the routes that set engine.Route.VaultCreatesWith, for clients that have no engines. A test of the server compares them.
var byType = map[string][]Route{
	"system": {
		{folder: "mounts/", nested: true, gains: engine.Create},
		{folder: "auth/", nested: true, gains: engine.Create, sudo: true},
		{folder: "namespaces/", gains: engine.Create},
	},
	"identity":  {{folder: "oidc/key/", gains: engine.Update}, {folder: "oidc/provider/", gains: engine.Update}},
	"pki":       {{folder: "roles/", gains: engine.Create}},
	"transit":   {{folder: "keys/", gains: engine.Create}},
	"auth/cert": {{folder: "certs/", gains: engine.Create}},
	"auth/ldap": {{folder: "users/", nested: true, gains: engine.Create}, {folder: "groups/", nested: true, gains: engine.Create}},
}

// Routes returns the routes of a mount. namespace is the path from a policy's namespace to the mount's.
func Routes(namespace, mountPath, mountType string) []Route {
	mountType = strings.TrimPrefix(mountType, "ns_")
	if strings.HasPrefix(mountPath, "auth/") {
		mountType = "auth/" + mountType
	}

	routes := slices.Clone(byType[mountType])
	for i := range routes {
		routes[i].folder = namespace + mountPath + routes[i].folder
	}
	return routes
}

// Describe says where a policy allows creating objects that it did not allow in Vault, or returns "".
func Describe(name, text string, routes []Route) string {
	p := policy.Salvage(name, text).Policy
	acl := policy.Compile(p)
	gains := map[string]bool{}
	for _, rule := range p.Rules {
		if rule.Allows(engine.Create) == rule.Allows(engine.Update) { // with both or neither, Vault decides the same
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

	// The name keeps a report from folding the lines of several policies into one.
	return "the policy " + name + " gains a right: unlike on the old server, it allows creating objects below " + strings.Join(list, ", ") +
		". If you do not want that, remove the capability, or limit the rule to existing names"
}

func (c Route) String() string {
	if c.sudo { // which another of the token's policies may add
		return fmt.Sprintf("%s (with %s, if the token has sudo there)", c.folder, c.gains)
	}
	return fmt.Sprintf("%s (with %s)", c.folder, c.gains)
}

// isDecidedBy reports whether rule applies to some new object, and no other rule of acl overrides it or adds the other capability.
func (c Route) isDecidedBy(rule policy.Rule, acl *policy.ACL) bool {
	// Add the rule under its pattern, in which wildcards replace any templates.
	pattern := rule.Pattern()
	acl = acl.With(&policy.Policy{Rules: []policy.Rule{{Path: pattern, Capabilities: rule.Capabilities}}})

	// Derive the name of an object that the rule matches.
	const unusedName = "\x01"
	name := unusedName
	depth := strings.Count(c.folder, "/")
	if segments := strings.SplitN(pattern, "/", depth+1); len(segments) > depth {
		name = segments[depth]
	}
	if start, isGlob := strings.CutSuffix(name, "*"); isGlob {
		name = start + unusedName
	}

	for _, candidate := range []string{name, name + "/" + unusedName} {
		deciding := acl.DecidingRule(engine.Create, c.folder+candidate)
		ruleDecides := deciding != nil && deciding.Path == pattern
		if c.canCreate(candidate) && ruleDecides && deciding.Allows(engine.Create) != deciding.Allows(engine.Update) {
			return true
		}
	}
	return false
}

// canCreate reports whether a write to name, which is below the folder, can create an object.
func (c Route) canCreate(name string) bool {
	folder := "/" + c.folder
	switch {
	case name == "":
		return false
	case !c.nested:
		return !strings.Contains(name, "/")
	case strings.HasSuffix(folder, "/sys/mounts/"), strings.HasSuffix(folder, "/sys/auth/"):
		return !strings.HasSuffix(name, "/tune")
	}
	return true
}
