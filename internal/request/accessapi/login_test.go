package accessapi_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

// loginCheck compares the reports about one role with a real login by that role.
type loginCheck struct {
	server
	role, prefix string // the role's path, and the start of the templates for its aliases
	login        func(who string) *gateway.Response
	values       map[string]string // of the templates, after a login as "red"
	anyKey       bool              // the caller chooses the metadata keys
}

// aliasValues returns the template values of the alias of a login.
func (c *loginCheck) aliasValues(login *gateway.Response) map[string]string {
	alias := activetest.Data(c.T, c.Must(c.Root, engine.Read, "identity/entity/id/"+login.Auth.EntityID, ""))["aliases"].([]any)[0].(fields)
	values := map[string]string{c.prefix + "name": alias["name"].(string)}
	for _, field := range []string{"metadata", "custom_metadata"} {
		metadata, _ := alias[field].(fields)
		for key, value := range metadata {
			values[c.prefix+field+"."+key] = value.(string)
		}
	}
	return values
}

// applies reports whether a row of a report is about the login.
func (c *loginCheck) applies(h accessreport.Holder, conditions map[string]string) bool {
	for name, value := range conditions {
		if c.values[name] != value {
			return false
		}
	}
	return h.Path == c.role
}

// predicts reports whether a dry run says that the login gains or loses read on path.
func (c *loginCheck) predicts(report accessreport.DryRun, change, path string) bool {
	return slices.ContainsFunc(report.Effects, func(e accessreport.Effect) bool {
		return c.applies(e.Holder, e.If) && slices.ContainsFunc(e.Changes, func(x accessreport.Change) bool { return x.Change == change && slices.Contains(x.Secrets, path) })
	})
}

// checkTemplate runs the reports on rules with the template, and then logs in. earlier is who logs in before that, or "".
func (c *loginCheck) checkTemplate(name, earlier string) {
	path, templated := "old/"+c.values[name], "old/{{"+name+"}}"
	usable := c.values[name] != "" && !strings.Contains(c.values[name], "/")
	if !usable {
		path = "old/red"
	}
	c.put(path)
	var entities []string
	if earlier != "" {
		entities = append(entities, c.login(earlier).Auth.EntityID)
	}
	c.policy("p", rule("old/*", "read"))
	loses := c.predicts(c.dryRun("p", rule("old/*", "read")+rule(templated, "deny")), "loses", path)
	c.policy("p", rule("none", "read"))
	dryRun := c.dryRun("p", rule(templated, "read"))
	c.policy("p", rule(templated, "read"))
	who, explanation := c.who(fields{"path": path}), c.explain(fields{"path": path, "role": c.role})
	i := slices.IndexFunc(who.Grants, func(g accessreport.Grant) bool { return c.applies(g.Holder, g.If) })

	login := c.login("red")
	_, err := c.Do(login.Auth.ClientToken, engine.Read, path, "")
	if allowed, gains := err == nil, c.predicts(dryRun, "gains", path); allowed != usable || gains != allowed || loses != allowed || i >= 0 != allowed || allowed && !explanation.Allowed {
		c.T.Errorf("%s after a login by %q: a real read: %v; gains: %t, loses by a deny: %t, in who: %t, explain: %s", name, earlier, err, gains, loses, i >= 0, explanation.Summary)
	}
	if i >= 0 && who.Grants[i].If != nil && !strings.Contains(encode(dryRun.Omissions), "known only at login") && !strings.HasSuffix(name, ".name") {
		c.T.Errorf("%s is not known, but the dry run does not say so: %q", name, dryRun.Omissions)
	}
	if _, set := c.values[name]; !set && explanation.Allowed && !c.anyKey {
		c.T.Errorf("no login sets %s, but explain says: %s", name, explanation.Summary)
	}
	for _, id := range append(entities, login.Auth.EntityID) {
		c.Must(c.Root, engine.Delete, "identity/entity/id/"+id, "")
	}
}

// checkGroups expects a report to admit that it does not know the groups, if a login really joins one.
func (c *loginCheck) checkGroups() {
	for _, name := range []string{"red", "dev", "ops"} {
		id := c.create("identity/group", fields{"name": name, "type": "external", "policies": "of-group"})
		c.write("identity/group-alias", fields{"name": name, "canonical_id": id, "mount_accessor": c.Accessor("m/")})
	}
	joins := len(c.login("red").Auth.IdentityPolicies) > 0
	for _, omissions := range [][]string{c.who(fields{"path": "old/a"}).Omissions, c.explain(fields{"path": "old/a", "role": c.role}).Omissions, c.dryRun("p", rule("old/*", "list")).Omissions} {
		if strings.Contains(encode(omissions), "The groups of a login at auth/m/") != joins {
			c.T.Errorf("a login joins a group: %t; the report omits %q", joins, omissions)
		}
	}
}

func checkLoginMethod(t *testing.T, method string, m loginMethod) {
	for _, role := range m.randomRoles(rand.New(rand.NewPCG(62, 3))) {
		t.Run(fmt.Sprint(method, " ", encode(role)), func(t *testing.T) {
			s := start(t)
			s.write("sys/auth/m", fields{"type": method})
			c := &loginCheck{server: s, role: "auth/m/" + m.role, prefix: "identity.entity.aliases." + s.Accessor("m/") + ".", login: m.setUp(s, role), anyKey: role["bind_secret_id"] == true}
			first := c.login("red")
			c.values = c.aliasValues(first)
			s.Must(s.Root, engine.Delete, "identity/entity/id/"+first.Auth.EntityID, "")
			names := slices.AppendSeq([]string{c.prefix + "metadata.unset", c.prefix + "custom_metadata.unset"}, maps.Keys(c.values))
			for _, name := range slices.Sorted(slices.Values(names)) {
				c.checkTemplate(name, "")
				c.checkTemplate(name, "blue")
			}
			c.checkGroups()
		})
	}
}

