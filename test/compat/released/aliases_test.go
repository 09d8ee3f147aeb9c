package released_test

import (
	"encoding/json"
	"strings"
	"testing"
)

// aliases checks that each stored alias leads to its entity, and that the name with a space after it does not.
func (r *release) aliases(t *testing.T) {
	var list struct {
		Data struct {
			Aliases map[string]struct {
				Name     string
				Accessor string `json:"mount_accessor"`
				Entity   string `json:"canonical_id"`
			} `json:"key_info"`
		}
	}
	out, err := r.run(t, r.root, "", "list", "-format=json", "-detailed", "identity/entity-alias/id")
	if err != nil || json.Unmarshal([]byte(out), &list) != nil || len(list.Data.Aliases) == 0 {
		t.Fatalf("no aliases: %v\n%s", err, out)
	}
	for _, a := range list.Data.Aliases {
		for _, name := range []string{a.Name, strings.ToUpper(a.Name), a.Name + " "} {
			out, _ := r.run(t, r.root, "", "write", "-field=id", "identity/lookup/entity", "alias_mount_accessor="+a.Accessor, "alias_name="+name)
			if strings.Contains(out, a.Entity) == strings.HasSuffix(name, " ") {
				t.Errorf("%q, of the entity %s: %s", name, a.Entity, out)
			}
		}
	}
}
