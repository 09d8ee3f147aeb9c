package usertext

import (
	"encoding/json"
	"testing"
)

func TestDropTrailingCommas(t *testing.T) {
	for in, want := range map[string]string{
		`{"a":[1,],"b":{"c":"d",},}`: `{"a":[1 ],"b":{"c":"d" } }`,
		"[true,\r\n\t]":              "[true \r\n\t]",
		`{"a":",}","b":"\",]\\",}`:   `{"a":",}","b":"\",]\\" }`,
		`[,]`:                        `[,]`,
		`[1,,]`:                      `[1,,]`,
		`{"a":,}`:                    `{"a":,}`,
		`["\`:                        `["\`,
	} {
		if got := DropTrailingCommas(in); got != want {
			t.Errorf("%s: got %s, want %s", in, got, want)
		}
	}
}

func FuzzDropTrailingCommas(f *testing.F) {
	f.Add(`{"a":[1,"\",]"],"b":{}}`)
	f.Add(`{"a":[1,],}`)
	f.Fuzz(func(t *testing.T, text string) {
		got := DropTrailingCommas(text)
		if len(got) != len(text) || json.Valid([]byte(text)) && got != text {
			t.Errorf("%q became %q", text, got)
		}
	})
}
