package accessapi

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
)

// sharedAlias records what a mount's roles can store on an alias, for roles that do not determine the alias.
//
// Templates read the alias, which all of a caller's tokens share. Each login replaces its metadata, but only the
// first sets its custom metadata. A report cannot know which roles a caller can use, so it assumes all of them.
type sharedAlias struct {
	roles    int
	fixed    map[string]map[string]int  // by template and value: how many roles always set it
	variable map[string]int             // by template: how many roles set it to a value that is known only at login
	sources  map[string]map[string]bool // by template: the sources, such as claims, that those roles map to it
}

// loadSharedAlias returns nil if no template depends on the roles of m.
func (s *scope) loadSharedAlias(ctx context.Context, m *mount.Mounted, lister engine.RoleLister) (*sharedAlias, error) {
	h := &holder{mountAccessor: m.Entry.Accessor}
	names := slices.DeleteFunc(slices.Clone(s.templateNames()), func(name string) bool {
		readsMetadata := strings.HasPrefix(name, h.aliasPrefix()+"metadata.") ||
			strings.HasPrefix(name, h.aliasPrefix()+"custom_metadata.")
		return !readsMetadata
	})
	if len(names) == 0 {
		return nil, nil
	}

	a := &sharedAlias{fixed: map[string]map[string]int{}, variable: map[string]int{}, sources: map[string]map[string]bool{}}
	for _, name := range names {
		a.fixed[name] = map[string]int{}
		a.sources[name] = map[string]bool{}
	}

	err := lister.VisitRoles(ctx, engineRequest(s.store, s.Place, m), func(r engine.Role) error {
		h.role = r
		if r.Alias == "" {
			a.addRole(h, names)
		}
		return nil
	})
	return a, err
}

// addRole records the values that a login through role gives the templates.
func (a *sharedAlias) addRole(role *holder, templates []string) {
	a.roles++
	for name, value := range role.firstLoginValues(templates) {
		a.fixed[name][value]++
	}

	for _, name := range templates {
		if key, ok := role.metadataKeyOf(name); ok && role.metadataVaries(key) {
			a.variable[name]++
			if source, ok := role.login().Sources[key]; ok {
				a.sources[name][source] = true
			}
		}
	}
}

// canSet reports whether a login by some role can give the template this value.
func (a *sharedAlias) canSet(name, value string) bool {
	return a != nil && (a.variable[name] > 0 || a.fixed[name][value] > 0)
}

// hasSeveralSources reports whether the template's value can come from a source that the caller's role does not restrict.
func (a *sharedAlias) hasSeveralSources(name string) bool {
	return a != nil && len(a.sources[name]) > 1
}

// differs reports whether one caller's value of the template can depend on the role of the last login.
func (a *sharedAlias) differs(name string) bool {
	if a == nil {
		return false
	}
	for _, n := range a.fixed[name] { // any one value tells: either all roles set it, or they differ
		return n < a.roles
	}

	onlySomeRolesSet := a.variable[name] > 0 && a.variable[name] < a.roles
	rolesChooseSource := a.roles > 1 && len(a.sources[name]) > 0
	return onlySomeRolesSet || rolesChooseSource
}

// splitValues splits the values of a first login through the role h into those that its tokens always have and those they may lack.
func (h *holder) splitValues(values policy.Bindings) (certain, likely policy.Bindings) {
	certain, likely = maps.Clone(values), policy.Bindings{}
	if h.shared == nil {
		return certain, likely
	}

	for name, value := range values {
		if _, isMetadata := h.metadataKeyOf(name); !isMetadata || h.shared.differs(name) {
			likely[name] = value
			delete(certain, name)
		}
	}
	return certain, likely
}

// canRestore reports whether a login through another role can restore stored metadata that a login through h replaces.
func (h *holder) canRestore(stored map[string]string) bool {
	after := h.metadataAfter(stored)
	for key, value := range stored {
		if after[key] != value && h.shared.canSet(h.aliasPrefix()+"metadata."+key, value) {
			return true
		}
	}
	return false
}
