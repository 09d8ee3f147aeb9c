package login

import (
	"cmp"
	"context"
	"flag"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func WhoamiCommand() *cli.Command {
	return &cli.Command{
		Name: "whoami", Synopsis: "Show your user, server, policies and token expiry",
		Usage: "[options]", Output: cli.Fielded,
		Help: `
Shows who you are logged in as, and where. The policies include those of your entity and groups. The token is never
printed. Without a valid token, the exit code is 2.

    $ {cmd} -context=prod`,
		Setup: func(*flag.FlagSet) cli.Action { return runWhoami },
	}
}

func runWhoami(ctx context.Context, c *cli.Call) error {
	client, err := selfClient(c)
	if err != nil {
		return err
	}

	self, err := lookupOwnToken(ctx, client) // even without a token, because a proxy may add one
	switch {
	case c.Anonymous && cli.IsStatus(err, http.StatusForbidden, http.StatusBadRequest):
		return cli.Responsef("You are not logged in to %s: run %q", client.Address(), c.Words[0]+" login")
	case isTokenRejected(err) && c.ExportedToken() != "":
		return cli.Responsef("VAULT_TOKEN is not valid at %s, and may have expired: unset or replace it", client.Address())
	case isTokenRejected(err):
		return cli.Responsef("Your token is not valid at %s, and may have expired: run %q", client.Address(), c.Words[0]+" login")
	case cli.IsStatus(err, http.StatusForbidden):
		return cli.Responsef("%s denied the lookup. Check that the token is valid, and has the default policy or can read auth/token/lookup-self",
			client.Address())
	case err != nil:
		return cli.APIError("Error looking up the token", err)
	}

	data := map[string]any{}
	var rows []string
	for _, f := range whoamiFields(c, client, self) {
		data[f.Name] = f.Value
		if text, _ := f.Text.(string); text != "" {
			rows = append(rows, cli.Row(f.Name, cli.Printable(text)))
		}
	}

	if c.Options.Field != "" {
		return c.PrintField(&api.Secret{Data: data}, c.Options.Field)
	}
	return c.Print(data, func() string { return cli.KeyValue(rows...) })
}

func whoamiFields(c *cli.Call, client *api.Client, self ownToken) []cli.NamedField {
	policies := append([]string{}, self.Policies...)
	policies = append(policies, self.IdentityPolicies...)
	for namespace, names := range self.OtherNamespaces {
		policies = append(policies, cli.Prefixed(cli.CleanPath(namespace)+"/", names)...)
	}
	slices.Sort(policies)
	policies = slices.Compact(policies)

	expires, remaining := "never", ""
	if !self.ExpireTime.IsZero() {
		expires, remaining = self.ExpireTime.Local().Format(time.RFC3339), cli.HumanSeconds(self.TTL)
	}

	source := "login"
	if c.Anonymous {
		source = "proxy"
	} else if c.ExportedToken() != "" {
		source = api.EnvVaultToken
	}

	return []cli.NamedField{
		cli.Field("user", self.user()),
		cli.Field("role", cmp.Or(self.Meta["role_name"], self.Meta["role"])),
		cli.Field("context", cmp.Or(c.Options.Selection.Name, cli.NoContext)),
		cli.Field("server", client.Address()),
		cli.Field("namespace", cmp.Or(client.Namespace(), "root")),
		cli.Field("token_namespace", cli.CleanPath(self.Namespace)),
		cli.Field("token_source", source),
		{Name: "policies", Text: strings.Join(policies, ", "), Value: policies},
		cli.Field("expires", expires),
		{Name: "ttl", Text: remaining, Value: self.TTL},
	}
}
