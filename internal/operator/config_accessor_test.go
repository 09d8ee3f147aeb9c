package operator_test

import (
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
)

func (w configWorld) testAccessors(t *testing.T) {
	const path, mount = "sys/policies/acl/accessor", "sys/auth/team/people"
	// The first rule was valid before references existed, and must stay as it is.
	const text = `path "a/{{identity.entity.aliases.kubernetes.name}}" { capabilities = ["read"] } ` +
		`path "b/{{identity.entity.aliases.%s.name}}" { capabilities = ["deny"] } # {{accessor:none}}`
	w.manage(t, "VaultPolicy", "accessor", "hcl: '"+fmt.Sprintf(text, "{{accessor:team/people}}")+"'")
	w.status(t, &v1beta1.VaultPolicy{}, platform, "accessor", "MountNotFound", "auth/team/people/")
	w.wantField(t, path, "policy", "absent")

	for range 2 { // each new mount has a new accessor
		w.server.write(t, mount, map[string]any{"type": "userpass"})
		w.awaitField(t, path, "policy", fmt.Sprintf(text, w.field(t, mount, "accessor")))
		w.status(t, &v1beta1.VaultPolicy{}, platform, "accessor", "Valid")

		if _, err := w.server.root.Logical().DeleteWithContext(t.Context(), mount); err != nil {
			t.Fatal(err)
		}
		w.status(t, &v1beta1.VaultPolicy{}, platform, "accessor", "MountNotFound")
	}

	const rule = "rules: [{path: '{{identity.entity.aliases.{{%s:kubernetes}}.name}}', capabilities: [deny]}]"
	for word, status := range map[string]string{"accessor": "Valid", "acessor": "WriteRefused"} {
		w.manage(t, "VaultPolicy", "rule-"+word, fmt.Sprintf(rule, word))
		w.status(t, &v1beta1.VaultPolicy{}, platform, "rule-"+word, status)
	}
}
