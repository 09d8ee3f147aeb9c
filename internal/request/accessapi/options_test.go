package accessapi_test

import (
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/engine"
)

// Requests and reports agree on what a policy's options allow in a template's value.
func TestTemplateOptions(t *testing.T) {
	const path = "old/teams/acme/db"
	s := start(t, "userpass")
	s.put(path)
	s.write("auth/userpass/users/ada", fields{"password": "p", "token_policies": "p"})
	login := s.Must("", engine.Update, "auth/userpass/login/ada", `{"password":"p"}`).Auth
	for _, c := range []struct {
		suffix, value               string
		slashes, wildcards, allowed bool
	}{
		{"/*", "teams/acme", false, false, false}, {"/*", "teams/acme", false, true, false}, {"/*", "teams/acme", true, false, true},
		{"/db", "teams/acme", true, false, true}, {"/db", "teams/+", true, false, false}, {"/db", "teams/+", true, true, true},
		{"", "*", true, false, false}, {"", "*", false, true, true}, {"/acme/db", "+", false, true, true},
	} {
		const template = "identity.entity.metadata.prefix"
		text := rule("old/{{"+template+"}}"+c.suffix, "read")
		body := fields{"policy": text, acl.AllowSlashes: c.slashes, acl.AllowWildcards: c.wildcards}
		s.write("identity/entity/id/"+login.EntityID, fields{"metadata": fields{"prefix": c.value}})
		s.policy("p", text) // resets the options
		effects := s.write("sys/access/dry-run/p", body).Data.(accessreport.DryRun).Effects
		s.write("sys/policies/acl/p", body)
		_, err := s.Do(login.ClientToken, engine.Read, path, "")
		listed := slices.ContainsFunc(s.who(fields{"path": path}).Grants, func(g accessreport.Grant) bool {
			return g.Kind == accessreport.Policy && g.If[template] == c.value
		})
		if (err == nil) != c.allowed || (len(effects) > 0) != c.allowed || listed != (c.allowed && c.value != "teams/+") {
			t.Errorf("%+v: the read fails with %v, the dry run has %d effects, and who lists the value: %t", c, err, len(effects), listed)
		}
		if warnings := s.write("sys/policies/acl/p", fields{"policy": text}).Warnings; (len(warnings) > 0) != (c.slashes || c.wildcards) {
			t.Errorf("%+v: omitting the options warns %q", c, warnings)
		}
	}
}
