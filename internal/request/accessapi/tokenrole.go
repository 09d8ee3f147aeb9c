package accessapi

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
)

// visitTokenRoles visits each token role, and a variant of it for each entity that its tokens can act as.
func (s *scope) visitTokenRoles(ctx context.Context, m *mount.Mounted, visit visitor) error {
	names, err := s.Tokens.Roles(ctx, s.begin(), "", 0)
	if err != nil {
		return err
	}

	loadEntities := sync.OnceValues(func() (map[string]*identity.Caller, error) { return s.entitiesByAlias(ctx, m) })
	for _, name := range names {
		r, err := s.Tokens.Role(ctx, s.begin(), name)
		if err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if r == nil {
			continue // deleted concurrently
		}
		if !r.Decides() && len(r.AllowedEntityAliases) == 0 { // such a role only passes on its caller's access
			continue
		}

		h := s.tokenRoleHolder(m, name, r)
		if err := visit(h); err != nil {
			return err
		}
		if len(r.AllowedEntityAliases) == 0 {
			continue
		}

		entities, err := loadEntities()
		if err != nil {
			return err
		}
		for _, alias := range slices.Sorted(maps.Keys(entities)) {
			if !r.AllowsAlias(alias) {
				continue
			}

			variant := *h
			variant.isVariant = true
			variant.caller = entities[alias]
			variant.Entity = entities[alias].Entity.Name
			if err := visit(&variant); err != nil {
				return err
			}
			if err := ctx.Err(); err != nil {
				return err
			}
		}
	}
	return nil
}

// entitiesByAlias returns the enabled entities that have an alias in m.
func (s *scope) entitiesByAlias(ctx context.Context, m *mount.Mounted) (map[string]*identity.Caller, error) {
	entities := map[string]*identity.Caller{}
	err := s.visitEntities(ctx, nil, func(h *holder) error {
		if h.caller != nil {
			if alias, ok := h.caller.Entity.In(m.Entry.Accessor); ok {
				entities[alias.Name] = h.caller
			}
		}
		return nil
	})
	return entities, err
}

func (s *scope) tokenRoleHolder(m *mount.Mounted, name string, r *token.Role) *holder {
	h := s.newHolder(accessreport.Role, name, m.Entry.Path+"roles/"+name, r.AllowedPolicies)
	h.choosesPolicies = true
	h.mountAccessor = m.Entry.Accessor
	h.role.Login = &engine.Login{}
	h.role.Subjects = func(a engine.Alias) ([]string, bool) {
		if !r.Orphan { // a child token inherits the entity of its creator
			return nil, true
		}
		if len(r.AllowedEntityAliases) == 0 {
			return nil, false
		}
		return nil, a.Name == "" || r.AllowsAlias(a.Name)
	}

	switch {
	case slices.Contains(r.AllowedPoliciesGlob, "*"):
		h.anyPolicy = true
		h.role.Wildcards = []string{"allowed_policies_glob"}
	case r.Decides() && !r.HasAllowedPolicies():
		h.anyPolicy = true
		h.role.Wildcards = []string{"allowed_policies"}
	}
	if slices.Contains(r.AllowedEntityAliases, "*") {
		h.role.Wildcards = append(h.role.Wildcards, "allowed_entity_aliases")
	}

	candidates := append([]string{"default"}, r.AllowedPolicies...)
	if h.anyPolicy || len(r.AllowedPoliciesGlob) > 0 {
		candidates = slices.AppendSeq(candidates, maps.Keys(s.policies))
	}
	// Only a root token can create a root token through a role.
	refused := func(p string) bool { return p == "root" || r.Check([]string{p}) != nil }
	h.policies = token.Policies(slices.DeleteFunc(candidates, refused), true)
	return h
}
