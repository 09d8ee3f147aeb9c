package render

import (
	"os"
	"path/filepath"
	"testing"
)

func TestTemplateKeepsItsBytesUnlessItIsUTF16(t *testing.T) {
	const refused = ""
	for content, want := range map[string]string{
		"A={{ 1 }}\x00B=2\x00":         "A={{ 1 }}\x00B=2\x00",
		"\x80\x00{{ 1 }}":              "\x80\x00{{ 1 }}",
		"\xff\xfe{\x00{\x00}\x00}\x00": "{{}}",
		"\xff\xfea\x00b":               refused,
		"{\x00{\x00}\x00}\x00":         refused,
	} {
		path := filepath.Join(t.TempDir(), "template")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}

		got, err := new(templateState).readSource(path)
		if string(got) != want || (err != nil) != (want == refused) {
			t.Errorf("%q: got %q, %v; want %q", content, got, err, want)
		}
	}
}

func TestUTF16WithOwnDelimitersNeedsItsMark(t *testing.T) {
	path := filepath.Join(t.TempDir(), "template")
	if err := os.WriteFile(path, []byte("[\x00[\x00]\x00]\x00"), 0o600); err != nil {
		t.Fatal(err)
	}

	if got, err := (&templateState{Left: "[["}).readSource(path); err == nil {
		t.Errorf("got %q, want an error", got)
	}
}
