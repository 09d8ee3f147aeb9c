package identityapi_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

// A renewal brings external groups to what the method says by then, and leaves the others alone; it makes no entity.
func TestRenewalRefreshesExternalGroups(t *testing.T) {
	t.Parallel()
	d := &directory{groups: map[string][]string{"ada": {"Ops"}}}
	s := startMethod(t, d, "ops", "dev", "own")
	accessor := s.Accessor("sso/")
	for _, name := range []string{"ops", "dev"} {
		id := created(s, "group", `{"name":"`+name+`","type":"external","policies":"`+name+`"}`)
		created(s, "group-alias", `{"name":"`+name+`","mount_accessor":"`+accessor+`","canonical_id":"`+id+`"}`)
	}
	login := signIn(s, "ada", `,"groups":"ops","meta":{"user":"ada"},"policies":"default"`).Auth
	created(s, "group", `{"name":"own","policies":"own","member_entity_ids":"`+login.EntityID+`"}`)
	for _, step := range []struct {
		groups []string
		want   string
	}{{[]string{"OPS", "dev", "unknown"}, "ops dev own"}, {[]string{"dev"}, "dev own"}, {nil, "own"}} {
		d.groups["ada"] = step.groups
		renewed := s.Must(login.ClientToken, engine.Update, "auth/token/renew-self", "")
		if got := reads(s, login.ClientToken, "ops", "dev", "own"); got != step.want || len(renewed.Auth.IdentityPolicies) != len(strings.Fields(step.want)) {
			t.Errorf("in %v: reads %q, want %q; answered with %v", step.groups, got, step.want, renewed.Auth.IdentityPolicies)
		}
	}
	entity := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/entity/id/"+login.EntityID, ""))
	alias := entity["aliases"].([]any)[0].(map[string]any)
	if alias["metadata"].(map[string]any)["user"] != "ada" {
		t.Errorf("a renewal changed the alias: %v", alias)
	}
	s.Must(s.Root, engine.Delete, "identity/entity-alias/id/"+alias["id"].(string), "")
	s.Must(login.ClientToken, engine.Update, "auth/token/renew-self", "")
	if found, err := s.Do(s.Root, engine.Update, "identity/lookup/entity", `{"alias_name":"ada","alias_mount_accessor":"`+accessor+`"}`); err == nil && found != nil && found.Data != nil {
		t.Errorf("a renewal made an entity: %v", found.Data)
	}
}

func TestLoginBindsAnEntity(t *testing.T) {
	t.Parallel()
	s := startSSO(t)
	first := signIn(s, "Ada", `,"meta":{"team":"x"}`)
	id := first.Auth.EntityID
	if id == "" || first.Auth.Token.EntityID != id {
		t.Fatalf("a first login: %+v", first.Auth)
	}
	got := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/entity/id/"+id, ""))
	alias := got["aliases"].([]any)[0].(map[string]any)
	if !strings.HasPrefix(got["name"].(string), "entity_") || alias["name"] != "Ada" || alias["mount_accessor"] != s.Accessor("sso/") || alias["mount_path"] != "auth/sso/" ||
		alias["mount_type"] != "sso" || alias["canonical_id"] != id || alias["metadata"].(map[string]any)["team"] != "x" {
		t.Errorf("its entity: %v", got)
	}
	if self := activetest.Data(t, s.Must(first.Auth.ClientToken, engine.Read, "auth/token/lookup-self", "")); self["entity_id"] != id {
		t.Errorf("lookup-self: %v", self)
	}
	// Whatever the case, and in the other method it is somebody else.
	for _, user := range []string{"Ada", "ada", "ADA"} {
		if got := signIn(s, user, "").Auth.EntityID; got != id {
			t.Errorf("%q is entity %s, want %s", user, got, id)
		}
	}
	if other := s.Must("", engine.Update, "auth/other/login", `{"user":"ada"}`).Auth.EntityID; other == id || other == "" {
		t.Errorf("the same name in another method is entity %q", other)
	}
	if nobody := signIn(s, "", "").Auth; nobody.EntityID != "" {
		t.Errorf("a login without a name is entity %q", nobody.EntityID)
	}
	// Children stand for whom their parents do, orphans for nobody.
	s.Must(s.Root, engine.Update, "sys/policy/maker", `{"policy":"path \"auth/token/create*\" { capabilities = [\"update\",\"sudo\"] }"}`)
	maker := signIn(s, "ada", `,"policies":"maker"`).Auth.ClientToken
	if child := s.Must(maker, engine.Update, "auth/token/create", ""); child.Auth.EntityID != id {
		t.Errorf("a child: %+v", child.Auth)
	}
	if orphan := s.Must(maker, engine.Update, "auth/token/create-orphan", ""); orphan.Auth.EntityID != "" {
		t.Errorf("an orphan: %+v", orphan.Auth)
	}
	if batch := signIn(s, "ada", `,"type":"batch"`); batch.Auth.EntityID != id || activetest.Data(t, s.Must(batch.Auth.ClientToken, engine.Read, "auth/token/lookup-self", ""))["entity_id"] != id {
		t.Errorf("a batch token: %+v", batch.Auth)
	} else {
		s.Fails(engine.Invalid, "only supported by \"service\" type tokens", batch.Auth.ClientToken, engine.Update, "cubbyhole/a", `{"k":"v"}`)
		s.Fails(engine.Invalid, "only supported by \"service\" type tokens", batch.Auth.ClientToken, engine.Read, "cubbyhole/a", "")
	}
}

