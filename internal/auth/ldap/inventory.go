package ldap

import (
	"cmp"
	"context"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
)

// VisitRoles implements engine.RoleLister. It does not query the directory, so a user has only the groups that are stored here.
func (m *Method) VisitRoles(ctx context.Context, req *engine.Request, visit func(engine.Role) error) error {
	c, err := m.loadConfig(ctx, req)
	if err != nil {
		return err
	}
	c = cmp.Or(c, &config{})

	describe := func(folder, name string, policies ...string) engine.Role {
		out := c.Token.Role(folder, name, policies...)
		auth.DescribeLogin(&out, func(sample string) *engine.Grant {
			return (&person{name: sample, alias: sample}).identify(c.Token.Grant(), []string{sample})
		})
		return out
	}

	if err := visit(describe("", "config")); err != nil {
		return err
	}
	err = m.groups.Visit(ctx, req, func(name string, e *entry) error { return visit(describe("groups/", name, e.Policies...)) })
	if err != nil {
		return err
	}

	return m.users.Visit(ctx, req, func(name string, _ *entry) error {
		e, err := m.entitle(ctx, req, c, name, nil)
		if err != nil {
			return err
		}
		return visit(describe("users/", name, e.policies...))
	})
}
