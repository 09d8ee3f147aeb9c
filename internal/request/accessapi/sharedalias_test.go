package accessapi_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// sharedAliasServer has two JWT roles for the same callers. "plain" has the policy "p", and "mapped" sets the metadata "team".
type sharedAliasServer struct {
	server
	alias string // the start of the templates for their aliases
	sign  func(fields) string
}

const plainRole = "auth/m/role/plain"

func startSharedAlias(t *testing.T) sharedAliasServer {
	s := start(t)
	key, sign := newSigner()
	s.write("sys/auth/m", fields{"type": "jwt"})
	s.write("auth/m/config", fields{"jwt_validation_pubkeys": []string{key}})
	out := sharedAliasServer{s, "identity.entity.aliases." + s.Accessor("m/") + ".", sign}
	out.role("plain", fields{"token_policies": "p"})
	out.role("mapped", fields{"claim_mappings": fields{"team": "team"}})
	s.put("old/fin/db")
	return out
}

func (s sharedAliasServer) role(name string, more fields) {
	s.write("auth/m/role/"+name, with(more, fields{"role_type": "jwt", "user_claim": "sub", "bound_audiences": "a"}))
}

func (s sharedAliasServer) login(role string) *gateway.Response {
	return s.logIn("login", fields{"role": role, "jwt": s.sign(fields{"aud": "a", "sub": "mira", "team": "fin"})})
}

func TestALaterLoginGivesAccessToAnEarlierToken(t *testing.T) {
	s := startSharedAlias(t)
	s.write("identity/entity/id/"+s.login("mapped").Auth.EntityID, fields{"name": "mira"})
	text := rule("old/{{"+s.alias+"metadata.team}}/*", "read")
	report := s.dryRun("p", text)
	wantLines(t, effects(report), "role "+plainRole+" bound_audiences=a gains read old/fin/db", "entity mira bound_audiences=a "+plainRole+" gains read old/fin/db")
	wantOmission(t, report.Omissions, "A later login by another role of auth/m/")
	s.policy("p", text)
	condition := " if " + s.alias + `metadata.team is "fin"`
	wantLines(t, holders(s.who(fields{"path": "old/fin/db"})), "policy p"+condition, "role "+plainRole+" bound_audiences=a"+condition, "entity mira bound_audiences=a "+plainRole)

	// Access that does not depend on the metadata is listed once.
	text += rule("old/fin/db", "read list")
	s.policy("p", text)
	wantLines(t, holders(s.who(fields{"path": "old/fin/db"})), "policy p", "role "+plainRole+" bound_audiences=a", "entity mira bound_audiences=a "+plainRole)
	lines := effects(s.dryRun("p", text+rule("old/fin/db", "update")))
	wantLines(t, slices.DeleteFunc(lines, func(line string) bool { return !strings.HasPrefix(line, "entity") }), "entity mira bound_audiences=a "+plainRole+" gains write old/fin/db")

	token := s.login("plain").Auth.ClientToken
	s.login("mapped")
	s.policy("p", rule("old/{{"+s.alias+"metadata.team}}/*", "read"))
	s.Must(token, engine.Read, "old/fin/db", "")
}

func TestBoundClaimsDoNotRestrictMetadataFromAnotherClaim(t *testing.T) {
	s := startSharedAlias(t)
	s.policy("p", rule("old/{{"+s.alias+"metadata.team}}/*", "read"))
	for claim, allowed := range map[string]bool{"team": false, "sub": true} {
		s.role("plain", fields{"token_policies": "p", "claim_mappings": fields{claim: "team"}, "bound_claims": fields{claim: "mira"}})
		got := s.explain(fields{"path": "old/fin/db", "role": plainRole})
		if wantOmission(t, got.Omissions, "A later login by another role"); got.Allowed != allowed {
			t.Errorf("with the claim %s: %+v", claim, got)
		}
	}
	s.role("plain", fields{"token_policies": "p", "claim_mappings": fields{"sub": "team"}, "bound_claims": fields{"sub": "mira"}})
	token := s.login("plain").Auth.ClientToken
	s.login("mapped")
	s.Must(token, engine.Read, "old/fin/db", "")
}

