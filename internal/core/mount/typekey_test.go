package mount

import (
	"encoding/json"
	"testing"
)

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

// An earlier build reads the stored type as it is, and must not find its auth method under it.
func TestStoredTypeOfAnEngineIsNotTheMethods(t *testing.T) {
	for _, c := range []struct{ path, name, stored string }{
		{"ldap/", "ldap", "secret/ldap"},
		{"k8s/", "kubernetes", "secret/kubernetes"},
		{"auth/ldap/", "ldap", "ldap"},
		{"auth/kubernetes/", "kubernetes", "kubernetes"},
		{"ldap/", "kv", "kv"},
	} {
		data, err := json.Marshal(Table{Entries: []Entry{NewEntry(c.path, c.name, "", nil)}})
		if err != nil {
			t.Fatal(err)
		}
		var earlier struct{ Entries []struct{ Type string } }
		if err := json.Unmarshal(data, &earlier); err != nil || earlier.Entries[0].Type != c.stored {
			t.Errorf("%s of type %s is stored as %s: %v", c.path, c.name, data, err)
		}
		if table, err := decodeTable(data); err != nil || table.Entries[0].Type != c.name {
			t.Errorf("%s reads back as %+v: %v", data, table, err)
		}
	}
}
