package github

import (
	"cmp"
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
)

// VisitRoles implements engine.RoleLister. It does not query GitHub, so users are reported without teams.
func (m *Method) VisitRoles(ctx context.Context, req *engine.Request, visit func(engine.Role) error) error {
	c, err := m.loadConfig(ctx, req)
	if err != nil {
		return err
	}
	c = cmp.Or(c, &config{})

	everyone := c.Token
	kinds := []mappings{m.teams, m.users}
	for _, s := range kinds {
		defaults, err := s.policiesOf(ctx, req)
		if err != nil {
			return err
		}
		everyone.Policies = slices.Concat(everyone.Policies, defaults)
	}

	describe := func(folder, name string, policies ...string) engine.Role {
		out := everyone.Role(folder, name, policies...)
		auth.DescribeLogin(&out, func(sample string) *engine.Grant {
			who := &member{org: sample, teams: []string{sample}}
			who.user.Login = sample
			return who.addIdentity(everyone.Grant())
		})
		return out
	}

	for _, s := range kinds {
		err := s.stored.Visit(ctx, req, func(name string, mapped *mapping) error {
			out := describe(s.path()+"/", name, mapped.policies()...)
			if s == m.users && name != defaultKey {
				out.Alias = name
			}
			return visit(out)
		})
		if err != nil {
			return err
		}
	}
	return visit(describe("", "config"))
}
