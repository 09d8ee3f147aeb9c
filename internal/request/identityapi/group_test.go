package identityapi_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

func TestMergeEntities(t *testing.T) {
	t.Parallel()
	s := startSSO(t, "a", "b", "g")
	ada, adam := signIn(s, "ada", ""), s.Must("", engine.Update, "auth/other/login", `{"user":"adam"}`)
	to, from := ada.Auth.EntityID, adam.Auth.EntityID
	s.Must(s.Root, engine.Update, "identity/entity/id/"+to, `{"policies":"a"}`)
	s.Must(s.Root, engine.Update, "identity/entity/id/"+from, `{"policies":"b"}`)
	group := created(s, "group", `{"policies":"g","member_entity_ids":["`+from+`"]}`)
	s.Fails(engine.Invalid, "merged into itself", s.Root, engine.Update, "identity/entity/merge", `{"from_entity_ids":["`+to+`"],"to_entity_id":"`+to+`"}`)
	s.Fails(engine.Invalid, "in from_entity_ids is invalid", s.Root, engine.Update, "identity/entity/merge", `{"from_entity_ids":["x"],"to_entity_id":"`+to+`"}`)
	s.Must(s.Root, engine.Update, "identity/entity/merge", `{"from_entity_ids":["`+from+`","`+from+`"],"to_entity_id":"`+to+`"}`)
	got := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/entity/id/"+to, ""))
	if len(got["aliases"].([]any)) != 2 || fmt.Sprint(got["merged_entity_ids"]) != "["+from+"]" || fmt.Sprint(got["direct_group_ids"]) != "["+group+"]" {
		t.Errorf("merged: %v", got)
	}
	if members := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/group/id/"+group, ""))["member_entity_ids"]; fmt.Sprint(members) != "["+to+"]" {
		t.Errorf("members: %v", members)
	}
	// Tokens and logins of both are of one now; what was granted to the other is gone.
	for _, tok := range []string{ada.Auth.ClientToken, adam.Auth.ClientToken, s.Must("", engine.Update, "auth/other/login", `{"user":"adam"}`).Auth.ClientToken} {
		if got := reads(s, tok, "a", "b", "g"); got != "a g" {
			t.Errorf("can read %q", got)
		}
		if self := activetest.Data(t, s.Must(tok, engine.Read, "auth/token/lookup-self", "")); self["entity_id"] != to {
			t.Errorf("lookup-self: %v", self)
		}
	}
	// The ID of the merged entity is nobody's: requests about it change nothing.
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "identity/entity/id/"+from, "")
	s.Must(s.Root, engine.Delete, "identity/entity/id/"+from, "")
	s.Fails(engine.Invalid, "no entity has this ID", s.Root, engine.Update, "identity/entity/id/"+from, `{"disabled":true}`)
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/entity/id/"+to, "")); got["disabled"] != false {
		t.Errorf("after requests about the merged entity: %v", got)
	}
	// Two names in one method cannot both stay.
	second := signIn(s, "eve", "").Auth.EntityID
	s.Fails(engine.Invalid, "conflicting_alias_ids_to_keep", s.Root, engine.Update, "identity/entity/merge", `{"from_entity_ids":"`+second+`","to_entity_id":"`+to+`"}`)
	keep := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/entity/id/"+second, ""))["aliases"].([]any)[0].(map[string]any)["id"].(string)
	s.Must(s.Root, engine.Update, "identity/entity/merge", `{"from_entity_ids":"`+second+`","to_entity_id":"`+to+`","conflicting_alias_ids_to_keep":"`+keep+`"}`)
	if got := signIn(s, "eve", "").Auth.EntityID; got != to {
		t.Errorf("eve is entity %s", got)
	}
	if got := signIn(s, "ada", "").Auth.EntityID; got == to {
		t.Error("ada is still the entity that gave up the name")
	}
	// A chain of merges leads to its end, and a deleted end ends all.
	last := created(s, "entity", `{"name":"last"}`)
	s.Must(s.Root, engine.Update, "identity/entity/merge", `{"from_entity_ids":"`+to+`","to_entity_id":"`+last+`"}`)
	if self := activetest.Data(t, s.Must(adam.Auth.ClientToken, engine.Read, "auth/token/lookup-self", "")); self["entity_id"] != last {
		t.Errorf("lookup-self: %v", self)
	}
	s.Must(s.Root, engine.Delete, "identity/entity/name/LAST", "")
	s.Fails(engine.Denied, "entity was deleted", adam.Auth.ClientToken, engine.Read, "auth/token/lookup-self", "")
}

