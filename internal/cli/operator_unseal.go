package cli

import (
	"context"
	"flag"
	"strings"

	"github.com/hashicorp/vault/api"
)

func unsealCommand() *command {
	return &command{
		name: "unseal", synopsis: "Enter an unseal key",
		usage: "[options] [KEY]", max: 1, output: formatted,
		help: `
Submits one unseal key. The server unseals once it has the threshold of different keys. Without KEY the command
prompts for it, which keeps it out of the shell's history. "-" or a pipe reads it from stdin.

    $ {cmd}
    Unseal Key (will be hidden):`,
		setup: func(f *flag.FlagSet) action {
			var reset, migrate bool
			f.BoolVar(&reset, "reset", false, "Discard the keys entered so far.")
			f.BoolVar(&migrate, "migrate", false, "Submit the key for a migration to another seal.")
			return func(ctx context.Context, c *call) error {
				client, err := c.client()
				if err != nil {
					return err
				}
				opts := &api.UnsealOpts{Reset: reset, Migrate: migrate}
				if !reset {
					if opts.Key, err = c.secretArg(ctx, 0, "Unseal Key"); err != nil {
						return err
					}
				}
				status, err := client.Sys().UnsealWithOptionsWithContext(ctx, opts)
				if err != nil {
					return apiError("Error unsealing", err)
				}
				return apiError("Error checking leader status", printStatus(ctx, c, client, &sealStatus{SealStatusResponse: *status}))
			}
		},
	}
}

// secretArg is argument n, or, when it is missing or "-", what is typed or piped.
func (c *call) secretArg(ctx context.Context, n int, what string) (string, error) {
	if len(c.args) > n {
		if c.args[n] == "-" {
			return c.pipedSecret(what)
		}
		return strings.TrimSpace(c.args[n]), nil
	}
	return c.secretInput(ctx, what)
}
