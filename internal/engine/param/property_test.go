package param_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/engine/schema"
)

// value is a random one that the caller gives for f, and the JSON in which it is shown.
func value(r *rand.Rand, f engine.Field) (given, shown any) {
	word := func() string { return strings.Repeat(string(rune('a'+r.IntN(26))), 1+r.IntN(3)) }
	switch f.Type {
	case engine.Bool:
		v := r.IntN(2) == 0
		return []any{v, fmt.Sprint(v)}[r.IntN(2)], v
	case engine.Int:
		v := r.Int64N(1000)
		return []any{v, fmt.Sprint(v)}[r.IntN(2)], v
	case engine.Duration:
		v := r.Int64N(100_000)
		return []any{v, fmt.Sprint(v), (time.Duration(v) * time.Second).String()}[r.IntN(3)], v
	case engine.StringList:
		v := make([]string, r.IntN(4))
		for i := range v {
			v[i] = word()
		}
		return []any{v, strings.Join(v, " ,")}[r.IntN(2)], v
	case engine.StringMap:
		v := map[string]string{}
		for range r.IntN(3) {
			v[word()] = word()
		}
		return v, v
	}
	v := word()
	switch f.Name {
	case "mask":
		v = fmt.Sprintf("%x", r.IntN(1<<30))
	case "kind":
		v = []string{"a", "b"}[r.IntN(2)]
	}
	return v, v
}

// What is written in any order of updates is read back, also after it was stored, and answers are as they are described.
func TestWrittenIsReadBack(t *testing.T) {
	const seed = 15
	r := rand.New(rand.NewPCG(seed, seed))
	fields, old := param.Fields[role](), map[string]string{"cidr_list": "bound_cidrs", "ttl": "token_ttl"}
	book := schema.NewBook()
	for run := range 300 {
		v := param.New[role]()
		want := param.Show(v)
		for range 1 + r.IntN(4) {
			body := map[string]any{}
			for _, i := range r.Perm(len(fields))[:r.IntN(len(fields))] {
				f := fields[i]
				given, shown := value(r, f)
				name := f.Name
				if now, is := old[name]; is {
					if _, both := body[now]; both {
						continue
					}
					name = now
				}
				if name == "token_ttl" {
					delete(want, "ttl")
					if f.Name == "ttl" {
						want["ttl"] = shown
					}
				}
				if former := map[string]string{"bound_cidrs": "cidr_list", "token_ttl": "ttl"}[name]; f.Name == name {
					delete(body, former)
				}
				body[f.Name] = given
				if name != "password" {
					want[name] = shown
				}
			}
			update(t, v, text(t, body))
			v = again(t, v)
		}
		got, expected := text(t, param.Show(v)), text(t, want)
		if got != expected {
			t.Fatalf("seed %d, run %d:\ngot  %s\nwant %s", seed, run, got, expected)
		}
		if err := book.Check(book.Of(param.Answer[role]{}), []byte(got)); err != nil {
			t.Fatal(err)
		}
	}
}

// again is v as it comes back from storage.
func again(t *testing.T, v *role) *role {
	t.Helper()
	out := &role{}
	if err := json.Unmarshal([]byte(text(t, v)), out); err != nil {
		t.Fatal(err)
	}
	if text(t, out) != text(t, v) {
		t.Fatalf("%+v is stored as %+v", v, out)
	}
	return out
}
