package compare

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// TestDifferencesAreFound checks the comparison itself: it must notice real differences, and ignore random ones.
func TestDifferencesAreFound(t *testing.T) {
	const uuid = `"0f8fad5b-d9cb-469f-a165-70867728950%d"`
	in := func(d time.Duration) string { return `"` + time.Now().Add(d).UTC().Format(time.RFC3339) + `"` }
	for _, c := range []struct{ name, first, second, ours, want string }{
		{"same", `{"a":[1,"x",true]}`, "", `{"a":[1,"x",true],"extra":1}`, ""},
		{"extra key in a secret", `{"data":{"data":{}}}`, "", `{"data":{"data":{"a":1}}}`, "data.data.a"},
		{"leaked password", `{"data":{"a":1}}`, "", `{"data":{"a":1,"password":"x"}}`, "data.password"},
		{"missing field", `{"a":{"b":null}}`, "", `{"a":{}}`, "a.b"},
		{"value", `{"a":"x"}`, "", `{"a":"x\n"}`, "a"},
		{"type", `{"a":1}`, "", `{"a":"1"}`, "a"},
		{"false is not null", `{"a":null}`, "", `{"a":false}`, "a"},
		{"empty list", `{"a":null}`, "", `{"a":[]}`, ""},
		{"length", `{"a":[1]}`, "", `{"a":[1,1]}`, "a"},
		{"steady order", `{"a":["x","y"]}`, "", `{"a":["y","x"]}`, "a.0 a.1"},
		{"random order", `{"a":["x","y"]}`, `{"a":["y","x"]}`, `{"a":["y","x"]}`, ""},
		{"random order, other item", `{"a":["x","y"]}`, `{"a":["y","x"]}`, `{"a":["z","x"]}`, "a.1"},
		{"random id", fmt.Sprintf(uuid, 1), fmt.Sprintf(uuid, 2), fmt.Sprintf(uuid, 3), ""},
		{"id of another form", fmt.Sprintf(uuid, 1), fmt.Sprintf(uuid, 2), `"3"`, "body"},
		{"fixed id", fmt.Sprintf(uuid, 1), "", fmt.Sprintf(uuid, 3), "body"},
		{"random string, shorter", `"aaaaaaaaaaaaaaaaaaaa"`, `"bbbbbbbbbbbbbbbbbbbb"`, `"cccc"`, "body"},
		{"countdown", `{"ttl":3600}`, `{"ttl":3599}`, `{"ttl":3595}`, ""},
		{"other TTL", `{"ttl":3600}`, `{"ttl":3599}`, `{"ttl":7200}`, "ttl"},
		{"relative time", in(time.Hour), in(time.Hour + 2*time.Second), in(time.Hour + time.Minute), ""},
		{"other time", in(time.Hour), in(time.Hour + 2*time.Second), in(2 * time.Hour), "body"},
		{"fixed time", `"2030-01-01T00:00:00Z"`, "", `"2030-01-01T00:00:01Z"`, "body"},
		{"prose", `"three other words"`, "", `"our own sentence"`, ""},
		{"words that were sent", `"what was sent"`, "", `"what was lost"`, "body"},
		{"extra claim", `"eyJhIjoxfQ.eyJhIjoxfQ.x"`, "", `"eyJhIjoxfQ.eyJhIjoxLCJiIjoyfQ.x"`, "claims!.b"},
	} {
		t.Run(c.name, func(t *testing.T) {
			response := func(body string) result {
				return result{status: 200, body: (&variables{}).normalize(must(decodeJSON([]byte(body)))(t))}
			}
			if c.second == "" {
				c.second = c.first
			}
			s := must(parseScenario("x", "POST x a='what was sent'"))(t)
			expected := expect(s, [][]result{{response(c.first)}, {response(c.second)}})[0]
			paths := mapSlice(expected.differences(response(c.ours)), func(d difference) string { return d.path })
			if got := strings.Join(paths, " "); got != c.want {
				t.Errorf("differences at %q, want %q; expected body %s", got, c.want, encodeJSON(expected.Body))
			}
		})
	}
}