func TestGroupsHaveNoCircles(t *testing.T) {
	t.Parallel()
	s := startSSO(t)
	a := created(s, "group", `{"name":"a"}`)
	b := created(s, "group", `{"name":"b","member_group_ids":["`+a+`"]}`)
	c := created(s, "group", `{"name":"c","member_group_ids":["`+b+`"]}`)
	for path, members := range map[string]string{"a": `["` + a + `"]`, "A": `["` + c + `"]`, "b": `["` + a + `","` + b + `"]`} {
		s.Fails(engine.Invalid, "cyclic", s.Root, engine.Update, "identity/group/name/"+path, `{"member_group_ids":`+members+`}`)
	}
	s.Fails(engine.Invalid, "invalid group ID", s.Root, engine.Update, "identity/group/name/a", `{"member_group_ids":["x"]}`)
	s.Must(s.Root, engine.Update, "identity/group/name/c", `{"member_group_ids":[]}`)
	s.Must(s.Root, engine.Update, "identity/group/name/a", `{"member_group_ids":["`+c+`"]}`)
	s.Must(s.Root, engine.Delete, "identity/group/name/a", "")
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/group/name/b", "")); got["member_group_ids"] != nil {
		t.Errorf("b keeps a deleted member: %v", got)
	}
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "identity/group/name/c", "")); got["parent_group_ids"] != nil {
		t.Errorf("c keeps a deleted parent: %v", got)
	}
	// Nor when many try at once: each puts one edge of a circle.
	const n = 4
	ids := make([]string, n)
	for i := range ids {
		ids[i] = created(s, "group", fmt.Sprintf(`{"name":"ring%d"}`, i))
	}
	var wg sync.WaitGroup
	refused := make([]bool, n)
	for i := range ids {
		wg.Go(func() {
			_, err := s.Do(s.Root, engine.Update, "identity/group/id/"+ids[i], `{"member_group_ids":["`+ids[(i+1)%n]+`"]}`)
			refused[i] = err != nil
		})
	}
	wg.Wait()
	if !slices.Contains(refused, true) {
		t.Error("a circle was closed")
	}
}

// A deleted group counts for nobody at once; its members' records follow.
func TestDeletedGroupsAreTidied(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := startSSO(t, "g")
		defer s.Session.Close()
		var members []string
		for i := range 450 {
			members = append(members, created(s, "entity", fmt.Sprintf(`{"name":"e%d"}`, i)))
		}
		login := signIn(s, "ada", "")
		members = append(members, login.Auth.EntityID)
		list, _ := json.Marshal(members)
		group := created(s, "group", `{"policies":"g","member_entity_ids":`+string(list)+`}`)
		if got := reads(s, login.Auth.ClientToken, "g"); got != "g" {
			t.Fatal("the group grants nothing")
		}
		s.Must(s.Root, engine.Delete, "identity/group/id/"+group, "")
		if got := reads(s, login.Auth.ClientToken, "g"); got != "" {
			t.Error("a deleted group still grants")
		}
		time.Sleep(3 * time.Second)
		synctest.Wait()
		for _, prefix := range []string{"ns/root/identity/group/member/", "ns/root/identity/group/gone/"} {
			if n := s.CountKeys(prefix); n != 0 {
				t.Errorf("%d keys are left below %s", n, prefix)
			}
		}
	})
}

func TestEmptyingAnExternalGroupWarns(t *testing.T) {
	t.Parallel()
	s := startSSO(t)
	id := created(s, "group", `{"type":"external","member_entity_ids":[]}`)
	created(s, "group-alias", `{"name":"finance","mount_accessor":"`+s.Accessor("sso/")+`","canonical_id":"`+id+`"}`)
	warns := func() bool {
		resp := s.Must(s.Root, engine.Update, "identity/group/id/"+id, `{"member_entity_ids":[]}`)
		return resp != nil && len(resp.Warnings) > 0
	}
	if warns() {
		t.Error("a group without members has a warning")
	}
	signIn(s, "eve", `,"groups":"finance"`)
	if !warns() {
		t.Error("the group kept its member without a warning")
	}
}
