package cli

import (
	"context"
	"flag"

	"github.com/hashicorp/vault/api"
)

func monitorCommand() *command {
	return &command{
		name: "monitor", synopsis: "Stream a server's log",
		usage: "[options]", output: plain,
		help: `
Streams the server's log until you interrupt the command. -log-level applies only to this stream, and does not
change the server's own log level.

    $ {cmd} -log-level=debug`,
		setup: func(f *flag.FlagSet) action {
			var level, format string
			f.StringVar(&level, "log-level", "info", "`Level` to show: trace, debug, info, warn or error (VAULT_LOG_LEVEL).")
			f.StringVar(&format, "log-format", "standard", "`Format` of the lines: standard or json (VAULT_LOG_FORMAT).")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				if text := c.env("VAULT_LOG_LEVEL"); text != "" && !c.given("log-level") {
					level = text
				}
				if text := c.env("VAULT_LOG_FORMAT"); text != "" && !c.given("log-format") {
					format = text
				}
				lines, err := client.Sys().Monitor(ctx, level, format)
				if err != nil {
					return apiError("Error starting monitor", err)
				}
				for line := range lines {
					c.printf("%s", line)
				}
				return nil
			}).action()
		},
	}
}
