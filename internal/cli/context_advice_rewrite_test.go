package cli

import (
	"strings"
	"testing"
)

func TestContextAdviceChangesOnlyClientCommands(t *testing.T) {
	client := func(name string) *Command { return &Command{Name: name, Output: Plain} }
	group := func(name string, sub ...*Command) *Command { return &Command{Name: name, Sub: sub} }
	root := group("",
		client("status"), group("policy", client("delete")), group("kv", client("get")), group("agent"), group("context", group("add")),
		group("operator", group("raft", group("snapshot", client("load")))))

	for _, want := range []string{
		`run "vault policy delete -context=a apps", or 'sr status -context=a'`,
		"VAULT_NAMESPACE= vault operator raft snapshot load -context=a -url=b",
		"kubectl -n vault delete pod; kubectl exec vault-0 -- vault status",
		`"vault context add", "vault agent", "vault kv", error: vault is sealed`,
	} {
		if got := (contextAdvice{root, "sr", "a"}).Rewrite(strings.ReplaceAll(want, " -context=a", "")); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
