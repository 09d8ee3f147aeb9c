package approle

import (
	"context"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
)

// VisitRoles implements engine.RoleLister.
func (m *Method) VisitRoles(ctx context.Context, req *engine.Request, visit func(engine.Role) error) error {
	return m.roles.Visit(ctx, req, func(name string, r *role) error {
		out := r.Token.Role("role/", name)
		auth.DescribeLogin(&out, func(sample string) *engine.Grant {
			g := r.Token.Grant()
			if r.BindSecretID {
				g.Metadata = map[string]string{sample: sample}
			}
			return r.identify(g, name)
		})
		return visit(out)
	})
}
