package accessapi_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

func TestExplainSpotsMistakes(t *testing.T) {
	s := start(t)
	for _, c := range []struct{ rules, capability, path, want string }{
		{rule("secret/app", "read"), "read", "secret/app", `secret/ is KV version 2, so the rule "secret/app" needs data/ after the mount.`},
		{rule("old/data/*", "read"), "read", "old/app", `old/ is KV version 1, which has no data/ in its paths. Remove that segment from the rule "old/data/*".`},
		{rule("secret/data/*", "read list"), "list", "secret/app",
			`KV version 2 lists folders through the path secret/metadata/, so the policy needs the list capability there. The rule "secret/data/*" grants that capability on the wrong path, where it has no effect.`},
		{rule("secret/*", "read") + rule("secret/data/a*", "update"), "read", "secret/app",
			`The rule "secret/*" has the read capability, but the more specific rule "secret/data/a*" takes precedence. Rules for different paths are not combined.`},
		{rule("old/app/*", "read"), "read", "old/app", `The nearest rule is "old/app/*". That rule matches only subpaths of the requested path, not the path itself.`},
		{rule("old/app", "read"), "read", "old/app/db", `The nearest rule is "old/app". To match subpaths, the rule's path must end in "/*".`},
		{rule("old/*/db", "read"), "read", "old/app/db", `The nearest rule is "old/*/db". A "*" is a wildcard only at the end of a path: use "+" to match one segment.`},
		{rule("old/App", "read"), "read", "old/app", `The nearest rule is "old/App". Paths are case-sensitive.`},
		{rule("old/app", "update"), "create", "old/app", "The first write to this path needs create, and later writes need update. The rule has only one of these capabilities."},
		{rule("sys/policy/*", "create"), "create", "sys/policy/a", "Every write to this path needs update, even the first one."},
		{rule("identity/oidc/provider/+/authorize", "deny"), "read", "identity/oidc/provider/a/authorize", `The rule "identity/oidc/provider/+/authorize" denies all access.`},
		{rule("sys/audit", "read"), "read", "sys/audit", `The rule "sys/audit" has the read capability, but this path also needs sudo.`},
		{rule("old/*", "read") + rule("old/app", "deny"), "read", "old/app", `The rule "old/app" denies all access.`},
		{rule("old/{{identity.entity.name}}", "read") + rule("sys/policies/acl/p", "read"), "read", "old/app",
			`The templated rule "old/{{identity.entity.name}}" of the policy "p" does not apply: the token has no entity.`},
	} {
		query := fields{"path": c.path, "capability": c.capability}
		token := s.Grant("p", c.rules)
		got := s.explainSelf(token, query)
		if got.Allowed || !strings.Contains(encode(got), encode(c.want)) {
			t.Errorf("%s: got %s\nwant %s", c.rules, encode(got), c.want)
		}
		if s.policy("p", c.rules+got.Suggestion); got.Suggestion != "" && !s.explainSelf(token, query).Allowed {
			t.Errorf("the suggestion does not allow %s: %s", c.path, got.Suggestion)
		}
	}
}

// The server changes only in ways that the token cannot observe, so its explanations must stay the same.
func TestExplainSelfRevealsNothingNew(t *testing.T) {
	s := start(t)
	s.policy("a", rule("secret/data/app", "read update")+rule("hidden/data/*", "deny"))
	token := s.write("auth/token/create", fields{"policies": "a,b"}).Auth.ClientToken
	observe := func() (lines []string) {
		for _, path := range []string{"secret/app", "secret/other", "secret/data/x", "hidden/x", "hidden/data/x", "auth/ldap/groups/X"} {
			for _, capability := range []string{"read", "list", "create", "update"} {
				resp := s.Must(token, engine.Read, "sys/access/explain-self", encode(fields{"path": path, "capability": capability}))
				lines = append(lines, encode(resp.Data)+encode(resp.Warnings))
			}
		}
		return lines
	}
	before := observe()
	s.write("sys/mounts/hidden", fields{"type": "kv-v2"})
	s.write("sys/auth/ldap", fields{"type": "ldap"})
	s.put("hidden/data/x", "secret/data/other", "secret/data/data/x")
	s.policy("a", rule("hidden/data/*", "deny read")+rule("secret/data/app", "read")+rule("secret/data/{{identity.entity.name}}", "read"))
	s.policy("b", rule("secret/data/app", "update", `denied_parameters = {"x" = []}`))
	s.policy("c", rule("secret/data/other", "read"))
	wantLines(t, observe(), before...)
}

