package accessapi

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
)

// holder is a policy, or something that has policies.
type holder struct {
	accessreport.Holder
	ownPolicies []string         // the policies in its own record
	policies    []string         // those that a token would carry
	caller      *identity.Caller // its entity, if that is known
	entityErr   error            // set if its entity is disabled or deleted

	role            engine.Role // if it is a role
	mountAccessor   string      // of a role's auth method
	choosesPolicies bool        // a token role: the caller picks any of policies
	anyPolicy       bool        // a token role that allows all policies, or all but some
	self            bool        // the calling token
	isVariant       bool        // the previous holder again, with an entity or a login added
	token           *token.Token
	logins          []*holder       // for an entity with a login's policies: the roles that grant them
	lastLogin       identity.Alias  // for such an entity: its stored alias
	certainValues   policy.Bindings // for a role with an unknown entity: template values that all its tokens have
	likelyValues    policy.Bindings // other values of its first login; a token may lack them, so a deny must not rely on them
	shared          *sharedAlias    // for a role that does not determine the alias; may be nil
}

// policySets returns the combinations of policies to check. h has access if one of them allows it.
func (h *holder) policySets() [][]string {
	if h.entityErr != nil {
		return nil
	}

	sets := [][]string{acl.WithIdentity(h.policies, h.caller)}
	if h.choosesPolicies { // leaving a policy out may remove a deny
		for one := range slices.Chunk(h.policies, 1) {
			sets = append(sets, acl.WithIdentity(one, h.caller))
		}
	}
	return sets
}

// subjects returns who can log in through the role h and get the alias, or false if nobody can.
func (h *holder) subjects(alias engine.Alias) ([]string, bool) {
	roleFixesOtherName := h.role.Alias != "" && alias.Name != "" && !identity.SameAlias(alias.Name, h.role.Alias)
	if roleFixesOtherName {
		return nil, false
	}

	// Each metadata value must come from this role or from another role of the mount. Only the former narrow the subjects.
	setByRole := engine.Alias{Name: alias.Name, Metadata: map[string]string{}}
	for key, value := range alias.Metadata {
		template := h.aliasPrefix() + "metadata." + key
		fixed, isFixed := h.login().Metadata[key]
		alwaysSet := isFixed && fixed == value
		setAtLogin := h.metadataVaries(key) && !h.shared.hasSeveralSources(template)
		if alwaysSet || setAtLogin {
			setByRole.Metadata[key] = value
		} else if !h.shared.canSet(template, value) {
			return nil, false
		}
	}

	if h.role.Subjects == nil {
		return nil, true
	}
	return h.role.Subjects(setByRole)
}

// describe returns h for a response. It returns false for an entity that can use none of its logins.
func (h *holder) describe() (accessreport.Holder, bool) {
	out := h.Holder
	out.Subjects, _ = h.subjects(engine.Alias{})
	for _, role := range h.logins {
		alias := engine.Alias{Name: h.lastLogin.Name, Metadata: role.metadataAfter(h.lastLogin.Metadata)}
		if subjects, ok := role.subjects(alias); ok {
			out.Via = append(out.Via, role.Path)
			out.Subjects = slices.Compact(append(out.Subjects, subjects...))
		}
	}
	return out, h.logins == nil || out.Via != nil
}

// tokenGroups maps tokens with the same name, path, entity and policies to the index of the one row that they share.
type tokenGroups map[string]int

// findOrAssignRow returns the index of h's row. If there is none yet, it assigns next and returns false.
func (g tokenGroups) findOrAssignRow(h *holder, next int) (int, bool) {
	if h.token == nil {
		return next, false
	}

	key := fmt.Sprintf("%q", append([]string{h.Namespace, h.Name, h.Path, h.Entity}, h.policies...))
	row, ok := g[key]
	if !ok && len(g) < 2*maxLimit { // bounds memory; no response has that many rows
		g[key] = next
	}
	return row, ok
}
