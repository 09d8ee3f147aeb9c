package identityapi_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// sso is an auth method that believes what it is told.
type sso struct{}

func (sso) Routes() []engine.Route {
	return []engine.Route{{Path: "login", Public: true, Fields: []engine.Field{
		{Name: "user"}, {Name: "groups", Type: engine.StringList}, {Name: "policies", Type: engine.StringList}, {Name: "meta", Type: engine.StringMap}, {Name: "type"},
	}, Write: func(_ context.Context, req *engine.Request) (*engine.Response, error) {
		d := req.Data
		return &engine.Response{Grant: &engine.Grant{Alias: d.String("user"), Groups: d.Strings("groups"), Policies: d.Strings("policies"), Metadata: d.Map("meta"), Type: d.String("type")}}, nil
	}}}
}

// directory is an sso that is asked again when a token is renewed.
type directory struct {
	sso
	groups map[string][]string // by the user, whom the token's metadata names
}

func (d *directory) Renew(_ context.Context, _ *engine.Request, g *engine.Grant) (*engine.Grant, error) {
	return &engine.Grant{Alias: g.Metadata["user"], Groups: d.groups[g.Metadata["user"]]}, nil
}

// startSSO is a server with the method at two places, and a policy "KEY" for each
// of KEYS that lets one read kv/KEY.
func startSSO(t testing.TB, keys ...string) *activetest.Server {
	t.Helper()
	return startMethod(t, sso{}, keys...)
}

// startMethod is startSSO with another method in sso's place.
func startMethod(t testing.TB, method engine.Engine, keys ...string) *activetest.Server {
	t.Helper()
	s := activetest.StartWith(t, map[string]mount.Type{"sso": {Auth: true, Factory: func(engine.Env) (engine.Engine, error) { return method, nil }}})
	s.Must(s.Root, engine.Update, "sys/mounts/kv", `{"type":"kv"}`)
	s.Must(s.Root, engine.Update, "sys/auth/sso", `{"type":"sso"}`)
	s.Must(s.Root, engine.Update, "sys/auth/other", `{"type":"sso"}`)
	for _, k := range keys {
		s.Must(s.Root, engine.Update, "kv/"+k, `{"k":"v"}`)
		s.Must(s.Root, engine.Update, "sys/policy/"+k, `{"policy":`+activetest.Quote(`path "kv/`+k+`" { capabilities = ["read"] }`)+`}`)
	}
	return s
}

// signIn logs user in at sso/; more is further JSON members, with a comma first.
func signIn(s *activetest.Server, user, more string) *gateway.Response {
	s.T.Helper()
	return s.Must("", engine.Update, "auth/sso/login", `{"user":`+activetest.Quote(user)+more+`}`)
}

// created writes to identity/ and returns the id that it answers.
func created(s *activetest.Server, path, body string) string {
	s.T.Helper()
	return activetest.Data(s.T, s.Must(s.Root, engine.Update, "identity/"+path, body))["id"].(string)
}

// reads says which of keys the token may read.
func reads(s *activetest.Server, token string, keys ...string) string {
	s.T.Helper()
	var can []string
	for _, k := range keys {
		if _, err := s.Do(token, engine.Read, "kv/"+k, ""); err == nil {
			can = append(can, k)
		} else if engine.KindOf(err) != engine.Denied {
			s.T.Fatal(err)
		}
	}
	return strings.Join(can, " ")
}

// CVE-2025-5999: who may write entities or groups must not become root by a
// spelling of its name.
func TestLessonPolicyNamesAreNormalisedBeforeTheRootCheck(t *testing.T) {
	t.Parallel()
	s := startSSO(t)
	id := created(s, "entity", `{"name":"e"}`)
	group := created(s, "group", `{"name":"g"}`)
	for _, path := range []string{"entity", "entity/id/" + id, "entity/name/e", "entity/name/new", "group", "group/id/" + group, "group/name/g", "group/name/new"} {
		for _, name := range []string{`"root"`, `"ROOT"`, `"a, Root "`, `["a"," root\t"]`, `["\u00a0root"]`, `"response-wrapping"`} {
			s.Fails(engine.Invalid, "policies cannot contain", s.Root, engine.Update, "identity/"+path, `{"policies":`+name+`}`)
		}
	}
}

