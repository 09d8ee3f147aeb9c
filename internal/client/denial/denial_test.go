package denial

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/accessreport"
)

func TestCommand(t *testing.T) {
	for _, c := range []struct{ method, home, namespace, path, want string }{
		{"jwt", "", "root", "kv/a", "app -capability=read -api kv/a"},
		{"jwt", "team/", "team/dev", "kv/a", "app -namespace=team -capability=read -api dev/kv/a"},
		{"jwt", "team", "teams", "kv/a", ""},
		{"jwt", "", "", "kv/$(a)", "app -capability=read -api PATH"},
		{"jwt", "", "", "-kv/a", "app -capability=read -api PATH"},
		{"appRole", "", "", "kv/a", "ROLE -capability=read -api kv/a"},
	} {
		got := explainCommand(Role{c.home, c.method, "m/", "app"}, Request{c.namespace, c.path, "read"})
		if strings.TrimPrefix(got, "vault policy explain -role=auth/m/role/") != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestMessageIsBounded(t *testing.T) {
	report := accessreport.Explanation{Summary: "No\n\x1b`rule`.", Hints: []accessreport.Hint{{Message: strings.Repeat("ü", 2000)}}}
	e := Explain(report, Role{}, Request{Capability: "read"})
	if len(e.Text) > maxText || !strings.HasPrefix(e.Text, "No rule . ü") {
		t.Errorf("text is %q", e.Text)
	}
	for limit := len("denied"); limit < 1000; limit++ {
		full := e.AppendTo("denied", limit)
		message, got := Split(full)
		if len(full) > limit || !utf8.ValidString(full) || message != "denied" || (got.Command != "" || limit > 700) && got != e {
			t.Fatalf("limit %d: %q", limit, full)
		}
	}
}

func TestAllowedRequestHasNoExplanation(t *testing.T) {
	e := Explain(accessreport.Explanation{Allowed: true, Summary: "The rule allows read."}, Role{}, Request{})
	if got := e.AppendTo("denied", 1000); got != "denied" {
		t.Errorf("got %q", got)
	}
}

func TestSplitDropsOtherCommands(t *testing.T) {
	if _, e := Split("denied" + textPrefix + "x" + commandPrefix + "vault kv destroy a`"); e.Command != "" {
		t.Errorf("got the command %q", e.Command)
	}
}
