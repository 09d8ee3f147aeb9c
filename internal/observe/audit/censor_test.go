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
		`"request":{` + team + `,"path":"kv/kept"},"response":{"data":{"a":[{"pin":"leaked"}]}}`,
		`"request":{` + team + `,"data":{"ttl":"leaked","b":"hmac-sha256:kept"}},"response":{"warnings":["leaked"]},"error":"bad leaked"`,
		`"request":{` + team + `,"caller_origin":"inside","data":{"a":"kept"}}`,
		`"request":{` + team + `},"error":"kept"`,
		`"request":{` + root + `,"path":"auth/token/lookup-self"},"response":{"data":{"id":"leaked","display_name":"kept"}}`,
		`"request":{` + root + `,"path":"cubbyhole/kept","data":{"pin":"leaked"}}`,
		`"request":{` + root + `,"path":"kept/` + leakedToken + `"}`,
	} {
		c := newTestCluster(t, "a")
		if err := os.WriteFile(c.files[0], []byte(`{"time":"2001-01-01T00:00:00Z","type":"response",`+members+"}\n"), 0o600); err != nil {
			t.Fatal(err)
		}

		found := c.page(t, Query{}).Records
		if len(found) != 1 {
			t.Fatalf("%d records for %s", len(found), members)
		}
		if got := string(found[0]); strings.Contains(got, "leaked") || !strings.Contains(got, "kept") {
			t.Errorf("the search shows %s", got)
		}
		if guessed := c.page(t, Query{PathPrefix: "kept/hvs.l"}).Records; len(guessed) > 0 {
			t.Errorf("a filter confirms the start of a token in %s", members)
		}
	}
}

func TestTenantCannotGuessOutsidersValues(t *testing.T) {
	hash := hashed("a pin")

	for request, wantShown := range map[string]bool{
		`"path":"kv/a","caller_origin":"inside"`:        true,
		`"path":"kv/a","caller_origin":"outside"`:       false,
		`"path":"cubbyhole/a","caller_origin":"inside"`: false,
		`"path":"kv/a","data":{"pin":987654321}`:        false,
	} {
		c := newTestCluster(t, "a")
		line := `{"time":"2001-01-01T00:00:00Z","type":"response","auth":{"entity_id":"e"},"error":"metadata",` +
			`"request":{"namespace":{"id":"t","path":"team/"},` + request + `},"response":{"data":{"pin":"` + hash + `"}}}`
		if err := os.WriteFile(c.files[0], []byte(line+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}

		got := string(c.page(t, Query{Scope: &Scope{IDs: map[string]bool{"t": true}}}).Records[0])
		if strings.Contains(got, hash) != wantShown || strings.Contains(got, "metadata") != wantShown || strings.Contains(got, "987654321") {
			t.Errorf("the tenant sees %s", got)
		}
		if got := string(c.page(t, Query{}).Records[0]); got != line {
			t.Errorf("the owner sees %s", got)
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
	"hvs.production-database-credentials":    "hvs.production-database-credentials",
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
