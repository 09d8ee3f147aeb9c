package mount

import "testing"

func TestEngineAndMethodShareAName(t *testing.T) {
	types := map[string]Type{"ldap": {Auth: true}, SecretsKey("ldap"): {}, "kv": {}, "cert": {Auth: true}}
	for _, c := range []struct {
		name                  string
		auth, found, wantAuth bool
	}{
		{"ldap", true, true, true},
		{"ldap", false, true, false},
		{"kv", true, true, false},
		{"cert", false, true, true},
		{SecretsKey("ldap"), false, false, false},
		{"none", false, false, false},
	} {
		if got, found := findType(types, c.name, c.auth); found != c.found || got.Auth != c.wantAuth {
			t.Errorf("findType(%q, auth %v) = auth %v, found %v", c.name, c.auth, got.Auth, found)
		}
	}
}