func TestTokenRolesNameEntities(t *testing.T) {
	t.Parallel()
	s := startSSO(t)
	s.Must(s.Root, engine.Update, "auth/token/roles/r", `{"allowed_entity_aliases":"Web,ci-*"}`)
	web := s.Must(s.Root, engine.Update, "auth/token/create/r", `{"entity_alias":"WEB"}`).Auth.EntityID
	if again := s.Must(s.Root, engine.Update, "auth/token/create/r", `{"entity_alias":"web"}`).Auth.EntityID; web == "" || again != web {
		t.Errorf("entities %q and %q", web, again)
	}
	if ci := s.Must(s.Root, engine.Update, "auth/token/create/r", `{"entity_alias":"ci-7"}`).Auth.EntityID; ci == "" || ci == web {
		t.Errorf("entity %q", ci)
	}
	s.Fails(engine.Invalid, "invalid 'entity_alias' value", s.Root, engine.Update, "auth/token/create/r", `{"entity_alias":"db"}`)
}

// An entity's and its groups' policies hold at once, for tokens that there are,
// and for as long as they are the entity's.
func TestEffectivePolicies(t *testing.T) {
	t.Parallel()
	keys := []string{"own", "ent", "grp", "top", "ext"}
	s := startSSO(t, keys...)
	login := signIn(s, "ada", `,"policies":"own"`)
	tok, id := login.Auth.ClientToken, login.Auth.EntityID
	want := func(what, can string) {
		t.Helper()
		if got := reads(s, tok, keys...); got != can {
			t.Errorf("%s: can read %q, want %q", what, got, can)
		}
	}
	want("by the token", "own")
	s.Must(s.Root, engine.Update, "identity/entity/id/"+id, `{"policies":"ENT, none"}`)
	want("and the entity", "own ent")
	group := created(s, "group", `{"name":"Devs","policies":["grp"],"member_entity_ids":["`+id+`"]}`)
	want("and a group", "own ent grp")
	top := created(s, "group", `{"name":"all","policies":["top"],"member_group_ids":["`+group+`"]}`)
	want("and its group", "own ent grp top")
	ext := created(s, "group", `{"name":"admins","type":"external","policies":["ext"]}`)
	created(s, "group-alias", `{"name":"Admins","mount_accessor":"`+s.Accessor("sso/")+`","canonical_id":"`+ext+`"}`)
	want("a group of the method's, unsaid", "own ent grp top")
	login = signIn(s, "ada", `,"groups":["admins","nobodys"]`)
	want("a group of the method's, said by another login", "own ent grp top ext")

	if got, all := login.Auth.IdentityPolicies, []string{"ent", "ext", "grp", "none", "top"}; !slices.Equal(got, all) {
		t.Errorf("identity_policies: %q, want %q", got, all)
	}
	look := activetest.Data(t, s.Must(s.Root, engine.Update, "auth/token/lookup", `{"token":"`+tok+`"}`))
	if fmt.Sprint(look["identity_policies"]) != "[ent ext grp none top]" || fmt.Sprint(look["policies"]) != "[default own]" {
		t.Errorf("lookup: %v", look)
	}
	caps := activetest.Data(t, s.Must(s.Root, engine.Update, "sys/capabilities", `{"token":"`+tok+`","paths":["kv/ext","kv/x"]}`))
	if fmt.Sprint(caps["kv/ext"], caps["kv/x"]) != "[read] [deny]" {
		t.Errorf("capabilities: %v", caps)
	}
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/entity/id/"+id, "")); len(got["group_ids"].([]any)) != 3 || fmt.Sprint(got["inherited_group_ids"]) != "["+top+"]" {
		t.Errorf("its groups: %v", got)
	}

	s.Must("", engine.Update, "auth/other/login", `{"user":"ada","groups":"admins"}`) // another method's group, and another entity
	signIn(s, "ada", "")
	want("no longer said", "own ent grp top")
	s.Must(s.Root, engine.Update, "identity/group/name/all", `{"member_group_ids":[]}`)
	want("the upper group left", "own ent grp")
	s.Must(s.Root, engine.Delete, "identity/group/id/"+group, "")
	want("the group deleted", "own ent")
	s.Must(s.Root, engine.Update, "identity/entity/id/"+id, `{"policies":[]}`)
	want("the entity's taken", "own")
	s.Must(s.Root, engine.Update, "identity/entity/id/"+id, `{"disabled":true}`)
	want("disabled", "")
	s.Fails(engine.Denied, "is disabled", tok, engine.Read, "auth/token/lookup-self", "")
	s.Fails(engine.Denied, "is disabled", "", engine.Update, "auth/sso/login", `{"user":"ADA"}`)
	s.Must(s.Root, engine.Update, "auth/token/lookup", `{"token":"`+tok+`"}`) // who has it can still be seen
	s.Must(s.Root, engine.Update, "identity/entity/id/"+id, `{"disabled":false}`)
	want("enabled again", "own")
	s.Must(s.Root, engine.Delete, "identity/entity/id/"+id, "")
	want("deleted", "")
	s.Fails(engine.Denied, "entity was deleted", tok, engine.Read, "auth/token/lookup-self", "")
	if next := signIn(s, "ada", "").Auth.EntityID; next == id || next == "" {
		t.Errorf("after its deletion the name is entity %q", next)
	}
}

