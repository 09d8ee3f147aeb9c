package accessapi

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/token"
)

// visitTokenRoles visits each token role, and a variant of it for each entity that its tokens can act as.
func (s *scope) visitTokenRoles(ctx context.Context, m *mount.Mounted, visit visitor) error {
	names, err := s.Tokens.Roles(ctx, s.begin(), "", 0)
	if err != nil {
		return err
	}

	aliased := sync.OnceValues(func() (map[string]*identity.Caller, error) { return s.entitiesByAlias(ctx, m) })
	for _, name := range names {
		r, err := s.Tokens.Role(ctx, s.begin(), name)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if r == nil || !r.Decides() && len(r.AllowedEntityAliases) == 0 { // such a role only passes on its caller's access
			continue
		}
		var entities map[string]*identity.Caller
		h := s.tokenRoleHolder(m, name, r)
		if err = visit(h); err == nil && len(r.AllowedEntityAliases) > 0 {
			entities, err = aliased()
		}
		for _, alias := range slices.Sorted(maps.Keys(entities)) {
			if err == nil && r.AllowsAlias(alias) {
				variant := *h
				variant.variant, variant.caller, variant.Entity = true, entities[alias], entities[alias].Entity.Name
				err = cmp.Or(visit(&variant), ctx.Err())
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// entitiesByAlias returns the enabled entities that have an alias in m.
func (s *scope) entitiesByAlias(ctx context.Context, m *mount.Mounted) (map[string]*identity.Caller, error) {
	entities := map[string]*identity.Caller{}
	return entities, s.visitEntities(ctx, nil, func(h *holder) error {
		if h.caller != nil {
			if alias, ok := h.caller.Entity.In(m.Entry.Accessor); ok {
				entities[alias.Name] = h.caller
			}
		}
		return nil
	})
}

func (s *scope) tokenRoleHolder(m *mount.Mounted, name string, r *token.Role) *holder {
	h := s.newHolder(accessreport.Role, name, m.Entry.Path+"roles/"+name, r.AllowedPolicies)
	h.chooses, h.mountAccessor, h.role.Login = true, m.Entry.Accessor, &engine.Login{}
	h.role.Subjects = func(a engine.Alias) ([]string, bool) { // a child token inherits the entity of its creator
		return nil, !r.Orphan || len(r.AllowedEntityAliases) > 0 && (a.Name == "" || r.AllowsAlias(a.Name))
	}

	switch {
	case slices.Contains(r.AllowedPoliciesGlob, "*"):
		h.anyPolicy, h.role.Wildcards = true, []string{"allowed_policies_glob"}
	case r.Decides() && !r.HasAllowedPolicies():
		h.anyPolicy, h.role.Wildcards = true, []string{"allowed_policies"}
	}
	if slices.Contains(r.AllowedEntityAliases, "*") {
		h.role.Wildcards = append(h.role.Wildcards, "allowed_entity_aliases")
	}

	candidates := append([]string{"default"}, r.AllowedPolicies...)
	if h.anyPolicy || len(r.AllowedPoliciesGlob) > 0 {
		candidates = slices.AppendSeq(candidates, maps.Keys(s.policies))
	}
	// Only a root token can create a root token through a role.
	h.policies = token.Policies(slices.DeleteFunc(candidates, func(p string) bool { return p == "root" || r.Check([]string{p}) != nil }), true)
	return h
}
