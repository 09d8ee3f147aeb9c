package accessapi_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/engine"
)

func (s server) kubernetesRole(name, namespaces, accounts, policies string) {
	s.T.Helper()
	s.write("auth/kubernetes/role/"+name, fields{"bound_service_account_namespaces": namespaces, "bound_service_account_names": accounts, "policies": policies, "alias_name_source": "serviceaccount_name"})
}

func TestWhoCoversEachAuthMethod(t *testing.T) {
	s := start(t, "kubernetes", "userpass", "jwt", "ldap", "github", "approle", "login")
	s.policy("app", rule("secret/data/app", "read"))
	s.policy("blocked", rule("secret/data/app", "deny"))
	s.kubernetesRole("app", "a,b", "default", "app")
	s.kubernetesRole("blocked", "c", "default", "app,blocked")
	s.write("auth/userpass/users/ada", fields{"password": "x", "token_policies": "APP"})
	s.write("auth/approle/role/ci", fields{"role_id": "the-role-id", "token_policies": "app"})
	s.write("auth/jwt/role/ci", fields{"role_type": "jwt", "user_claim": "sub", "bound_subject": "repo", "token_policies": "app"})
	s.write("auth/ldap/groups/dev", fields{"policies": "app"})
	s.write("auth/ldap/users/bob", fields{"groups": "dev"})
	s.write("auth/github/map/teams/default", fields{"value": "app"})
	s.write("auth/token/roles/choose", fields{"allowed_policies": "app,blocked"})
	s.write("auth/token/roles/glob", fields{"allowed_policies_glob": "a*"})
	s.write("auth/token/roles/any", fields{"disallowed_policies": "other"})
	s.write("auth/token/roles/not", fields{"disallowed_policies": "app"})
	for range 2 {
		s.write("auth/token/create", fields{"policies": "app", "display_name": "job"})
	}
	resp := s.Must(s.Root, engine.Read, "sys/access/who", `{"path":"secret/app"}`)
	wantLines(t, holders(resp.Data.(accessreport.Who)), "policy app", "role auth/kubernetes/role/app a/default b/default", "role auth/userpass/users/ada",
		"role auth/approle/role/ci", "role auth/jwt/role/ci bound_subject=repo", "role auth/ldap/groups/dev", "role auth/ldap/users/bob", "role auth/github/config",
		"role auth/github/map/teams/default", "role auth/token/roles/choose", "role auth/token/roles/glob", "role auth/token/roles/any", "token token-job")
	wantLines(t, resp.Warnings, "The roles of auth/login/ are not included, because a plugin cannot report its roles. Service tokens issued by that auth method are included.")
	if text := encode(resp.Data); strings.Contains(text, "the-role-id") || !strings.Contains(text, `"tokens":2`) {
		t.Errorf("want two tokens in one row, and no role ID: %s", text)
	}
	if report := s.who(fields{"path": "secret/app", "limit": 2}); len(report.Grants) != 2 || report.Total != 15 {
		t.Errorf("with a limit of 2: %d of %d grants", len(report.Grants), report.Total)
	}
}

func TestWhoSolvesTemplates(t *testing.T) {
	s := start(t, "kubernetes")
	accessor := s.Accessor("kubernetes/")
	namespace := "identity.entity.aliases." + accessor + ".metadata.service_account_namespace"
	s.policy("own", rule("secret/data/{{"+namespace+"}}/*", "read")+rule("old/{{identity.entity.name}}", "read"))
	s.kubernetesRole("teams", "team-*", "app", "own")
	s.kubernetesRole("other", "other", "app", "own")
	condition := " if " + namespace + ` is "team-a"`
	wantLines(t, holders(s.who(fields{"path": "secret/team-a/db"})), "policy own"+condition, "role auth/kubernetes/role/teams team-a/app"+condition)

	id := s.create("identity/entity", fields{"name": "pod"})
	s.write("identity/entity-alias", fields{"name": "team-b/app", "canonical_id": id, "mount_accessor": accessor})
	condition = ` if identity.entity.name is "pod"`
	wantLines(t, holders(s.who(fields{"path": "old/pod"})), "entity pod team-b/app auth/kubernetes/role/teams",
		"policy own"+condition, "role auth/kubernetes/role/teams team-*/app"+condition, "role auth/kubernetes/role/other other/app"+condition)
}

func TestPathsAreReadAsKVDoes(t *testing.T) {
	s := start(t)
	s.put("secret/data/data/odd")
	for _, c := range []struct{ path, pathType, want string }{
		{"secret/app", "", "read secret/data/app"}, {"/secret/", "", "list secret/metadata/"}, {"old/app", "", "read old/app"},
		{"secret/config", "", "read secret/data/config"}, {"secret/config", "api", "read secret/config"},
		{"secret/data/app", "", "read secret/data/app"}, {"secret/data/app", "kv", "read secret/data/data/app"}, {"secret/data/odd", "", "read secret/data/odd"}, {"secret", "", "list secret/metadata/"},
	} {
		if got := s.who(fields{"path": c.path, "path_type": c.pathType}); got.Capability+" "+got.Path != c.want {
			t.Errorf("%+v: got %+v", c, got.Request)
		}
	}
	for _, bad := range []fields{{"path": "/"}, {"path": "a/../b"}, {"path": "a\nb"}, {"path": "a", "capability": "sudo"}, {"path": "a", "path_type": "x"}, {"path": "a", "limit": 0}} {
		s.Fails(engine.Invalid, "must", s.Root, engine.Read, "sys/access/who", encode(bad))
	}
}