func TestFirstLoginIsOneEntry(t *testing.T) {
	t.Parallel()
	s := startSSO(t)
	s.Session.Close()
	store := &activetest.CountingStore{Store: s.Store}
	s.Store = store
	s.Reopen()
	ext := created(s, "group", `{"type":"external"}`)
	created(s, "group-alias", `{"name":"g","mount_accessor":"`+s.Accessor("sso/")+`","canonical_id":"`+ext+`"}`)
	for i, more := range []string{`,"groups":"g","meta":{"a":"1"}`, `,"groups":"g"`, ""} {
		before := store.Batches.Load()
		signIn(s, "ada", more)
		if n := store.Batches.Load() - before; n != 1 {
			t.Errorf("login %d wrote %d entries", i, n)
		}
	}
}

// However many log in at once for the first time, they are one entity.
func TestFirstLoginsAtOnce(t *testing.T) {
	t.Parallel()
	s := startSSO(t)
	ids := make([]string, 8)
	var wg sync.WaitGroup
	for i := range ids {
		wg.Go(func() {
			resp, err := s.Do("", engine.Update, "auth/sso/login", `{"user":"ada"}`)
			if err != nil {
				t.Error(err)
				return
			}
			ids[i] = resp.Auth.EntityID
		})
	}
	wg.Wait()
	if len(slices.Compact(slices.Clone(ids))) != 1 {
		t.Errorf("entities %q", ids)
	}
	if keys := activetest.Data(t, s.Must(s.Root, engine.List, "identity/entity/id", ""))["keys"].([]any); len(keys) != 1 {
		t.Errorf("%d entities", len(keys))
	}
}

