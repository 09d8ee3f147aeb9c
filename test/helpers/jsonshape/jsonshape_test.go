package jsonshape

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestLost(t *testing.T) {
	shape := func(document string) []string {
		var value any
		if err := json.Unmarshal([]byte(document), &value); err != nil {
			t.Fatal(err)
		}
		return Of(value, "$.ids")
	}

	for _, c := range []struct {
		released, current string
		lost              []string
	}{
		{`{"a":1}`, `{"a":2,"b":true}`, nil},
		{`{"a":1}`, `{"a":"1"}`, []string{"$.a: number"}},
		{`{"a":null}`, `{"a":[]}`, nil},
		{`{"a":null}`, `{"ab":null}`, []string{"$.a: null"}},
		{`{"a":[]}`, `{"a":null}`, []string{"$.a: array"}},
		{`[{"a":true},{"a":false}]`, `[{}]`, []string{"$[].a: boolean"}},
		{`{"a.b":1}`, `{"a":{"b":1}}`, []string{`$."a.b": number`}},
		{`{"ids":{"x":{"a":1,"b":1}}}`, `{"ids":{"y":{"a":1}}}`, []string{"$.ids.*.b: number"}},
	} {
		if lost := Lost(shape(c.released), shape(c.current)); !slices.Equal(lost, c.lost) {
			t.Errorf("%s to %s loses %q, want %q", c.released, c.current, lost, c.lost)
		}
	}
}