func TestIdentityAPI(t *testing.T) {
	t.Parallel()
	s := startSSO(t)
	sso, other := s.Accessor("sso/"), s.Accessor("other/")
	made := activetest.Data(t, s.Must(s.Root, engine.Update, "identity/entity", `{"name":"Bob Smith","metadata":["a=1"],"policies":"x,y"}`))
	id := made["id"].(string)
	if made["name"] != "Bob Smith" || made["aliases"] != nil {
		t.Errorf("made: %v", made)
	}
	if resp := s.Must(s.Root, engine.Update, "identity/entity", `{"name":"bob smith","policies":"z"}`); !resp.Empty { // the same, changed: nothing is answered
		t.Errorf("changed: %+v", resp)
	}
	for _, path := range []string{"identity/entity/name/Bob Smith", "identity/entity/name/BOB SMITH", "identity/entity/id/" + id} {
		got := activetest.Data(t, s.Must(s.Root, engine.Read, path, ""))
		if got["id"] != id || got["name"] != "bob smith" || fmt.Sprint(got["policies"]) != "[z]" || fmt.Sprint(got["metadata"]) != "map[a:1]" || got["disabled"] != false || len(got["aliases"].([]any)) != 0 {
			t.Errorf("%s: %v", path, got)
		}
	}
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "identity/entity/name/ bob smith", "")
	s.Fails(engine.Invalid, "no entity has this ID", s.Root, engine.Update, "identity/entity/id/none", `{"name":"x"}`)
	s.Fails(engine.Invalid, "end with a slash", s.Root, engine.Update, "identity/entity", `{"name":"a/"}`)
	s.Fails(engine.Invalid, "metadata", s.Root, engine.Update, "identity/entity", `{"metadata":{"a":"`+strings.Repeat("x", 513)+`"}}`)
	second := created(s, "entity", `{"name":"second"}`)
	s.Fails(engine.Invalid, "already in use", s.Root, engine.Update, "identity/entity/id/"+second, `{"name":" BOB SMITH "}`)
	s.Must(s.Root, engine.Update, "identity/entity/id/"+second, `{"name":"Second"}`) // the case of its own name may change
	s.Must(s.Root, engine.Update, "identity/entity/name/Third", "{}")
	s.Must(s.Root, engine.Update, "identity/entity/name/Third", `{"policies":"a"}`) // an update keeps the capital
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/entity/name/third", "")); got["name"] != "Third" {
		t.Errorf("made by name: %v", got)
	}
	if got := activetest.Data(t, s.Must(s.Root, engine.List, "identity/entity/name", "")); fmt.Sprint(got["keys"]) != "[bob smith Second Third]" {
		t.Errorf("names: %v", got)
	}

	alias := created(s, "entity-alias", `{"name":"Bob","canonical_id":"`+id+`","mount_accessor":"`+sso+`","custom_metadata":{"k":"v"}}`)
	if got := signIn(s, "bob", "").Auth.EntityID; got != id {
		t.Errorf("bob is entity %s", got)
	}
	if resp := s.Must(s.Root, engine.Update, "identity/entity-alias", `{"name":"Bob","canonical_id":"`+id+`","mount_accessor":"`+sso+`"}`); !resp.Empty {
		t.Errorf("an alias that is there: %+v", resp)
	}
	got := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/entity-alias/id/"+alias, ""))
	if got["canonical_id"] != id || got["mount_accessor"] != sso || fmt.Sprint(got["custom_metadata"]) != "map[k:v]" || got["local"] != false {
		t.Errorf("alias: %v", got)
	}
	s.Fails(engine.Invalid, "already has the alias", s.Root, engine.Update, "identity/entity-alias", `{"name":"robert","canonical_id":"`+id+`","mount_accessor":"`+sso+`"}`)
	s.Fails(engine.Invalid, "invalid mount accessor", s.Root, engine.Update, "identity/entity-alias", `{"name":"x","mount_accessor":"auth_nope"}`)
	s.Fails(engine.Invalid, "invalid canonical ID", s.Root, engine.Update, "identity/entity-alias", `{"name":"x","canonical_id":"none","mount_accessor":"`+sso+`"}`)
	s.Fails(engine.Invalid, "missing mount_accessor", s.Root, engine.Update, "identity/entity-alias", `{"name":"x"}`)
	s.Must(s.Root, engine.Update, "identity/entity-alias/id/"+alias, `{"canonical_id":"`+second+`","name":"Bobby"}`) // moved
	if got := signIn(s, "bobby", "").Auth.EntityID; got != second {
		t.Errorf("bobby is entity %s", got)
	}
	s.Must(s.Root, engine.Update, "identity/entity-alias/id/"+alias, `{"mount_accessor":"`+other+`"}`)
	for by, body := range map[string]string{
		"id": `{"id":"` + second + `"}`, "name": `{"name":"SECOND"}`, "alias_id": `{"alias_id":"` + alias + `"}`,
		"alias_name": `{"alias_name":"bobby","alias_mount_accessor":"` + other + `"}`,
	} {
		if got := activetest.Data(t, s.Must(s.Root, engine.Update, "identity/lookup/entity", body)); got["id"] != second {
			t.Errorf("lookup by %s: %v", by, got)
		}
	}
	if resp := s.Must(s.Root, engine.Update, "identity/lookup/entity", `{"name":"nobody"}`); !resp.Empty {
		t.Errorf("lookup of nobody: %+v", resp)
	}
	s.Fails(engine.Invalid, "exactly one", s.Root, engine.Update, "identity/lookup/entity", `{"name":"a","id":"b"}`)
	s.Fails(engine.Invalid, "specify one of", s.Root, engine.Update, "identity/lookup/group", "{}")
	s.Fails(engine.Invalid, "alias_mount_accessor", s.Root, engine.Update, "identity/lookup/group", `{"alias_name":"a"}`)
	info := activetest.Data(t, s.Must(s.Root, engine.List, "identity/entity-alias/id", ""))["key_info"].(map[string]any)[alias].(map[string]any)
	if info["canonical_id"] != second || info["mount_path"] != "auth/other/" {
		t.Errorf("key_info: %v", info)
	}
	s.Must(s.Root, engine.Delete, "identity/entity-alias/id/"+alias, "")
	s.Must(s.Root, engine.Delete, "identity/entity-alias/id/"+alias, "")
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "identity/entity-alias/id/"+alias, "")

	group := created(s, "group", `{"name":"Ops","metadata":{"a":"1"},"policies":"p","member_entity_ids":"`+id+`,`+second+`"}`)
	if g := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/group/name/ops", "")); g["id"] != group || g["type"] != "internal" || len(g["member_entity_ids"].([]any)) != 2 || len(g["alias"].(map[string]any)) != 0 {
		t.Errorf("group: %v", g)
	}
	s.Fails(engine.Invalid, "group type cannot be changed", s.Root, engine.Update, "identity/group/name/ops", `{"type":"external"}`)
	s.Fails(engine.Invalid, "invalid entity ID", s.Root, engine.Update, "identity/group/name/ops", `{"member_entity_ids":"none"}`)
	s.Fails(engine.Invalid, "internal group", s.Root, engine.Update, "identity/group-alias", `{"name":"x","canonical_id":"`+group+`","mount_accessor":"`+sso+`"}`)
	ext := created(s, "group", `{"name":"ext","type":"external"}`)
	s.Fails(engine.Invalid, "members from logins", s.Root, engine.Update, "identity/group/id/"+ext, `{"member_entity_ids":"`+id+`"}`)
	galias := created(s, "group-alias", `{"name":"X","canonical_id":"`+ext+`","mount_accessor":"`+sso+`"}`)
	if g := activetest.Data(t, s.Must(s.Root, engine.Update, "identity/lookup/group", `{"alias_name":"x","alias_mount_accessor":"`+sso+`"}`)); g["id"] != ext || g["alias"].(map[string]any)["id"] != galias {
		t.Errorf("lookup: %v", g)
	}
	ext2 := created(s, "group", `{"name":"ext2","type":"external"}`)
	s.Fails(engine.Invalid, "already in use", s.Root, engine.Update, "identity/group-alias", `{"name":"x","canonical_id":"`+ext2+`","mount_accessor":"`+sso+`"}`)
	if moved := created(s, "group-alias/id/"+galias, `{"name":"x","canonical_id":"`+ext2+`","mount_accessor":"`+sso+`"}`); moved != galias {
		t.Errorf("the alias is another: %s", moved)
	}
	s.Must(s.Root, engine.Delete, "identity/group-alias/id/"+galias, "")
	s.Fails(engine.NotFound, "", s.Root, engine.List, "identity/group-alias/id", "")
	if info := activetest.Data(t, s.Must(s.Root, engine.List, "identity/group/id", ""))["key_info"].(map[string]any)[group]; fmt.Sprint(info) != "map[name:Ops num_member_entities:2 num_parent_groups:0]" {
		t.Errorf("key_info: %v", info)
	}

	s.Must(s.Root, engine.Update, "identity/entity/batch-delete", `{"entity_ids":["`+id+`","`+second+`","none"]}`)
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "identity/entity/id/"+id, "")
	if g := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/group/id/"+group, "")); g["member_entity_ids"] != nil {
		t.Errorf("deleted members stay: %v", g)
	}
	s.Must(s.Root, engine.Delete, "identity/group/name/ops", "")
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "identity/group/id/"+group, "")
	s.Fails(engine.NotFound, "is not available in this release", s.Root, engine.Read, "identity/oidc/nothing", "")
	s.Fails(engine.NotFound, "is not available in this release", s.Root, engine.Update, "identity/mfa/nothing", "{}")
	s.Fails(engine.Invalid, "cannot disable", s.Root, engine.Delete, "sys/mounts/identity", "")
}

// A rule about a name holds for every spelling of it.
func TestLessonEntityNamesHaveOneSpelling(t *testing.T) {
	t.Parallel()
	s := startSSO(t)
	created(s, "entity", `{"name":"Boss"}`)
	tok := s.Grant("some", `
path "identity/entity/name/*"    { capabilities = ["create", "read", "update", "delete"] }
path "identity/entity/name/boss" { capabilities = ["deny"] }`)
	for _, name := range []string{"boss", "Boss", "BOSS"} {
		s.Fails(engine.Denied, "permission denied", tok, engine.Read, "identity/entity/name/"+name, "")
	}
	s.Fails(engine.NotFound, "", tok, engine.Read, "identity/entity/name/boss ", "")
	s.Must(tok, engine.Update, "identity/entity/name/other", "{}")
}