func TestTemplatedPolicies(t *testing.T) {
	t.Parallel()
	s := startSSO(t)
	accessor := s.Accessor("sso/")
	s.Must(s.Root, engine.Update, "sys/policy/own", `{"policy":`+activetest.Quote(`
path "kv/by-id/{{identity.entity.id}}/*" { capabilities = ["create", "update", "read"] }
path "kv/by-name/{{identity.entity.name}}" { capabilities = ["update", "create"] }
path "kv/by-team/{{identity.entity.metadata.team}}" { capabilities = ["update", "create"] }
path "kv/by-alias/{{identity.entity.aliases.`+accessor+`.name}}" { capabilities = ["update", "create"] }
path "kv/by-login/{{identity.entity.aliases.`+accessor+`.metadata.dept}}" { capabilities = ["update", "create"] }
path "kv/by-group/{{identity.groups.names.devs.metadata.room}}" { capabilities = ["update", "create"] }`)+`}`)
	ada, bob := signIn(s, "ada", `,"policies":"own","meta":{"dept":"d1"}`), signIn(s, "bob", `,"policies":"own"`)
	s.Must(s.Root, engine.Update, "identity/entity/id/"+ada.Auth.EntityID, `{"name":"ada l","metadata":{"team":"red"}}`)
	s.Must(s.Root, engine.Update, "identity/entity/id/"+bob.Auth.EntityID, `{"name":"bob","metadata":{"team":"*"}}`)
	created(s, "group", `{"name":"Devs","metadata":{"room":"7"},"member_entity_ids":["`+ada.Auth.EntityID+`"]}`)
	plain := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["own"],"no_parent":true}`)
	for path, who := range map[string]string{
		"by-id/" + ada.Auth.EntityID + "/x": "ada", "by-id/" + bob.Auth.EntityID + "/x": "bob", "by-id//x": "",
		"by-name/ada l": "ada", "by-name/bob": "bob", "by-team/red": "ada", "by-team/*": "", "by-team/any": "",
		"by-alias/ada": "ada", "by-alias/bob": "bob", "by-login/d1": "ada", "by-login/": "", "by-group/7": "ada",
		"by-name/{{identity.entity.name}}": "",
	} {
		for name, tok := range map[string]string{"ada": ada.Auth.ClientToken, "bob": bob.Auth.ClientToken, "nobody": plain.Auth.ClientToken} {
			_, err := s.Do(tok, engine.Update, "kv/"+path, `{"k":"v"}`)
			if allowed := err == nil; allowed != (name == who) {
				t.Errorf("%s at %s: %v", name, path, err)
			}
		}
	}
	// What a template stands for is what it is now.
	s.Must(s.Root, engine.Update, "identity/entity/id/"+bob.Auth.EntityID, `{"metadata":{"team":"red"}}`)
	s.Must(bob.Auth.ClientToken, engine.Update, "kv/by-team/red", `{"k":"v"}`)
	s.Fails(engine.Invalid, "unknown template", s.Root, engine.Update, "sys/policy/bad", `{"policy":"path \"a/{{identity.entity.mood}}\" { capabilities = [\"read\"] }"}`)
}

// By the default policy a caller reads its own entity, by either spelling of its
// name, and nobody else's.
func TestOwnEntityByTheDefaultPolicy(t *testing.T) {
	t.Parallel()
	s := startSSO(t)
	ada, bob := signIn(s, "ada", "").Auth, signIn(s, "bob", "").Auth
	s.Must(s.Root, engine.Update, "identity/entity/id/"+ada.EntityID, `{"name":"Ada"}`)
	s.Must(s.Root, engine.Update, "identity/entity/id/"+bob.EntityID, `{"name":"bob"}`)
	for _, own := range []string{"id/" + ada.EntityID, "name/Ada", "name/ada"} {
		if d := activetest.Data(t, s.Must(ada.ClientToken, engine.Read, "identity/entity/"+own, "")); d["id"] != ada.EntityID {
			t.Errorf("%s: %v", own, d)
		}
		s.Fails(engine.Denied, "permission denied", bob.ClientToken, engine.Read, "identity/entity/"+own, "")
		s.Fails(engine.Denied, "permission denied", ada.ClientToken, engine.Update, "identity/entity/"+own, `{"policies":["root"]}`)
		s.Fails(engine.Denied, "permission denied", ada.ClientToken, engine.Delete, "identity/entity/"+own, "")
	}
	s.Fails(engine.Denied, "permission denied", ada.ClientToken, engine.Read, "identity/entity/name/bob", "")
	s.Fails(engine.Denied, "permission denied", ada.ClientToken, engine.List, "identity/entity/id", "")
}
