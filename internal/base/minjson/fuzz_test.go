package minjson

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"
	"unicode/utf8"
)

// Fit runs on secrets, so it must never change a value.
func FuzzFitKeepsTheValue(f *testing.F) {
	f.Add([]byte(`{"a": ["\u003c\/\\u0022\u0022\n", "\ud83d\ude00\ud83d\u00e9", 1.0]}`))
	decode := func(data []byte) (value any) {
		decoder := json.NewDecoder(bytes.NewReader(data))
		decoder.UseNumber()
		_ = decoder.Decode(&value) // the caller has validated data
		return value
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		got := Fit(bytes.Clone(data), 0)
		if !json.Valid(data) || !utf8.Valid(data) {
			return
		}
		if !json.Valid(got) || len(got) > len(data) || !reflect.DeepEqual(decode(got), decode(data)) {
			t.Errorf("%s became %s", data, got)
		}
	})
}
