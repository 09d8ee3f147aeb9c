package kv

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
)

func TestParseEditsRefusesAmbiguousFiles(t *testing.T) {
	base := map[string]any{"a": 1}
	for text, want := range map[string]string{
		"{\"a\":1,\n\"\\u0061\":2}": `line 2 repeats the key "a"`,
		`{"a":[{"b":1,"b":2}]}`:     `repeats the key "b"`,

		mergeEdits(base, map[string]any{"a": 2}, map[string]any{"a": 3}): "conflict marker",
		mergeEdits(base, map[string]any{"b": 2}, map[string]any{"a": 3}): "conflict marker",
		mergeEdits(base, map[string]any{"a": nil}, map[string]any{}):     "conflict marker",
	} {
		if _, err := parseEdits([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func FuzzEditsRoundTrip(f *testing.F) {
	f.Add([]byte(`{"a":1e999,"":{"a":["a","a",null,{}]},"c":"\n=======,\n"}`))
	f.Fuzz(func(t *testing.T, content []byte) {
		data, err := parseEdits(content)
		if err != nil || data == nil {
			return
		}

		again, err := parseEdits([]byte(mergeEdits(nil, data, nil)))
		if err != nil || !cli.SameJSON(data, again) {
			t.Errorf("%v became %v: %v", data, again, err)
		}
	})
}
