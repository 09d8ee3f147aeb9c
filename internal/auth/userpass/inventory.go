package userpass

import (
	"context"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
)

// VisitRoles implements engine.RoleLister.
func (m *Method) VisitRoles(ctx context.Context, req *engine.Request, visit func(engine.Role) error) error {
	return m.users.Visit(ctx, req, func(name string, r *user) error {
		out := r.Token.Role("users/", name)
		auth.DescribeLogin(&out, func(string) *engine.Grant { return r.grant(name) })
		return visit(out)
	})
}
