package mysql

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

func split(d dialect, text string, v dbms.Values) (out []string, err error) {
	for text != "" && err == nil {
		var s statement
		if s, text, err = d.nextStatement(text, v); s.text != "" {
			out = append(out, s.text)
		}
	}
	return out, err
}

func TestStatements(t *testing.T) {
	v := dbms.Values{Name: "v-a", Password: `p';*/\`, Expiration: time.Unix(0, 0)}
	for text, want := range map[string][]string{
		"a;; b ;\n":                           {"a", "b"},
		"a 'x;\\';''' \";\" `;\\`; b":         {"a 'x;\\';''' \";\" `;\\`", "b"},
		"a--1; b -- c; '{{password}}'\n; #;":  {"a--1", "b"},
		"a/* ; ' */b; /*!50700 '{{name}}' */": {"a b", "/*!50700 'v-a' */"},
		`'{{password}}' "{{password}}"`:       {`'p'';*/\\' 'p'';*/\\'`},
		"`{{name}}_db` '{{expiration}}' {{x":  {"`v-a_db` '1970-01-01 00:00:00+0000' {{x"},
	} {
		if got, err := split(dialect{}, text, v); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v", text, got, err)
		}
	}
	for text, why := range map[string]string{
		"BY {{password}}":                "without quotes",
		"USER {{name}}":                  "without quotes",
		"BY '{{password}}":               "unclosed quote",
		`SET @s = "BY '{{password}}'"`:   "longer SQL string",
		"/*!99999 BY '{{password}}' */ ": "move the value out",
	} {
		_, err := split(dialect{}, text, v)
		failure(t, err, why)
	}
	_, err := split(dialect{}, "BY '{{password}}'", dbms.Values{}) // it would remove the password
	failure(t, err, "only creation and rotation")
}

// No password changes where statements end, or leaves a quote open.
func FuzzStatements(f *testing.F) {
	f.Add(createTwo+` "{{password}}" -- '`, `\';"`, false, true)
	f.Fuzz(func(t *testing.T, text, password string, noBackslashEscapes, ansiQuotes bool) {
		d := dialect{noBackslashEscapes, ansiQuotes}
		got, err := split(d, text, dbms.Values{Name: "n", Password: dbms.Secret(password)})
		if err != nil {
			return
		}
		harmless := dbms.Values{Name: "n", Password: "p"}
		want, _ := split(d, text, harmless)
		if len(got) != len(want) {
			t.Fatalf("got %q, want as many as %q", got, want)
		}
		for i := range got {
			if !strings.Contains(password, "{{") && len(reread(d, got[i])) != len(reread(d, want[i])) {
				t.Errorf("%q does not read like %q", got[i], want[i])
			}
		}
	})
}

// reread splits a statement that was already filled in, with another one after it.
func reread(d dialect, text string) []string {
	out, _ := split(d, strings.ReplaceAll(text, "{", "(")+"\n;end", dbms.Values{})
	return out
}