func TestExplainFindsRoles(t *testing.T) {
	s := start(t, "kubernetes", "approle")
	s.kubernetesRole("app", "a", "b", "gone")
	if got := encode(s.explain(fields{"role": "App", "path": "old/a"})); !strings.Contains(got, `"missing_policy"`) {
		t.Errorf("the missing policy is not named: %s", got)
	}
	s.write("auth/approle/role/app", nil)
	for role, want := range map[string]string{"app": "auth/approle/role/app, auth/kubernetes/role/app", "nobody": "no role or user", "": "exactly one"} {
		s.Fails(engine.Invalid, want, s.Root, engine.Update, "sys/access/explain", encode(fields{"role": role, "path": "old/a"}))
	}
}

func TestExplainAllowsOnlyTemplatesThatALoginFills(t *testing.T) {
	s := start(t, "kubernetes", "userpass")
	s.kubernetesRole("app", "a", "b", "p")
	own := "aliases." + s.Accessor("kubernetes/")
	for template, want := range map[string]bool{
		own + ".metadata.service_account_namespace": true, own + ".metadata.service_account_name": false, own + ".metadata.namespace": false,
		"aliases.auth_gone.name": false, "aliases." + s.Accessor("userpass/") + ".name": false, "id": false,
	} {
		s.policy("p", rule("old/{{identity.entity."+template+"}}", "read"))
		if got := s.explain(fields{"role": "app", "path": "old/a"}); got.Allowed != want {
			t.Errorf("%s: %+v", template, got)
		}
	}
}

func TestExplainChecksClaimMappings(t *testing.T) {
	s := start(t, "jwt")
	s.write("auth/jwt/role/ci", fields{"role_type": "jwt", "user_claim": "sub", "bound_subject": "ada", "token_policies": "p",
		"bound_claims": fields{"dept": "red"}, "claim_mappings": fields{"dept": "team"}})
	alias := "{{identity.entity.aliases." + s.Accessor("jwt/")
	s.policy("p", rule("old/user/"+alias+".name}}", "read")+rule("old/team/"+alias+".metadata.team}}", "read")+rule("old/dept/"+alias+".metadata.dept}}", "read"))
	for path, want := range map[string]bool{"user/ada": true, "user/bob": false, "team/red": true, "team/blue": false, "dept/red": false} {
		if got := s.explain(fields{"role": "ci", "path": "old/" + path}); got.Allowed != want {
			t.Errorf("%s: %+v", path, got)
		}
	}
}

func TestExplainFindsTheDenyOnAnOpenRoute(t *testing.T) {
	s := start(t)
	s.policy("closed", rule("sys/internal/ui/search", "deny")+rule("identity/mfa/authenticators", "deny"))
	token := s.write("auth/token/create", fields{"policies": []string{"closed"}}).Auth.ClientToken
	for _, request := range []struct {
		op      engine.Operation
		path    string
		allowed bool
	}{{engine.Update, "sys/internal/ui/search", false}, {engine.List, "identity/mfa/authenticators/", false}, {engine.Read, "sys/internal/ui/usable", true}} {
		_, err := s.Do(token, request.op, request.path, "")
		explained := s.explainSelf(token, fields{"path": request.path, "capability": request.op})
		if served := engine.KindOf(err) != engine.Denied; served != request.allowed || explained.Allowed != request.allowed {
			t.Errorf("%s: the request returns %v, and explain says %q", request.path, err, explained.Summary)
		}
	}
}

func TestExplainNamesTheLimitOnTemplatedPaths(t *testing.T) {
	s := start(t, "userpass")
	var rules strings.Builder
	for i := range 1100 {
		rules.WriteString(rule(fmt.Sprint("other/", i, strings.Repeat("{{identity.entity.metadata.k}}", 8)), "read"))
	}
	s.policy("p", rule("old/a", "read")+rules.String())
	s.write("auth/userpass/users/ada", fields{"password": "a long password", "token_policies": "p"})
	login := s.Must("", engine.Update, "auth/userpass/login/ada", encode(fields{"password": "a long password"})).Auth
	s.write("identity/entity/id/"+login.EntityID, fields{"metadata": fields{"k": strings.Repeat("x", 512)}})
	if got := s.explain(fields{"token": login.ClientToken, "path": "old/a"}); got.Allowed || !strings.Contains(encode(got), "more than 4 MiB") {
		t.Errorf("%.500s", encode(got))
	}
}