func TestAliasMetadataDoesNotDenyExistingAliases(t *testing.T) {
	s := startSharedAlias(t)
	s.login("mapped")
	s.role("plain", fields{"token_policies": "p", "alias_metadata": fields{"blocked": "fin"}})
	s.policy("p", rule("old/*", "read")+rule("old/{{"+s.alias+"custom_metadata.blocked}}/*", "deny"))
	got := s.explain(fields{"path": "old/fin/db", "role": plainRole})
	if !got.Allowed || !strings.Contains(encode(got.Hints), "denies the request if "+s.alias+"custom_metadata.blocked") {
		t.Errorf("explain: %+v", got)
	}
	wantOmission(t, got.Omissions, "alias_metadata applies only to new aliases")
	if got := holders(s.who(fields{"path": "old/fin/db"})); !slices.Contains(got, "role "+plainRole+" bound_audiences=a") {
		t.Errorf("who: %q", got)
	}
	s.Must(s.login("plain").Auth.ClientToken, engine.Read, "old/fin/db", "")
}

// The grant needs one value of a first login, and the removed deny another.
func TestDryRunCombinesTheValuesOfAFirstLogin(t *testing.T) {
	s := startSharedAlias(t)
	s.role("plain", fields{"token_policies": "p", "alias_metadata": fields{"team": "fin", "blocked": "db"}})
	grant := rule("old/{{"+s.alias+"custom_metadata.team}}/*", "read")
	s.policy("p", grant+rule("old/fin/{{"+s.alias+"custom_metadata.blocked}}", "deny"))
	wantLines(t, effects(s.dryRun("p", grant)), "role "+plainRole+" bound_audiences=a gains read old/fin/db")
}

func TestExplainNamesTheLoginsThatATemplateDenies(t *testing.T) {
	s := startSharedAlias(t)
	s.role("mapped", fields{"token_policies": "p", "claim_mappings": fields{"team": "team"}, "bound_claims": fields{"team": "fin"}})
	s.policy("p", rule("old/*", "read")+rule("old/{{"+s.alias+"metadata.team}}/*", "deny"))
	if got := s.explain(fields{"path": "old/fin/db", "role": "mapped"}); len(got.Hints) != 1 || !strings.Contains(got.Hints[0].Message, `metadata.team is "fin"`) {
		t.Errorf("explain: %+v", got)
	}
	s.Fails(engine.Denied, "", s.login("mapped").Auth.ClientToken, engine.Read, "old/fin/db", "")
}

// For every order of logins by two roles, the reports made before the logins include the access that the token really has.
func TestReportsCoverLoginsInARow(t *testing.T) {
	for _, order := range []string{"plain", "mapped plain", "plain mapped", "mapped plain mapped"} {
		s := startSharedAlias(t)
		s.role("plain", fields{"token_policies": "p", "alias_metadata": fields{"site": "plain"}})
		s.role("mapped", fields{"claim_mappings": fields{"team": "team"}, "alias_metadata": fields{"site": "mapped", "desk": "fin"}})
		paths := []string{"old/fin/db", "old/plain/db", "old/mapped/db"}
		s.put(paths...)
		for _, template := range []string{"metadata.team", "metadata.role", "custom_metadata.site", "custom_metadata.desk"} {
			templated := "old/{{" + s.alias + template + "}}/*"
			for _, text := range []string{rule(templated, "read"), rule("old/*", "read") + rule(templated, "deny")} {
				s.checkLogins(strings.Fields(order), text, paths)
			}
		}
	}
}

func (s sharedAliasServer) checkLogins(roles []string, text string, paths []string) {
	s.policy("p", rule("none", "read"))
	gains, reported := effects(s.dryRun("p", text)), map[string][3]bool{}
	s.policy("p", text)
	for _, path := range paths {
		ofRole := func(line string) bool { return strings.HasPrefix(line, "role "+plainRole) }
		reported[path] = [3]bool{
			slices.ContainsFunc(gains, func(line string) bool { return ofRole(line) && strings.Contains(line, path) }),
			slices.ContainsFunc(holders(s.who(fields{"path": path})), ofRole),
			s.explain(fields{"path": path, "role": plainRole}).Allowed,
		}
	}
	var plain *gateway.Response
	for _, role := range roles {
		if login := s.login(role); role == "plain" {
			plain = login
		}
	}
	for _, path := range paths {
		if _, err := s.Do(plain.Auth.ClientToken, engine.Read, path, ""); err == nil && reported[path] != [3]bool{true, true, true} {
			s.T.Errorf("after logins by %q the token reads %s, but the dry run, who and explain report %v for:\n%s", roles, path, reported[path], text)
		}
	}
	s.Must(s.Root, engine.Delete, "identity/entity/id/"+plain.Auth.EntityID, "")
}
