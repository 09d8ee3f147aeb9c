package main

import (
	"fmt"
	"slices"
	"testing"
)

func TestExtract(t *testing.T) {
	const goSource = "package p\n\n// T is a type.\n// It has a field.\ntype T struct {\n\tA int `json:\"a\" help:\"Number of retries.\"`\n}\n\nconst b, c = \"key/name\", \"the token has expired\"\n"
	for _, test := range []struct {
		extract       extractor
		file, content string
		want          []string
	}{
		{docs, "a.md", "# Not this heading\nRead [the guide](b.md) first. Then run it.\n```sh\nvault kv get\n```\n| one small cell | x |\n",
			[]string{"2 Read the guide first.", "2 Then run it.", "6 one small cell"}},
		{comments, "a.go", goSource, []string{"3 T is a type.", "3 It has a field."}},
		{messages, "a.go", goSource, []string{"6 Number of retries.", "9 the token has expired"}},
		{messages, "a_test.go", goSource, nil},
		{messages, "ui/src/a.tsx", "// \"not this comment\"\n<p title=\"Name of the role\">Choose a name.</p>", []string{"2 Name of the role", "2 Choose a name."}},
	} {
		found, err := test.extract(test.file, []byte(test.content))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, p := range sentences(found) {
			got = append(got, fmt.Sprint(p.line, " ", p.text))
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.file, got, test.want)
		}
	}
}
