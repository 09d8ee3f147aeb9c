package ldap

import (
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
)

// Releases did not store ExplicitUserAttr.
func TestSchemaChangeOfReleasedConfig(t *testing.T) {
	for _, stored := range []string{"cn", "userPrincipalName"} {
		c := param.New[config]()
		c.URL, c.BindDN, c.BindPass, c.UserAttr = "ldap://127.0.0.1", "cn=a", "p", stored

		for _, step := range []struct{ schema, want string }{{schemaAD, "userPrincipalName"}, {schemaOpenLDAP, stored}} {
			data, _, err := engine.Decode(param.Fields[config](), []byte(`{"schema":"`+step.schema+`"}`), nil, nil)
			if err != nil {
				t.Fatal(err)
			}

			if err := c.update(data); err != nil || c.UserAttr != step.want {
				t.Errorf("stored %s, schema %s: userattr is %s, want %s: %v", stored, step.schema, c.UserAttr, step.want, err)
			}
		}
	}
}
