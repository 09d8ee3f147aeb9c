package server

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/server/sealconfig"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

const multiBase = sealBase + "enable_multiseal = true\n"

func loadSeals(t *testing.T, text string) (*Config, error) {
	t.Helper()
	write(t, map[string]string{"v.hcl": text})
	c, _, err := LoadConfig("v.hcl")
	return c, err
}

func TestMultisealOrder(t *testing.T) {
	quiet(t)
	c, err := loadSeals(t, sealBase+`
seal "shamir" {}
seal "static" {
  name = "spare"
  priority = "2"
  current_key_id = "b"
  current_key = "file://spare.key"
}
seal "static" {
  priority = 1
  current_key_id = "a"
  current_key = "`+strings.Repeat("ab", 32)+`"
}
enable_multiseal = true`)
	if err != nil {
		t.Fatal(err)
	}
	var o unseal.Options
	if err := sealconfig.Open(&o, c.Seals); err != nil {
		t.Fatalf("a missing key file must not stop a server with other seals: %v", err)
	}
	var order []string
	for _, n := range o.Configured {
		order = append(order, n.Name+"/"+n.Key)
	}
	if got := fmt.Sprint(order); got != "[static/a spare/b shamir/]" || !o.Multi || o.Seal != nil {
		t.Fatalf("got %s, multi %v", got, o.Multi)
	}
	spare := o.Configured[1].Auto
	if _, err := spare.Wrap(t.Context(), secret.NewKey()); !errors.Is(err, seal.ErrSettings) || !strings.Contains(err.Error(), "spare.key") {
		t.Errorf("without its file: %v", err)
	}
	if err := os.WriteFile("spare.key", secret.NewKey(), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := seal.WrapChecked(t.Context(), spare, secret.NewKey()); err != nil {
		t.Errorf("once the file is there: %v", err)
	}
}

// A token must reach only the service that it was meant for.
func TestMultisealVariables(t *testing.T) {
	quiet(t)
	t.Setenv("VAULT_TOKEN", "plain")
	t.Setenv("VAULT_TOKEN_site-b", "b")
	t.Setenv("VAULT_TOKEN_SITE_C", "c")
	stanza := func(name string) string { return fmt.Sprintf("seal \"transit\" { name = %q }\n", name) }
	for want, names := range map[string][]string{"plain,b,c,": {"transit", "site-b", "site-c", "other"}, "plain": {"other"}} {
		text := multiBase
		for _, name := range names {
			text += stanza(name)
		}
		c, err := loadSeals(t, text)
		if err != nil {
			t.Fatal(err)
		}
		var tokens []string
		for _, s := range c.Seals {
			tokens = append(tokens, s.Params["token"])
		}
		if got := strings.Join(tokens, ","); got != want {
			t.Errorf("%v: tokens %q, want %q", names, got, want)
		}
	}
}

func TestMultisealErrors(t *testing.T) {
	quiet(t)
	const declare = "initialize \"a\" {\n request \"b\" {\n operation = \"update\"\n path = \"sys/auth/userpass\"\n }\n}\n"
	many := ""
	for i := range 9 {
		many += fmt.Sprintf("seal \"static\" { name = \"s%d\" }\n", i)
	}
	for text, want := range map[string]string{
		"seal \"static\" {}\nseal \"static\" {}":                                  `two seals are named "static"`,
		"seal \"static\" { name = \"a-b\" }\nseal \"transit\" { name = \"A_B\" }": "give each a unique name",
		"seal \"static\" { name = \"../x\" }":                                     "a seal name must start with a letter or digit, and can have up to 64 letters",
		"seal \"static\" { priority = \"first\" }":                                "priority",
		"seal \"shamir\" {}\nseal \"shamir\" { name = \"more\" }":                 "one set of key shares",
		"seal \"static\" {}\nseal \"shamir\" {}\n" + declare:                      "returns no key shares",
		many: "more than 8 seals",
	} {
		if _, err := loadSeals(t, multiBase+text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want %q", text, err, want)
		}
	}
}
