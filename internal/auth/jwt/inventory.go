package jwt

import (
	"cmp"
	"context"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
)

// VisitRoles implements engine.RoleLister.
func (m *Method) VisitRoles(ctx context.Context, req *engine.Request, visit func(engine.Role) error) error {
	return m.roles.Visit(ctx, req, func(name string, r *role) error {
		out := r.Token.Role("role/", name)
		params := map[string][]string{"bound_subject": {r.Subject}, "bound_audiences": r.Audiences}
		for claim, values := range r.Claims {
			params["bound_claims."+claim] = values
		}
		auth.Bind(&out, params, bool(r.ClaimsGlob))

		// Keep Bind's list of subjects, but rule out the aliases that the bound claims forbid.
		subjects, _ := out.Subjects(engine.Alias{})
		out.Subjects = func(a engine.Alias) ([]string, bool) { return subjects, r.allowsAlias(a) }

		var err error
		auth.DescribeLogin(&out, func(sample string) (g *engine.Grant) {
			g, err = sampleGrant(*r, name, sample)
			return cmp.Or(g, &engine.Grant{})
		})
		if err != nil {
			return err
		}

		out.Login.Sources = map[string]string{}
		for claim, key := range r.Mappings {
			out.Login.Sources[key] = claim
		}
		return visit(out)
	})
}

// sampleGrant returns the grant for a token that has sample in every claim that r reads. It renames the
// claims in a copy of r, to avoid building the nested objects that JSON pointers refer to.
func sampleGrant(r role, name, sample string) (*engine.Grant, error) {
	c := claims{"user": sample, "groups": sample}
	mappings := map[string]string{}
	for claim, key := range r.Mappings {
		renamed := "mapped " + claim
		c[renamed] = sample
		mappings[renamed] = key
	}

	r.UserClaim = "user"
	r.Mappings = mappings
	if r.GroupsClaim != "" {
		r.GroupsClaim = "groups"
	}
	return r.grant(name, c)
}

// allowsAlias reports whether the bound claims of r allow a login that results in the alias.
func (r *role) allowsAlias(alias engine.Alias) bool {
	for claim, key := range r.Mappings {
		if value, known := alias.Metadata[key]; known && !r.allowsClaim(claim, value) {
			return false
		}
	}
	return alias.Name == "" || r.allowsClaim(r.UserClaim, alias.Name)
}

func (r *role) allowsClaim(claim, value string) bool {
	if wanted, bound := r.Claims[claim]; bound && !r.matchesClaim(wanted, value) {
		return false
	}
	if claim == "sub" && r.Subject != "" {
		return r.Subject == value
	}
	return true
}
