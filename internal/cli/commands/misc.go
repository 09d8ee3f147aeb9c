package commands

import (
	"context"
	"flag"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func proxyCommand() *cli.Command {
	return &cli.Command{Name: "proxy", Synopsis: "Run a proxy that logs in and forwards requests to a server", Program: true}
}

func driverCommand() *cli.Command {
	return &cli.Command{Name: "csi-driver", Synopsis: "Mount secrets into pods as files, and keep them up to date", Program: true}
}

func providerCommand() *cli.Command {
	return &cli.Command{Name: "csi-provider", Synopsis: "Run a provider for the Kubernetes Secrets Store CSI driver", Program: true}
}

func injectorCommand() *cli.Command {
	return &cli.Command{Name: "injector", Synopsis: "Run the webhook that injects an agent into Kubernetes pods", Program: true}
}

// serverCommand, tlsCommand and kubectlCommand stand in the table for its help alone: Run hands them to their Programs.
func serverCommand() *cli.Command {
	return &cli.Command{Name: "server", Synopsis: "Start a Strongroom server", Program: true}
}

func tlsCommand() *cli.Command {
	return &cli.Command{Name: "tls", Synopsis: "Manage a server's TLS certificate in Kubernetes", Program: true}
}

func kubectlCommand() *cli.Command {
	return &cli.Command{Name: "kubectl", Synopsis: "Manage the Kubernetes operator's resources (same as \"kubectl strongroom\")", Program: true}
}

func versionCommand(build cli.Build) *cli.Command {
	return &cli.Command{
		Name: "version", Synopsis: "Print the version of this binary",
		Usage: "", Max: 0, Output: cli.Local,
		Help: "Prints the version of this binary. For the server's version, see the Version row of \"{program} status\".",
		Setup: func(*flag.FlagSet) cli.Action {
			return func(_ context.Context, c *cli.Call) error {
				c.Println(build.String())
				return nil
			}
		},
	}
}

func printGroup() *cli.Command {
	return &cli.Command{
		Name: "print", Synopsis: "Print the CLI's current settings",
		Help: "Prints the settings that other commands use.",
		Sub: []*cli.Command{{
			Name: "token", Synopsis: "Print the token in use", Output: cli.Local,
			Help: "Prints the token that other commands send: VAULT_TOKEN if it is set, or else the token that \"{program} login\" saved.",
			Setup: func(*flag.FlagSet) cli.Action {
				return func(_ context.Context, c *cli.Call) error {
					token, err := c.Token()
					if err != nil {
						return err
					}
					c.Println(token)
					return nil
				}
			},
		}},
	}
}

func pathHelpCommand() *cli.Command {
	return &cli.Command{
		Name: "path-help", Synopsis: "Print the help for an API path",
		Usage: "[options] PATH", Min: 1, Max: 1, Output: cli.Formatted,
		Help: `
Prints the built-in help for a path in a secrets engine or auth method. The engine or method must support the path,
but the path does not need to hold any data:

    $ {cmd} secret/`,
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			help, err := client.HelpWithContext(ctx, cli.CleanPath(c.Args[0]))
			if err != nil {
				return cli.APIError("Error retrieving help", err)
			}
			return c.Print(help, func() string { return help.Help })
		}),
	}
}
