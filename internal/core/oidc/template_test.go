package oidc

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/core/identity"
)

func ada() *identity.Caller {
	return &identity.Caller{
		Entity: &identity.Entity{ID: "e1", Name: `ada","admin":"yes`, Metadata: map[string]string{"team.name": "core", "quote": `"}`},
			Aliases: []identity.Alias{{ID: "a1", Accessor: "auth_userpass_1", Name: "ada", Metadata: map[string]string{"k": "v"}, Custom: map[string]string{"c": "d"}}}},
		Groups: []*identity.Group{{ID: "g1", Name: "ops"}, {ID: "g2", Name: "dev"}},
	}
}

func TestTemplate(t *testing.T) {
	now := time.Unix(1000, 0)
	for _, c := range []struct{ text, want string }{
		{``, `{}`},
		{`{"n":{{identity.entity.name}},"id":{{ identity.entity.id }}}`, `{"id":"e1","n":"ada\",\"admin\":\"yes"}`},
		{`{"g":{{identity.entity.groups.names}},"i":{{identity.entity.groups.ids}}}`, `{"g":["ops","dev"],"i":["g1","g2"]}`},
		{`{"t":{{identity.entity.metadata.team.name}},"q":{{identity.entity.metadata.quote}},"none":{{identity.entity.metadata.none}}}`,
			`{"none":"","q":"\"}","t":"core"}`},
		{`{"a":{"n":{{identity.entity.aliases.auth_userpass_1.name}},"m":{{identity.entity.aliases.auth_userpass_1.metadata}},"c":{{identity.entity.aliases.auth_userpass_1.custom_metadata.c}}}}`,
			`{"a":{"c":"d","m":{"k":"v"},"n":"ada"}}`},
		{`{"other":[{{identity.entity.aliases.auth_ldap_1.name}},1],"m":{{identity.entity.aliases.auth_ldap_1.metadata}}}`, `{"m":{},"other":["",1]}`},
		{`{"nbf":{{time.now}},"later":{{time.now.plus.1h}},"before":{{time.now.minus.30s}}}`, `{"before":970,"later":4600,"nbf":1000}`},
	} {
		for _, text := range []string{c.text, base64.StdEncoding.EncodeToString([]byte(c.text))} {
			parsed, err := ParseTemplate(text)
			if err != nil {
				t.Errorf("%s: %v", text, err)
				continue
			}
			claims := map[string]any{}
			if err := parsed.AddClaims(claims, ada(), now); err != nil {
				t.Fatal(err)
			}
			if got, _ := json.Marshal(claims); string(got) != c.want {
				t.Errorf("%s: %s, want %s", text, got, c.want)
			}
		}
	}
}

func TestTemplateIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		`{"a":"{{identity.entity.name}}"}`:   "without quotes",
		`{"a":"x {{identity.entity.name}}"}`: "without quotes",
		`[1]`:                                "JSON object",
		`null`:                               "JSON object",
		`{`:                                  "JSON object",
		`{{identity.entity.metadata}}`:       "JSON object",
		`{"a":{{identity.entity.name}`:       `without a closing "}}"`,
		`{"a":{{identity.entity.secret}}}`:   "unknown template parameter {{identity.entity.secret}}",
		`{"a":{{time.now.plus.x}}}`:          "unknown template parameter",
		`{"a":{{}}}`:                         "unknown template parameter",
		`{"sub":"root"}`:                     `the claim "sub"`,
		`{ {{identity.entity.name}}:1}`:      "parameter as a claim name",
		`{"a":"` + strings.Repeat("x", 33000) + `"}`: "larger than 32768 bytes",
	} {
		if _, err := ParseTemplate(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60s: %v, want %q", text, err, want)
		}
	}
}

func FuzzParseTemplate(f *testing.F) {
	f.Add(`{"a":{{identity.entity.name}},"b":[{{time.now}}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		parsed, err := ParseTemplate(text)
		if err != nil {
			return
		}
		claims := map[string]any{"sub": "ada"}
		if err := parsed.AddClaims(claims, ada(), time.Unix(1, 0)); err != nil {
			t.Fatal(err)
		}
		if _, err := json.Marshal(claims); err != nil || claims["sub"] != "ada" {
			t.Errorf("%q: %v, %v", text, claims, err)
		}
	})
}

func TestClaimsAreBounded(t *testing.T) {
	caller := ada()
	for range 2000 {
		caller.Groups = append(caller.Groups, &identity.Group{Name: strings.Repeat("g", 500)})
	}
	claims := map[string]any{}
	for i, name := range []string{"a", "b", "c", "d"} { // as the scopes of one token
		parsed, err := ParseTemplate(`{"` + name + `": {{identity.entity.groups.names}}}`)
		if err != nil {
			t.Fatal(err)
		}
		if err := parsed.AddClaims(claims, caller, time.Now()); (err != nil) != (i == 3) {
			t.Errorf("template %d: %v", i, err)
		}
	}
}