func TestWarningsAreCompared(t *testing.T) {
	silent := result{status: 200, succeeded: true}
	warned := result{status: 200, succeeded: true, warnings: "a sentence"}
	for _, c := range []struct {
		name                string
		first, second, ours result
		want                string
	}{
		{"other words", warned, warned, result{status: 200, warnings: "ours"}, ""},
		{"missing", warned, warned, silent, "missing-warning"},
		{"extra", silent, silent, warned, "extra-warning"},
		{"varying", warned, silent, silent, ""},
		{"empty response", warned, warned, result{status: 204, succeeded: true}, "missing-warning status=204"},
		{"refusal", warned, warned, result{status: 400}, "status=400"},
	} {
		expected := expect(must(parseScenario("x", "GET x"))(t), [][]result{{c.first}, {c.second}})[0]
		paths := mapSlice(expected.differences(c.ours), func(d difference) string { return d.path })
		if got := strings.Join(paths, " "); got != c.want {
			t.Errorf("%s: differences at %q, want %q", c.name, got, c.want)
		}
		if recorded := string(encodeJSON(expected)); strings.Contains(recorded, warned.warnings) {
			t.Errorf("%s: the recording has Vault's words: %s", c.name, recorded)
		}
	}
}

func TestAcceptedDifferencesAreNarrow(t *testing.T) {
	s := must(parseScenario("x", `
		!for n in one two
		GET ${n}
		# differs data.a,status=400 when one: A reason.
		!end
		GET three
		# always differs *.b: A reason.`))(t)
	for _, c := range []struct {
		step int
		path string
		want bool
	}{
		{0, "data.a", true}, {0, "data.a.0", true}, {0, "data.ab", false}, {0, "status=400", true}, {0, "status=500", false},
		{1, "data.a", false}, {2, "data.a", false}, {0, "auth.b", true}, {2, "auth.b", true},
	} {
		step, got := s.steps[c.step], false
		for _, a := range step.accepted {
			got = got || a.covers(step.text, difference{path: c.path})
		}
		if got != c.want {
			t.Errorf("%s, %s: accepted is %v", step.text, c.path, got)
		}
	}
	for _, bad := range []string{"GET a\n# differs data.a", "GET a\n# differs status: A reason.", "GET a | skip=x", "!for x in a\nGET a", "!end"} {
		if _, err := parseScenario("x", bad); err == nil {
			t.Errorf("%q was not refused", bad)
		}
	}
}

func TestBrokenPromisesAreFound(t *testing.T) {
	const uuid = "0f8fad5b-d9cb-469f-a165-70867728950"
	for _, c := range []struct{ name, released, ours, want string }{
		{"other values and a new field", `{"a":[1,2],"b":"x"}`, `{"a":[3],"b":"","c":1}`, ""},
		{"removed field", `{"a":{"b":1,"c":null}}`, `{"a":{}}`, "a.b a.c"},
		{"other type", `{"a":1,"b":[],"c":{}}`, `{"a":"1","b":null,"c":[]}`, "a b c"},
		{"null gets a value", `{"a":null}`, `{"a":[1]}`, ""},
		{"field of one item", `{"a":[{"b":1},{"c":1}]}`, `{"a":[{"b":1},{"b":1}]}`, "a.c"},
		{"emptied list", `{"a":["x"]}`, `{"a":[]}`, "a"},
		{"random keys", `{"` + uuid + `1":{"a":1,"b":1}}`, `{"` + uuid + `2":{"a":1}}`, "<uuid>.b"},
		{"failure", `{}`, "", "status=400"},
		{"failure in the release", "", "", ""},
	} {
		response := func(body string) result {
			if body == "" {
				return result{status: 400}
			}
			return result{status: 200, succeeded: true, shape: (&variables{}).shapeOf(must(decodeJSON([]byte(body)))(t))}
		}
		broken := newPromise(step{}, response(c.released)).differences(response(c.ours))
		if got := strings.Join(mapSlice(broken, func(d difference) string { return d.path }), " "); got != c.want {
			t.Errorf("%s: differences at %q, want %q", c.name, got, c.want)
		}
	}

	s := must(parseScenario("x", "GET a\n# differs a: A reason."))(t)
	if s.accepted[0].covers("", difference{path: "a", fromRelease: true}) {
		t.Error("a difference from Vault excuses a broken promise")
	}
}
