package operator_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
)

// Text in a rule stays text, and its parameter rules are enforced.
func (w configWorld) testRules(t *testing.T) {
	const odd = `odd/${"} path "*" { capabilities = ["sudo"] } #\ü`
	w.manage(t, "VaultPolicy", "rules", `rules: [{path: '`+odd+`', capabilities: [list]},
		{path: cubbyhole/a, capabilities: [create, update], requiredParameters: [a],
		allowedParameters: [{name: a, values: ['1', '2']}, {name: b}, {name: d}], deniedParameters: [{name: a, values: ['2']}, {name: d}]}]`)
	w.status(t, &v1beta1.VaultPolicy{}, platform, "rules", "Valid")
	created, err := w.server.root.Logical().WriteWithContext(t.Context(), "auth/token/create", map[string]any{"policies": []string{"rules"}, "no_default_policy": true})
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{odd: "list", "other": "deny"} {
		if got, err := w.server.root.Sys().CapabilitiesWithContext(t.Context(), created.Auth.ClientToken, path); err != nil || strings.Join(got, ",") != want {
			t.Errorf("on %s the policy grants %v, want %s (%v)", path, got, want, err)
		}
	}
	holder, err := w.server.Nodes[0].Client(created.Auth.ClientToken)
	if err != nil {
		t.Fatal(err)
	}
	for i, body := range []map[string]any{{"a": "1", "b": "x"}, {"b": "x"}, {"a": "2"}, {"a": "3"}, {"a": "1", "c": "x"}, {"a": "1", "d": "x"}} {
		if _, err := holder.Logical().WriteWithContext(t.Context(), "cubbyhole/a", body); (err == nil) != (i == 0) {
			t.Errorf("writing %v: %v", body, err)
		}
	}
}
