package accessapi

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/request/tokenapi"
)

// findSubject returns the token or role that an explanation is for, and its namespace.
func findSubject(ctx context.Context, c *call.Call, req *engine.Request, q *query) (*scope, *holder, error) {
	given := slices.DeleteFunc([]string{"token", "accessor", "role"}, func(name string) bool { return req.Data.String(name) == "" })
	if len(given) != 1 {
		return nil, nil, engine.Invalidf("give exactly one of token, accessor or role; for the calling token, read sys/access/explain-self")
	}

	if given[0] == "role" {
		s := newScope(c, &c.Place)
		k := newChecker(s, q)
		if err := s.loadPolicies(ctx, k.prefixApplies); err != nil { // a token role's globs match against them
			return nil, nil, err
		}
		h, err := findRole(ctx, k, strings.Trim(req.Data.String("role"), "/"))
		s.omissions = nil // the search recorded omissions for other roles too
		return s, h, err
	}

	find := tokenapi.MustExist
	if given[0] == "accessor" {
		find = tokenapi.ByAccessor
	}
	home, t, err := find(ctx, c, req)
	if err != nil {
		return nil, nil, err
	}

	place, err := authorizeNamespace(ctx, c, req, home.Here)
	if err != nil {
		return nil, nil, err
	}
	if place == nil {
		return nil, nil, engine.Errorf(engine.Denied, "permission denied: the token being checked belongs to the namespace %s, "+
			"and you are not allowed to run this report there", home.Here.Path)
	}

	s := newScope(c, home)
	h, err := s.tokenHolder(ctx, t)
	return s, h, err
}

// findRole looks up a role by name or path. Among a token role's variants, it prefers one that has access.
func findRole(ctx context.Context, k *checker, name string) (*holder, error) {
	unconditional := func(g accessreport.Grant) bool { return g.If == nil }
	found := map[string]*holder{} // by path
	err := k.visitRoles(ctx, func(h *holder) error {
		if !strings.EqualFold(h.Name, name) && !strings.EqualFold(h.Path, name) {
			return nil
		}
		if h.isVariant {
			addsAccess := k.grants(ctx, h) != nil && !slices.ContainsFunc(k.grants(ctx, found[h.Path]), unconditional)
			if !addsAccess {
				return nil
			}
		}
		found[h.Path] = h
		return nil
	})
	if err != nil {
		return nil, err
	}
	if exact := found[name]; exact != nil {
		return exact, nil
	}

	paths := slices.Sorted(maps.Keys(found))
	switch {
	case len(paths) == 0:
		return nil, engine.Invalidf("no role or user named %q assigns policies in this namespace: "+
			"give the name of a role or user, or a path such as auth/kubernetes/role/app. "+
			"If the role belongs to an auth plugin, give a token issued for that role instead", name)
	case len(paths) > 1:
		return nil, engine.Invalidf("several roles are named %q: give one of %s", name, strings.Join(paths, ", "))
	}
	return found[paths[0]], nil
}
