package audit

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

const leakedToken = "hvs.leaked0123456789abcdefgh"

func TestSearchHidesWhatEarlierReleasesRecorded(t *testing.T) {
	const team, root = `"namespace":{"id":"t","path":"team/"}`, `"namespace":{"id":"root"}`

	for _, members := range []string{
		`"request":{` + team + `,"path":"kv/kept"},"response":{"data":{"a":[{"pin":"leaked"}],"pin":4711}}`,
		`"request":{` + team + `,"data":{"ttl":"leaked","b":"hmac-sha256:kept"}},"response":{"warnings":["leaked"]},"error":"bad leaked"`,
		`"request":{` + team + `,"caller_origin":"inside","data":{"a":"kept"}}`,
		`"request":{` + team + `},"error":"kept"`,
		`"request":{` + root + `,"path":"auth/token/lookup-self"},"response":{"data":{"id":"leaked","display_name":"kept"}}`,
		`"request":{` + root + `,"path":"cubbyhole/kept","data":{"pin":"leaked"}}`,
		`"request":{` + root + `,"path":"kept/` + leakedToken + `"}`,
	} {
		c := newTestCluster(t, "a", "b")
		if err := os.WriteFile(c.files[1], []byte(`{"time":"2001-01-01T00:00:00Z","type":"response",`+members+"}\n"), 0o600); err != nil {
			t.Fatal(err)
		}

		found := c.page(t, Query{Node: "1"}).Records
		if len(found) != 1 {
			t.Fatalf("%d records for %s", len(found), members)
		}
		if got := string(found[0]); strings.Contains(got, "leaked") || strings.Contains(got, "4711") || !strings.Contains(got, "kept") {
			t.Errorf("the search shows %s", got)
		}
		if guessed := c.page(t, Query{PathPrefix: "kept/hvs.l"}).Records; len(guessed) > 0 {
			t.Errorf("a filter confirms the start of a token in %s", members)
		}
	}
}

var tokenTexts = map[string]string{
	leakedToken + ".ns12 and " + leakedToken: "redacted and redacted",
	"x\n" + leakedToken + ".":                "x\nredacted.",
	"a/" + leakedToken[2:]:                   "a/redacted",
	"hvb." + strings.Repeat("A-_", 30):       "redacted",
	"b." + strings.Repeat("A", 90):           "redacted",
	"\b." + strings.Repeat("A", 90):          "\b." + strings.Repeat("A", 90),
	"key" + leakedToken[2:]:                  "key" + leakedToken[2:],
	"hvs.example.com":                        "hvs.example.com",
}

func FuzzRedactTokens(f *testing.F) {
	for text := range tokenTexts {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		var got string
		if err := json.Unmarshal(redactTokens(appendText(nil, text)), &got); err != nil {
			t.Fatal(err)
		}
		if want, known := tokenTexts[text]; known && got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
