package pki

import (
	"strings"
	"testing"

	client "golang.org/x/crypto/acme"
)

func TestDisablePublicACME(t *testing.T) {
	for value, want := range map[string]bool{"": false, "false": false, "0": false, "true": true, "yes": true} {
		t.Setenv(disablePublicACME, value)
		if got := mount(t).Engine.(*backend).acme.publicDisabled; got != want {
			t.Errorf("%q disables public ACME: %v", value, got)
		}
	}

	// The mount and an account exist before the variable is set.
	t.Setenv(disablePublicACME, "")
	ctx, m := t.Context(), withRoot(t)
	at := serveACME(t, m, newSite(t)) + "/acme/directory"
	earlier := registerClient(t, at)
	m.Engine.(*backend).acme.publicDisabled = true

	if _, err := earlier.AuthorizeOrder(ctx, client.DomainIDs("a.test")); !isProblem(err, bindingRequired) {
		t.Errorf("an order of an account without a binding: %v", err)
	}
	c := &client.Client{Key: newKey(), DirectoryURL: at}
	if !must1(c.Discover(ctx)).ExternalAccountRequired {
		t.Error("the directory does not require a binding")
	}
	if _, err := c.Register(ctx, &client.Account{}, client.AcceptTOS); !isProblem(err, bindingRequired) {
		t.Errorf("a registration without a binding: %v", err)
	}
	if got := must1(call(m, "GET config/acme", "")).Warnings; !strings.Contains(strings.Join(got, " "), disablePublicACME) {
		t.Errorf("the warnings are %q", got)
	}
	if _, err := call(m, "PUT config/acme", with("eab_policy", eabNewAccountRequired)); err == nil || !strings.Contains(err.Error(), disablePublicACME) {
		t.Errorf("a weaker policy: %v", err)
	}
	must(t, m, "PUT config/acme", with("enabled", false))
	must(t, m, "PUT config/acme", with("enabled", true, "eab_policy", eabAlwaysRequired))
}
