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

func whoamiCommand() *command {
	return &command{
		name: "whoami", synopsis: "Show your user, server, policies and token expiry",
		usage: "[options]", output: fielded,
		help: `
Shows who you are logged in as, and where. The policies include those of your entity and groups. The token is never
printed. Without a valid token, the exit code is 2.

    $ {cmd} -context=prod`,
		setup: func(*flag.FlagSet) action { return runWhoami },
	}
}

func runWhoami(ctx context.Context, c *call) error {
	client, err := selfClient(c)
	if err != nil {
		return err
	}

	self, err := lookupOwnToken(ctx, client) // even without a token, because a proxy may add one
	switch {
	case c.anonymous && isStatus(err, http.StatusForbidden, http.StatusBadRequest):
		return answerf("You are not logged in to %s: run %q", client.Address(), c.words[0]+" login")
	case isTokenRejected(err) && c.exportedToken() != "":
		return answerf("VAULT_TOKEN is not valid at %s, and may have expired: unset or replace it", client.Address())
	case isTokenRejected(err):
		return answerf("Your token is not valid at %s, and may have expired: run %q", client.Address(), c.words[0]+" login")
	case isStatus(err, http.StatusForbidden):
		return answerf("%s denied the lookup. Check that the token is valid, and has the default policy or can read auth/token/lookup-self",
			client.Address())
	case err != nil:
		return apiError("Error looking up the token", err)
	}

	data := map[string]any{}
	var rows []string
	for _, f := range whoamiFields(c, client, self) {
		data[f.name] = f.value
		if text, _ := f.text.(string); text != "" {
			rows = append(rows, row(f.name, printable(text)))
		}
	}

	if c.options.field != "" {
		return c.printField(&api.Secret{Data: data}, c.options.field)
	}
	return c.print(data, func() string { return keyValue(rows...) })
}

func whoamiFields(c *call, client *api.Client, self ownToken) []namedField {
	policies := append([]string{}, self.Policies...)
	policies = append(policies, self.IdentityPolicies...)
	for namespace, names := range self.OtherNamespaces {
		policies = append(policies, prefixed(cleanPath(namespace)+"/", names)...)
	}
	slices.Sort(policies)
	policies = slices.Compact(policies)

	expires, remaining := "never", ""
	if !self.ExpireTime.IsZero() {
		expires, remaining = self.ExpireTime.Local().Format(time.RFC3339), humanSeconds(self.TTL)
	}

	source := "login"
	if c.anonymous {
		source = "proxy"
	} else if c.exportedToken() != "" {
		source = api.EnvVaultToken
	}

	return []namedField{
		field("user", self.user()),
		field("role", cmp.Or(self.Meta["role_name"], self.Meta["role"])),
		field("context", cmp.Or(c.options.selection.name, noContext)),
		field("server", client.Address()),
		field("namespace", cmp.Or(client.Namespace(), "root")),
		field("token_namespace", cleanPath(self.Namespace)),
		field("token_source", source),
		{"policies", strings.Join(policies, ", "), policies},
		field("expires", expires),
		{"ttl", remaining, self.TTL},
	}
}
