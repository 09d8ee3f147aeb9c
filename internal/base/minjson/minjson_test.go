package minjson

import "testing"

func TestFit(t *testing.T) {
	for given, want := range map[string]string{
		`{ "\u003ca\u003E": [ "\u0026 \/ \u00e9\u2028\ud83d\ude00", 1.0 ] }`: "{\"<a>\":[\"& / é\u2028😀\",1.0]}",
		`"\\u003c \\\u003c"`:                 `"\\u003c \\<"`,
		`"\u0022\u005c\u0000\u001f\n\""`:     `"\u0022\u005c\u0000\u001f\n\""`,
		`"\ud83d\u003c\ude00\ud83d\n\ud83d"`: `"\ud83d<\ude00\ud83d\n\ud83d"`,
		`{ "not JSON\u00`:                    `{ "not JSON\u00`,
	} {
		data := []byte(given)
		if got := Fit(data, 0); string(got) != want || string(data) != given {
			t.Errorf("%s: got %s, want %s; the input is now %s", given, got, want, data)
		}
		if got := Fit(data, len(data)); string(got) != given {
			t.Errorf("%s fits, but became %s", given, got)
		}
	}
}
