package policy

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

// A constraint holds for what the handler makes of a parameter, however the caller spells it.
func TestConstraintsHoldForWhatIsUnderstood(t *testing.T) {
	const (
		denied  = "denied_parameters"
		allowed = "allowed_parameters"
	)
	for _, c := range []struct {
		rule, values, given string
		as                  engine.Type
		want                bool
	}{
		{denied, `["admin"]`, `"default,admin"`, engine.StringList, false},
		{denied, `["admin"]`, `"default, ADMIN "`, engine.StringList, false},
		{denied, `["admin"]`, `["admin "]`, engine.StringList, false},
		{denied, `["admin"]`, `["default","administrator"]`, engine.StringList, true},
		{denied, `["admin*"]`, `"default,administrator"`, engine.StringList, false},
		{denied, `["admin"]`, `"default,admin"`, engine.String, false}, // split as in Vault, whatever the type
		{denied, `["admin"]`, `"default, admin"`, engine.Any, false},
		{denied, `["admin"]`, `"default,admins"`, engine.Any, true},
		{denied, `["admin"]`, `"Admin"`, engine.Name, false},
		{denied, `[false]`, `"f"`, engine.Bool, false},
		{denied, `["false"]`, `0`, engine.Bool, false},
		{denied, `[false]`, `"true"`, engine.Bool, true},
		{denied, `["768h"]`, `"32d"`, engine.Duration, false},
		{denied, `["768h"]`, `2764800`, engine.Duration, false},
		{denied, `[0]`, `"0"`, engine.Int, false},
		{denied, `["owner=root"]`, `{"owner":"root"}`, engine.StringMap, false},
		{denied, `["owner=root"]`, `"team=a,owner=root"`, engine.StringMap, false},
		{denied, `["owner=root"]`, `{"owner":"me"}`, engine.StringMap, true},
		{allowed, `["dev-*"]`, `"dev-a,admin"`, engine.StringList, false},
		{allowed, `["dev-*"]`, `"dev-a, dev-b"`, engine.StringList, true},
		{allowed, `["dev-*"]`, `"dev-a,admin"`, engine.String, true},
		{allowed, `["dev,ops"]`, `"dev,ops"`, engine.StringList, true}, // as it stands in the rule
		{allowed, `["dev"]`, `"dev"`, engine.StringList, true},
		{allowed, `["dev"]`, `"dev,"`, engine.StringList, false},
	} {
		a := acl(t, fmt.Sprintf("path \"p\" {\n capabilities = [\"update\"]\n %s = { \"x\" = %s }\n}", c.rule, c.values))
		got := a.Decide(engine.Update, "p", func() map[string]Param { return map[string]Param{"x": {Value: json.RawMessage(c.given), Type: c.as}} }).Allowed
		if got != c.want {
			t.Errorf("%s = %s, given %s as %v: %v, want %v", c.rule, c.values, c.given, c.as, got, c.want)
		}
	}
}

// A rule for one name of a parameter holds for its others.
func TestConstraintsHoldForFormerNames(t *testing.T) {
	for rule, want := range map[string]bool{
		`denied_parameters = { "token_policies" = ["admin"] }`:                 false,
		`denied_parameters = { "token_policies" = [] }`:                        false,
		`denied_parameters = { "token_policies" = ["other"] }`:                 true,
		`allowed_parameters = { "*" = [], "token_policies" = ["default"] }`:    false,
		`allowed_parameters = { "*" = [], "token_policies" = ["admin"] }`:      true,
		`allowed_parameters = { "token_policies" = ["admin"] }`:                false, // it names the one to use
		`allowed_parameters = { "policies" = [], "token_policies" = ["ad*"] }`: true,
	} {
		a := acl(t, "path \"p\" {\n capabilities = [\"update\"]\n "+rule+"\n}")
		given := map[string]Param{"policies": {Value: json.RawMessage(`"admin"`), Type: engine.StringList, Same: []string{"token_policies"}}}
		if got := a.Decide(engine.Update, "p", func() map[string]Param { return given }).Allowed; got != want {
			t.Errorf("%s: %v, want %v", rule, got, want)
		}
	}
}
