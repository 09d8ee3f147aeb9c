package jwt

import (
	"context"

	"github.com/strongroom/strongroom/auth"
	"github.com/strongroom/strongroom/engine"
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
		subjects, _ := out.Subjects(engine.Alias{})
		out.Subjects = func(a engine.Alias) ([]string, bool) { return subjects, r.canCreate(a) }
		return visit(out)
	})
}

// canCreate reports whether a login by r can result in the alias.
func (r *role) canCreate(alias engine.Alias) bool {
	claimOf := map[string]string{}
	for claim, key := range r.Mappings {
		claimOf[key] = claim
	}
	for key, value := range alias.Metadata {
		if claim, mapped := claimOf[key]; key != "role" && (!mapped || !r.allowsClaim(claim, value)) {
			return false
		}
	}
	return alias.Name == "" || r.allowsClaim(r.UserClaim, alias.Name)
}

func (r *role) allowsClaim(claim, value string) bool {
	wanted, bound := r.Claims[claim]
	return (!bound || r.matchesClaim(wanted, value)) && (claim != "sub" || r.Subject == "" || r.Subject == value)
}
