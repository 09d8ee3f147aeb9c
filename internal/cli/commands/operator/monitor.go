package operator

import (
	"context"
	"flag"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func MonitorCommand() *cli.Command {
	return &cli.Command{
		Name: "monitor", Synopsis: "Stream a server's log",
		Usage: "[options]", Output: cli.Plain,
		Help: `
Streams the server's log until you interrupt the command. -log-level applies only to this stream, and does not
change the server's own log level.

    $ {cmd} -log-level=debug`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var level, format string
			f.StringVar(&level, "log-level", "info", "`Level` to show: trace, debug, info, warn or error (VAULT_LOG_LEVEL).")
			cli.Offer(f, "log-level", "trace", "debug", "info", "warn", "error")
			f.StringVar(&format, "log-format", "standard", "`Format` of the lines: standard or json (VAULT_LOG_FORMAT).")
			cli.Offer(f, "log-format", "standard", "json")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				if text := c.Env("VAULT_LOG_LEVEL"); text != "" && !c.Given("log-level") {
					level = text
				}
				if text := c.Env("VAULT_LOG_FORMAT"); text != "" && !c.Given("log-format") {
					format = text
				}
				lines, err := client.Sys().Monitor(ctx, level, format)
				if err != nil {
					return cli.APIError("Error starting monitor", err)
				}
				for line := range lines {
					c.Printf("%s", line)
				}
				return nil
			}).Action()
		},
	}
}
