package operator

import (
	"context"
	"flag"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
)

func unsealCommand() *cli.Command {
	return &cli.Command{
		Name: "unseal", Synopsis: "Enter an unseal key",
		Usage: "[options] [KEY]", Max: 1, Output: cli.Formatted,
		Help: `
Submits one unseal key. The server unseals once it has enough different keys to reach the threshold. Without KEY,
the command prompts for the key, so the key stays out of the shell's history. With "-" or a pipe, the command reads
the key from stdin.

    $ {cmd}
    Unseal Key (will be hidden):`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var reset, migrate bool
			f.BoolVar(&reset, "reset", false, "Discard the keys entered so far.")
			f.BoolVar(&migrate, "migrate", false, "Submit the unseal key as part of a seal migration.")
			return func(ctx context.Context, c *cli.Call) error {
				client, err := c.Client()
				if err != nil {
					return err
				}
				opts := &api.UnsealOpts{Reset: reset, Migrate: migrate}
				if !reset {
					announceRestore(ctx, c, client)
					if opts.Key, err = c.SecretArg(ctx, 0, "Unseal Key"); err != nil {
						return err
					}
				}
				status, err := client.Sys().UnsealWithOptionsWithContext(ctx, opts)
				if err != nil {
					return cli.APIError("Error unsealing", err)
				}
				return cli.APIError("Error checking leader status", printStatus(ctx, c, client, &sysapi.SealStatus{SealStatusResponse: *status}))
			}
		},
	}
}

// announceRestore shows which snapshot a restored server has, before the prompt for the first key.
func announceRestore(ctx context.Context, c *cli.Call, client *api.Client) {
	if len(c.Args) > 0 || c.ReadPassword == nil || c.Options.NonInteractive {
		return
	}
	retries := client.MaxRetries()
	client.SetMaxRetries(0) // the unseal request reports an unreachable server
	defer client.SetMaxRetries(retries)
	if status, err := sysapi.FetchStatus(ctx, client); err == nil && status.Restore != nil && status.Progress == 0 {
		c.Warnings(status.Warnings)
	}
}
