package usertext

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestCheckUnicode(t *testing.T) {
	for text, want := range map[string]string{
		`{"a":"é \u00e9 \ud83d\ude00 \ufffd \u0000"}`: "",
		`"\\ud800"`:          "",
		`"\`:                 "",
		`"\ud8`:              "",
		`"\ud800"`:           "line 1 has a",
		`"\\\uDC00"`:         "line 1 has a",
		"{\n\"\\ud83dx\":1}": "line 2 has a",
		`"\ud83d\u0041"`:     "half of a surrogate pair",
		`"\ude00\ud83d"`:     "half of a surrogate pair",
		"\"caf\xe9\"":        "line 1 is not UTF-8",
		"\"\xed\xa0\x80\"":   "line 1 is not UTF-8",
		"\xff\xfe{\x00}\x00": "the input is UTF-16",
	} {
		err := CheckUnicode([]byte(text))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q", text, err, want)
		}
	}
}

// CheckUnicode refuses a string exactly when encoding/json would put U+FFFD into it.
func FuzzCheckUnicode(f *testing.F) {
	for _, seed := range []string{`a`, `\ud83d\ude00`, `\ud83d`, `\\ud83d`, "\xff", `\ud83d\ud83d\ude00`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, content string) {
		text := []byte(`"` + content + `"`)
		err := CheckUnicode(text)
		var decoded string
		if json.Unmarshal(text, &decoded) != nil || strings.Contains(content, "\ufffd") || strings.Contains(strings.ToLower(content), "fffd") {
			return
		}
		if replaced := strings.ContainsRune(decoded, utf8.RuneError); replaced != (err != nil) {
			t.Errorf("%q decodes as %q, but the error is %v", content, decoded, err)
		}
	})
}
