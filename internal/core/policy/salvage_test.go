package policy

import (
	"reflect"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

// Stored policies are read with Salvage, so it must agree with Parse on every text that Parse accepts.
func FuzzSalvage(f *testing.F) {
	f.Add(Default)
	f.Add(`name = "x" path "/a/+/*" { policy = "read" min_wrapping_ttl = 5 } path "a/+/*" { denied_parameters = { "b" = [1] } }`)
	f.Add(`{"path": {"a/*/b": {"control_group": {}}}}`)
	f.Fuzz(func(t *testing.T, text string) {
		salvaged := Salvage("p", text)
		Compile(salvaged.Policy).Decide(engine.Read, "a/b", nil)
		if parsed, err := Parse("p", text); err == nil && (!reflect.DeepEqual(parsed, salvaged.Policy) || salvaged.Denied != nil) {
			t.Errorf("Parse returns %+v, Salvage %+v", parsed, salvaged.Policy)
		}
	})
}

func TestUnreadablePolicyDeniesEverything(t *testing.T) {
	grants := Salvage("grants", `path "a" { capabilities = ["read"] }`).Policy
	for _, text := range []string{`path "b" {`, `rule "b" {}`, `path "{{x" { capabilities = ["deny"] }`, `path = 1`} {
		unreadable := Salvage("p", text).Policy
		for i, a := range []*ACL{Compile(grants, unreadable), Compile(unreadable).With(grants), Compile(grants).With(unreadable)} {
			if a.Decide(engine.Read, "a", nil).Allowed || a.AllowsUnder("") {
				t.Errorf("ACL %d with %q allows a read", i, text)
			}
		}
	}
}
