package accessapi

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/core/token"
)

// holder is a policy, or something that has policies.
type holder struct {
	accessreport.Holder
	named    []string         // the policies in its own record
	policies []string         // those that a token would carry
	caller   *identity.Caller // its entity, if that is known
	refusal  error            // set if its entity is disabled or deleted

	role          engine.Role // of a role
	mountAccessor string      // of a role's auth method
	chooses       bool        // a token role: the caller picks any of policies
	anyPolicy     bool        // a token role that allows all policies, or all but some
	self          bool        // the calling token
	variant       bool        // the previous holder again, with an entity or a login added
	token         *token.Token
	logins        []*holder // for an entity with the policies of a login: the roles that have them
}

// policySets returns the combinations of policies to check. h has access if one of them allows it.
func (h *holder) policySets() [][]string {
	if h.refusal != nil {
		return nil
	}
	sets := [][]string{acl.WithIdentity(h.policies, h.caller)}
	if h.chooses { // leaving a policy out may remove a deny
		for one := range slices.Chunk(h.policies, 1) {
			sets = append(sets, acl.WithIdentity(one, h.caller))
		}
	}
	return sets
}

// subjects returns who can log in by the role h and get the alias, or false if nobody can.
func (h *holder) subjects(alias engine.Alias) ([]string, bool) {
	if h.role.Alias != "" && alias.Name != "" && !identity.SameAlias(alias.Name, h.role.Alias) {
		return nil, false
	}
	if h.role.Subjects == nil {
		return nil, true
	}
	return h.role.Subjects(alias)
}

// describe returns h for a response. It returns false for an entity that can use none of its logins.
func (h *holder) describe() (accessreport.Holder, bool) {
	out := h.Holder
	out.Subjects, _ = h.subjects(engine.Alias{})
	for _, role := range h.logins {
		alias, _ := h.caller.Entity.In(role.mountAccessor)
		if subjects, ok := role.subjects(engine.Alias{Name: alias.Name, Metadata: alias.Metadata}); ok {
			out.Via, out.Subjects = append(out.Via, role.Path), slices.Compact(append(out.Subjects, subjects...))
		}
	}
	return out, h.logins == nil || out.Via != nil
}

func (h *holder) aliasTemplate() string { return "identity.entity.aliases." + h.mountAccessor + "." }

// loginSets reports whether a login by the role h decides all of the bindings, without any change to an entity or a group.
func (h *holder) loginSets(bindings policy.Bindings) bool {
	for name := range bindings {
		if field, _ := strings.CutPrefix(name, h.aliasTemplate()); field != "name" && !strings.HasPrefix(field, "metadata.") {
			return false
		}
	}
	return true
}

// hasValues reports whether h has an entity with all of the bindings.
func (h *holder) hasValues(bindings policy.Bindings) bool {
	if h.caller == nil {
		return false
	}
	for name, value := range bindings {
		if actual, _ := policy.Expand("{{"+name+"}}", h.caller.Value); actual != value {
			return false
		}
	}
	return true
}

// subjectsWith returns who can log in by h and have the bindings, or false if nobody can.
func (h *holder) subjectsWith(bindings policy.Bindings) ([]string, bool) {
	own := h.aliasTemplate()
	alias := engine.Alias{Name: bindings[own+"name"], Metadata: map[string]string{}}
	for name, value := range bindings {
		if key, ok := strings.CutPrefix(name, own+"metadata."); ok { // each login replaces the alias's metadata
			alias.Metadata[key] = value
		} else if h.caller != nil && !h.hasValues(policy.Bindings{name: value}) {
			return nil, false
		}
	}
	return h.subjects(alias)
}

// tokenGroups lets one row stand for all tokens with the same name, path, entity and policies. It maps each group to the index of its row.
type tokenGroups map[string]int

// rowOf returns the index of the row that already stands for h. Otherwise it assigns next to h, and returns false.
func (g tokenGroups) rowOf(h *holder, next int) (int, bool) {
	if h.token == nil {
		return next, false
	}
	key := fmt.Sprintf("%q", append([]string{h.Namespace, h.Name, h.Path, h.Entity}, h.policies...))
	row, ok := g[key]
	if !ok && len(g) < 2*maxLimit {
		g[key] = next
	}
	return row, ok
}
