package cli

import (
	"cmp"
	"context"
	"flag"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"
)

func WhoamiCommand() *Command {
	return &Command{
		Name: "whoami", Synopsis: "Show your user, server, policies and token expiry",
		Usage: "[options]", Output: Fielded,
		Help: `
Shows who you are logged in as, and where. The policies include those of your entity and groups. The token is never
printed. Without a valid token, the exit code is 2.

    $ {cmd} -context=prod`,
		Setup: func(*flag.FlagSet) Action { return runWhoami },
	}
}

func runWhoami(ctx context.Context, c *Call) error {
	client, err := selfClient(c)
	if err != nil {
		return err
	}

	self, err := lookupOwnToken(ctx, client) // even without a token, because a proxy may add one
	switch {
	case c.Anonymous && IsStatus(err, http.StatusForbidden, http.StatusBadRequest):
		return Responsef("You are not logged in to %s: run %q", client.Address(), c.Words[0]+" login")
	case isTokenRejected(err) && c.ExportedToken() != "":
		return Responsef("VAULT_TOKEN is not valid at %s, and may have expired: unset or replace it", client.Address())
	case isTokenRejected(err):
		return Responsef("Your token is not valid at %s, and may have expired: run %q", client.Address(), c.Words[0]+" login")
	case IsStatus(err, http.StatusForbidden):
		return Responsef("%s denied the lookup. Check that the token is valid, and has the default policy or can read auth/token/lookup-self",
			client.Address())
	case err != nil:
		return APIError("Error looking up the token", err)
	}

	data := map[string]any{}
	var rows []string
	for _, f := range whoamiFields(c, client, self) {
		data[f.Name] = f.Value
		if text, _ := f.Text.(string); text != "" {
			rows = append(rows, Row(f.Name, Printable(text)))
		}
	}

	if c.Options.Field != "" {
		return c.PrintField(&api.Secret{Data: data}, c.Options.Field)
	}
	return c.Print(data, func() string { return KeyValue(rows...) })
}

func whoamiFields(c *Call, client *api.Client, self ownToken) []NamedField {
	policies := append([]string{}, self.Policies...)
	policies = append(policies, self.IdentityPolicies...)
	for namespace, names := range self.OtherNamespaces {
		policies = append(policies, Prefixed(CleanPath(namespace)+"/", names)...)
	}
	slices.Sort(policies)
	policies = slices.Compact(policies)

	expires, remaining := "never", ""
	if !self.ExpireTime.IsZero() {
		expires, remaining = self.ExpireTime.Local().Format(time.RFC3339), HumanSeconds(self.TTL)
	}

	source := "login"
	if c.Anonymous {
		source = "proxy"
	} else if c.ExportedToken() != "" {
		source = api.EnvVaultToken
	}

	return []NamedField{
		Field("user", self.user()),
		Field("role", cmp.Or(self.Meta["role_name"], self.Meta["role"])),
		Field("context", cmp.Or(c.Options.Selection.Name, NoContext)),
		Field("server", client.Address()),
		Field("namespace", cmp.Or(client.Namespace(), "root")),
		Field("token_namespace", CleanPath(self.Namespace)),
		Field("token_source", source),
		{"policies", strings.Join(policies, ", "), policies},
		Field("expires", expires),
		{"ttl", remaining, self.TTL},
	}
}
