package logical

import (
	"context"
	"flag"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func UnwrapCommand() *cli.Command {
	return &cli.Command{
		Name: "unwrap", Synopsis: "Unwrap a wrapped response",
		Usage: "[options] [TOKEN]", Min: 0, Max: 1, Output: cli.Fielded,
		Help: `
Prints the response that a wrapping token contains. A wrapping token works only once. Without an argument, the
command unwraps the token in use. If you pass the wrapping token as the argument, you need no other token:

    $ {program} kv get -wrap-ttl=5m -field=wrapping_token secret/app
    $ {cmd} hvs.CAES...`,
		Setup: func(*flag.FlagSet) cli.Action { return runUnwrap },
	}
}

func runUnwrap(ctx context.Context, c *cli.Call) error {
	var client *api.Client
	var err error
	wrapping := ""
	if len(c.Args) == 1 {
		// The wrapping token stands for itself: the token in use may have expired, or may not unwrap.
		wrapping = c.Args[0]
		client, err = c.BareClient()
	} else {
		client, err = c.Client()
	}
	if err != nil {
		return err
	}
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" }) // or VAULT_WRAP_TTL would wrap it again
	secret, err := client.Logical().UnwrapWithContext(ctx, wrapping)
	if err != nil {
		return cli.APIError("Error unwrapping", err)
	}
	if secret == nil {
		return cli.Responsef("Could not find wrapped response")
	}
	return c.PrintSecret(secret)
}
