package gateway_test

import (
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

// A cached listing belongs to one mount in one namespace, needs the right to list, and follows every change.
func TestListingsStayApart(t *testing.T) {
	s := activetest.Start(t)
	defer s.Session.Close()
	places := []string{"kv/", "other/", "team/kv/"}
	s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
	mount := func(place string) {
		s.Must(s.Root, engine.Update, mountPath(place), `{"type":"kv","options":{"version":"2"}}`)
	}
	want := map[string][]string{}
	check := func() {
		t.Helper()
		for range 2 {
			for _, place := range places {
				got := "map[]"
				if resp, err := s.Do(s.Root, engine.List, place+"metadata/app", ""); err == nil {
					got = fmt.Sprint(activetest.Data(t, resp))
				} else if engine.KindOf(err) != engine.NotFound {
					t.Fatal(err)
				}
				expected := "map[]"
				if len(want[place]) > 0 {
					expected = fmt.Sprintf("map[keys:%v]", want[place])
				}
				if got != expected {
					t.Errorf("%s lists %s, want %s", place, got, expected)
				}
			}
		}
	}
	for i, place := range places {
		mount(place)
		for n := range i + 1 {
			name := fmt.Sprintf("s%d%d", i, n)
			s.Must(s.Root, engine.Update, place+"data/app/"+name, `{"data":{}}`)
			want[place] = append(want[place], name)
			check()
		}
	}
	s.Must(s.Root, engine.Update, "sys/policies/acl/reader", `{"policy":"path \"kv/data/*\" { capabilities = [\"read\"] }"}`)
	reader := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":"reader"}`).Auth.ClientToken
	if _, err := s.Do(reader, engine.List, "kv/metadata/app", ""); engine.KindOf(err) != engine.Denied {
		t.Errorf("without the right to list: %v", err)
	}
	s.Must(s.Root, engine.Delete, "other/metadata/app/s10", "")
	want["other/"] = []string{"s11"}
	check()
	s.Must(s.Root, engine.Delete, mountPath("other/"), "")
	mount("other/")
	want["other/"] = nil
	check()
}

// mountPath is where the mount at place is made: in its namespace.
func mountPath(place string) string {
	if place == "team/kv/" {
		return "team/sys/mounts/kv"
	}
	return "sys/mounts/" + place[:len(place)-1]
}
