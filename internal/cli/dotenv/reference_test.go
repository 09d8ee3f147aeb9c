package dotenv

import (
	"strings"
	"testing"
)

func TestParseValue(t *testing.T) {
	valid := map[string]Value{
		"vault:secret/app#password":    {Path: "secret/app", Field: "password"},
		"vault://secret/my app#a#b":    {Path: "//secret/my app", Field: "a#b"},
		"vault:2024/app#key":           {Path: "2024/app", Field: "key"},
		"literal:vault:secret/app#key": {Plain: "vault:secret/app#key"},
		"literal:literal:":             {Plain: "literal:"},
	}
	for _, plain := range []string{
		"", "vault", "vault:1.21", "vault:1.21-ubi", "vault:8200", "vault:8200/v1", "hashicorp/vault:latest",
		"http://vault:8200/ui#top", "github:user/repo#main", "postgres://vault:pw@db/app", "$HOME", "vault:v1:Ab+/cw==", "vault:v1.2",
	} {
		valid[plain] = Value{Plain: plain}
	}
	for value, want := range valid {
		if got, err := ParseValue(value); got != want || err != nil {
			t.Errorf("%q: got %+v, %v", value, got, err)
		}
	}

	for _, value := range []string{
		"vault:", "vault:secret/app", "vault:secret/app#", "vault:/#key", "vault:2fa/app", "vault:latest", "Vault:secret/app#key",
		" vault:secret/app#key", "“vault:secret/app#key”", "${vault:secret/app#key}", "Bearer vault:secret/app#key",
		"valut:secret/app#key", "vault;secret/app#key", "vault/secret/app#key", "vault:secret/\x1bapp#key", "a\x00b",
		"vault:v2/app",
	} {
		if got, err := ParseValue(value); err == nil {
			t.Errorf("%q is accepted as %+v", value, got)
		}
	}
}

func FuzzParseValue(f *testing.F) {
	f.Add("vault:secret/app#key")
	f.Add("vault:8200")
	f.Fuzz(func(t *testing.T, value string) {
		got, err := ParseValue(value)
		if err != nil || got.Path != "" {
			return
		}

		hasReferenceSyntax := strings.HasPrefix(value, "vault:") && strings.Contains(value, "#")
		if hasReferenceSyntax || got.Plain != strings.TrimPrefix(value, literalPrefix) {
			t.Errorf("%q became the plain value %q", value, got.Plain)
		}
	})
}
