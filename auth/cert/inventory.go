package cert

import (
	"context"

	"github.com/strongroom/strongroom/auth"
	"github.com/strongroom/strongroom/engine"
)

// VisitRoles implements engine.RoleLister.
func (m *Method) VisitRoles(ctx context.Context, req *engine.Request, visit func(engine.Role) error) error {
	return m.roles.Visit(ctx, req, func(name string, r *role) error {
		out := r.Token.Role("certs/", name)
		auth.Bind(&out, map[string][]string{
			"allowed_names": r.Names, "allowed_common_names": r.CommonNames, "allowed_dns_sans": r.DNSNames, "allowed_email_sans": r.Emails,
			"allowed_uri_sans": r.URIs, "allowed_organizational_units": r.Units, "allowed_organizations": r.Organizations,
		}, true)
		return visit(out)
	})
}