func TestReportsNeedRights(t *testing.T) {
	s := start(t)
	wide, auditor := s.Grant("wide", rule("*", "read update")), s.Grant("auditor", rule("sys/access/*", "read update sudo"))
	body := encode(fields{"path": "secret/app", "token": wide, "policy": rule("a", "read")})
	for route, op := range map[string]engine.Operation{"who": engine.Read, "review": engine.Read, "explain": engine.Update, "dry-run/p": engine.Update} {
		s.Fails(engine.Denied, "permission denied", wide, op, "sys/access/"+route, body)
		s.Must(auditor, op, "sys/access/"+route, body)
	}
	s.Fails(engine.Denied, "permission denied", "", engine.Read, "sys/access/explain-self", body)
	s.Fails(engine.Invalid, "sys/access/dry-run", s.Root, engine.Update, "sys/policies/acl/p", encode(fields{"policy": rule("a", "read"), "dry_run": true}))
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "sys/policies/acl/p", "")
}

func TestWhoStaysInTheCallersNamespaces(t *testing.T) {
	s := start(t)
	s.write("sys/namespaces/team", nil)
	s.write("team/sys/mounts/secret", fields{"type": "kv-v2"})
	s.policy("above", rule("team/secret/*", "read"))
	s.write("team/sys/policy/inside", fields{"policy": rule("secret/*", "read")})
	s.write("team/sys/policy/auditor", fields{"policy": rule("sys/access/*", "read sudo")})
	tenant := s.write("team/auth/token/create", fields{"policies": "auditor"}).Auth.ClientToken
	for _, c := range []struct {
		token, route, path string
		want               []string
	}{
		{s.Root, "team/sys/access/who", "secret/app", []string{"policy above", "policy team/inside"}},
		{tenant, "team/sys/access/who", "secret/app", []string{"policy team/inside"}},
		{s.Grant("a", rule("team/sys/access/*", "read sudo")), "team/sys/access/who", "secret/app", []string{"policy team/inside"}},
		{s.Grant("b", rule("sys/access/*", "read sudo")), "sys/access/who", "team/secret/data/app", []string{"policy above"}},
	} {
		resp := s.Must(c.token, engine.Read, c.route, encode(fields{"path": c.path}))
		wantLines(t, holders(resp.Data.(accessreport.Who)), c.want...)
		if strings.Contains(encode(resp.Warnings), "is not included") != (len(c.want) == 1) {
			t.Errorf("%v: warnings %q", c.want, resp.Warnings)
		}
	}
}

func TestWhoHidesMountsOfOtherNamespaces(t *testing.T) {
	s := start(t)
	s.write("sys/namespaces/team", nil)
	auditor := s.Grant("auditor", rule("sys/access/*", "read sudo"))
	observe := func() string {
		resp := s.Must(auditor, engine.Read, "sys/access/who", `{"path":"team/kv/app"}`)
		return encode(resp.Data) + encode(resp.Warnings)
	}
	before := observe()
	s.write("team/sys/mounts/kv", fields{"type": "kv-v2"})
	wantLines(t, []string{observe()}, before)
}

func TestWhoFollowsTokenRolesToEntities(t *testing.T) {
	s := start(t)
	s.put("old/app")
	s.policy("app", rule("old/app", "read"))
	s.policy("own", rule("old/{{identity.entity.name}}", "read"))
	id := s.create("identity/entity", fields{"name": "boss", "policies": "app"})
	s.write("identity/entity-alias", fields{"name": "boss", "canonical_id": id, "mount_accessor": s.Accessor("token/")})
	s.write("auth/token/roles/as-boss", fields{"allowed_entity_aliases": "b*"})
	s.write("auth/token/roles/as-other", fields{"allowed_entity_aliases": "other"})
	s.write("auth/token/roles/own", fields{"allowed_policies": "own"})
	const condition = ` if identity.entity.name is "app"`
	wantLines(t, holders(s.who(fields{"path": "old/app"})), "policy app", "entity boss", "role auth/token/roles/as-boss", "policy own"+condition, "role auth/token/roles/own"+condition)
	wantLines(t, []string{s.explain(fields{"path": "old/app", "role": "as-boss"}).Summary}, `The rule "old/app" allows read, but only as the entity boss.`)
	s.Must(s.write("auth/token/create/as-boss", fields{"entity_alias": "boss", "policies": "default"}).Auth.ClientToken, engine.Read, "old/app", "")
}

func TestWhoChecksBothSpellingsOfAName(t *testing.T) {
	s := start(t)
	token := s.Grant("p", rule("sys/policy/*", "read")+rule("sys/policy/admin", "deny"))
	s.Fails(engine.Denied, "", token, engine.Read, "sys/policy/ADMIN", "")
	wantLines(t, holders(s.who(fields{"path": "sys/policy/ADMIN"})))
}
