package kv

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
)

// authorsOf summarizes the metadata of the secret a: "last | creator,deleter | …", each as actor:operation.
func authorsOf(t *testing.T, m *enginetest.Mounted) string {
	t.Helper()
	var md Metadata
	if err := json.Unmarshal([]byte(show(m.Do(engine.Read, "metadata/a", nil))), &md); err != nil {
		t.Fatal(err)
	}
	name := func(a *Author) string {
		if a == nil {
			return "-"
		}
		return a.Actor + ":" + a.Operation
	}
	out := name(md.UpdatedBy)
	for n := max(md.Oldest, 1); n <= md.Current; n++ {
		v := md.Versions[fmt.Sprint(n)]
		out += " | " + name(v.CreatedBy) + "," + name(v.DeletedBy)
	}
	return out
}

func as(m *enginetest.Mounted, actor string) {
	m.Before = func(req *engine.Request) { req.Caller.DisplayName = actor }
}

// The results are those of Vault 2.0.1.
func TestAuthors(t *testing.T) {
	m, s := mountV2(t)
	for _, c := range []struct{ actor, call, body, want string }{
		{"ann", "PUT data/a", `{"data":{"a":1}}`, "ann:create | ann:create,-"},
		{"bob", "PATCH data/a", `{"data":{"b":1}}`, "bob:patch | ann:create,- | bob:patch,-"},
		{"cat", "PUT metadata/a", `{"max_versions":2}`, "bob:patch | ann:create,- | bob:patch,-"},
		{"cat", "DELETE data/a", "", "cat:delete | ann:create,- | bob:patch,cat:delete"},
		{"dan", "PUT undelete/a", `{"versions":[2]}`, "dan:undelete | ann:create,- | bob:patch,-"},
		{"eve", "PUT destroy/a", `{"versions":[1]}`, "dan:undelete | ann:create,- | bob:patch,-"},
		{"eve", "PUT delete/a", `{"versions":[2]}`, "eve:update | ann:create,- | bob:patch,eve:update"},
		{"ann", "PUT data/a", `{"data":{"a":2}}`, "ann:update | bob:patch,eve:update | ann:update,-"},
		{"ann", "PUT data/a", `{"data":{"a":3}}`, "ann:update | ann:update,- | ann:update,-"},
	} {
		as(m, c.actor)
		do(m, c.call, c.body)
		if got := authorsOf(t, m); got != c.want {
			t.Fatalf("after %s: %s, want %s", c.call, got, c.want)
		}
	}
	if got := show(m.Do(engine.Read, "data/a", nil)); strings.Contains(got, "ann") {
		t.Errorf("who may only read the data sees its author: %s", got)
	}
	if do(m, "DELETE metadata/a", ""); len(s.keys()) > 0 {
		t.Errorf("left: %q", s.keys())
	}
}

// In old data, a secret may have changed without its authors. Nobody is blamed for that.
func TestStaleAuthors(t *testing.T) {
	m, s := mountV2(t)
	as(m, "ann")
	do(m, "PUT data/a", `{"data":{"a":1}}`)
	do(m, "DELETE data/a", "")
	before, err := s.Get(t.Context(), "mount/test/a/a")
	if err != nil {
		t.Fatal(err)
	}
	do(m, "PUT undelete/a", `{"versions":[1]}`)
	do(m, "DELETE data/a", "")
	do(m, "PUT data/a", `{"data":{"a":2}}`)
	s.plant("mount/test/a/a", before.Value)
	if got, want := authorsOf(t, m), "- | ann:create,- | -,-"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestAuthorsAreBounded(t *testing.T) {
	m, s := mountV2(t)
	do(m, "PUT config", `{"max_versions":1000}`)
	for n := range 200 {
		as(m, fmt.Sprint(n, strings.Repeat("x", 1000)))
		do(m, "PUT data/a", `{"data":{}}`)
	}
	e, err := s.Get(t.Context(), "mount/test/a/a")
	if got := authorsOf(t, m); err != nil || len(e.Value) > maxAuthors || !strings.HasPrefix(got, "199x") {
		t.Errorf("%d bytes, %v, %.20s", len(e.Value), err, got)
	}
}

func FuzzAuthors(f *testing.F) {
	f.Add(authors{{upgraded, 1, nil}, {createdBy, 1, []byte("{}")}, {deletedBy, 2, []byte("{}")}}.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		all, err := decodeAuthors(b)
		if err != nil || len(b) > maxAuthors {
			return
		}
		again, err := decodeAuthors(all.encode())
		if err != nil || !bytes.Equal(again.encode(), all.encode()) {
			t.Errorf("%x does not survive encoding: %v", b, err)
		}
	})
}

// A secret of version 1 has the time of the mount's upgrade, also after its first change.
func TestAuthorsAfterUpgrade(t *testing.T) {
	s := newStore()
	v1 := enginetest.New(t, s, "kv/", Factory, nil)
	m := enginetest.New(t, s, "kv/", Factory, map[string]string{"version": "2"})
	m.Mount.Upgraded = 1e18
	as(m, "ann")
	for _, c := range []struct{ call, body, want string }{
		{"GET data/a", "", "kv_upgrade:upgrade | kv_upgrade:upgrade,-"},
		{"PUT metadata/a", `{"max_versions":3}`, "kv_upgrade:upgrade | kv_upgrade:upgrade,-"},
		{"PUT data/a", `{"data":{"v":2}}`, "ann:update | kv_upgrade:upgrade,- | ann:update,-"},
		{"DELETE data/a", "", "ann:delete | kv_upgrade:upgrade,ann:delete"},
	} {
		do(m, "DELETE metadata/a", "")
		do(v1, "PUT a", `{"v":1}`)
		do(m, c.call, c.body)
		metadata := do(m, "GET metadata/a", "")
		if got := authorsOf(t, m); got != c.want || strings.Count(metadata, `"created_time":"2001-09-09T01:46:40Z"`) != 2 || !strings.Contains(metadata, `"oldest_version":1`) {
			t.Errorf("after %s: %s, want %s, in %s", c.call, got, c.want, metadata)
		}
	}
}