func TestReportsAgreeWithRealLogins(t *testing.T) {
	for method, m := range loginMethods() {
		checkLoginMethod(t, method, m)
	}
}

func ldapOptions() map[string][]any {
	return map[string][]any{"username_as_alias": {false, true}, "userattr": {"uid"}}
}

// A new field must be given values in loginMethods, or be classified in auth-fields.txt.
func TestEveryAuthFieldIsClassified(t *testing.T) {
	known := strings.Fields(regexp.MustCompile("#.*").ReplaceAllString(string(must(os.ReadFile("testdata/auth-fields.txt"))), ""))
	dirs, _ := filepath.Glob("../../auth/*/login.go")
	if len(dirs) != len(authMethods()) || len(loginMethods())+1 != len(dirs) {
		t.Errorf("authMethods and loginMethods must have every method of %q", dirs)
	}
	var unknown []string
	for method, factory := range authMethods() {
		options := loginMethods()[method].allOptions()
		if method == "ldap" {
			maps.Copy(options, ldapOptions())
		}
		var e engine.Engine
		enginetest.New(t, storage.NewMem(), "auth/m/", func(env engine.Env) (_ engine.Engine, err error) {
			e, err = factory(env)
			return e, err
		}, nil)
		for _, route := range e.Routes() {
			for _, f := range route.Fields {
				if route.Write != nil && options[f.Name] == nil && !slices.Contains(known, f.Name) {
					unknown = append(unknown, f.Name)
				}
			}
		}
	}
	for f := range reflect.TypeFor[token.Role]().Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); !slices.Contains(known, name) {
			unknown = append(unknown, name)
		}
	}
	if slices.Sort(unknown); unknown != nil {
		t.Errorf("new fields %s: if one can change a login's alias, metadata or groups, add it to loginMethods; otherwise to testdata/auth-fields.txt", slices.Compact(unknown))
	}
}

func TestAnnotationsAreKnownOnlyAtLogin(t *testing.T) {
	s := start(t, "kubernetes")
	s.put("old/red")
	s.kubernetesRole("r", "ns", "app", "p")
	text := rule("old/{{identity.entity.aliases."+s.Accessor("kubernetes/")+".metadata.team}}", "read")
	wantLines(t, effects(s.dryRun("p", text)))
	s.write("auth/kubernetes/config", fields{"kubernetes_host": "https://127.0.0.1:1", "disable_local_ca_jwt": true, "use_annotations_as_alias_metadata": true})
	report := s.dryRun("p", text)
	wantLines(t, effects(report), "role auth/kubernetes/role/r ns/app gains read old/red")
	wantOmission(t, report.Omissions, `"team" at auth/kubernetes/ is known only at login`)
}

// An entity that last logged in by one role gets the metadata of another role when it logs in by that one.
// A later login by the first role brings its metadata back, for the earlier token too.
func TestALoginReplacesTheMetadataOfAnEntity(t *testing.T) {
	s := start(t)
	s.write("sys/auth/m", fields{"type": "jwt"})
	entity := setUpJWT(s, fields{"user_claim": "sub", "claim_mappings": fields{"team": "team"}})("red").Auth.EntityID
	s.write("identity/entity/id/"+entity, fields{"name": "ada"})
	for _, role := range []string{"x", "y"} {
		s.write("auth/m/role/"+role, fields{"role_type": "jwt", "user_claim": "sub", "bound_subject": "ada", "token_policies": "p"})
	}
	s.put("old/ada/r", "old/ada/y")
	text := rule("old/{{identity.entity.name}}/{{identity.entity.aliases."+s.Accessor("m/")+".metadata.role}}", "read")
	wantLines(t, effects(s.dryRun("p", text)), "entity ada bound_subject=ada auth/m/role/y gains read old/ada/y",
		"entity ada bound_subject=ada auth/m/role/x gains read old/ada/r", "entity ada bound_subject=ada auth/m/role/y gains read old/ada/r")
}

func TestTokenRolesSetOnlyTheAliasName(t *testing.T) {
	s := start(t)
	s.put("old/name/red", "old/name/blue", "old/team/red")
	s.write("auth/token/roles/r", fields{"allowed_policies": "p", "allowed_entity_aliases": "r*", "orphan": true})
	alias := "identity.entity.aliases." + s.Accessor("token/")
	text := rule("old/name/{{"+alias+".name}}", "read") + rule("old/team/{{"+alias+".metadata.team}}", "read")
	wantLines(t, effects(s.dryRun("p", text)), "role auth/token/roles/r gains read old/name/red")
	s.policy("p", text)
	raw := s.write("auth/token/create/r", fields{"entity_alias": "red", "meta": fields{"team": "red"}}).Auth.ClientToken
	s.Must(raw, engine.Read, "old/name/red", "")
	s.Fails(engine.Denied, "", raw, engine.Read, "old/team/red", "")
}
