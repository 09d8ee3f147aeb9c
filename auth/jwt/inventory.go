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
		return visit(out)
	})
}
