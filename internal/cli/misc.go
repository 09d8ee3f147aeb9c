package cli

import (
	"context"
	"flag"

	"github.com/hashicorp/vault/api"
)

func proxyCommand() *Command {
	return &Command{Name: "proxy", Synopsis: "Run a proxy that logs in and forwards requests to a server", Program: true}
}

func driverCommand() *Command {
	return &Command{Name: "csi-driver", Synopsis: "Mount secrets into pods as files, and keep them up to date", Program: true}
}

func providerCommand() *Command {
	return &Command{Name: "csi-provider", Synopsis: "Run a provider for the Kubernetes Secrets Store CSI driver", Program: true}
}

func injectorCommand() *Command {
	return &Command{Name: "injector", Synopsis: "Run the webhook that injects an agent into Kubernetes pods", Program: true}
}

// serverCommand, tlsCommand and kubectlCommand stand in the table for its help alone: Run hands them to their Programs.
func serverCommand() *Command {
	return &Command{Name: "server", Synopsis: "Start a Strongroom server", Program: true}
}

func tlsCommand() *Command {
	return &Command{Name: "tls", Synopsis: "Manage a server's TLS certificate in Kubernetes", Program: true}
}

func kubectlCommand() *Command {
	return &Command{Name: "kubectl", Synopsis: "Manage the Kubernetes operator's resources (same as \"kubectl strongroom\")", Program: true}
}

func versionCommand(build Build) *Command {
	return &Command{
		Name: "version", Synopsis: "Print the version of this binary",
		Usage: "", Max: 0, Output: Local,
		Help: "Prints the version of this binary. For the server's version, see the Version row of \"{program} status\".",
		Setup: func(*flag.FlagSet) Action {
			return func(_ context.Context, c *Call) error {
				c.Println(build.String())
				return nil
			}
		},
	}
}

func printGroup() *Command {
	return &Command{
		Name: "print", Synopsis: "Print the CLI's current settings",
		Help: "Prints the settings that other commands use.",
		Sub: []*Command{{
			Name: "token", Synopsis: "Print the token in use", Output: Local,
			Help: "Prints the token that other commands send: VAULT_TOKEN if it is set, or else the token that \"{program} login\" saved.",
			Setup: func(*flag.FlagSet) Action {
				return func(_ context.Context, c *Call) error {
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

func pathHelpCommand() *Command {
	return &Command{
		Name: "path-help", Synopsis: "Print the help for an API path",
		Usage: "[options] PATH", Min: 1, Max: 1, Output: Formatted,
		Help: `
Prints the built-in help for a path in a secrets engine or auth method. The engine or method must support the path,
but the path does not need to hold any data:

    $ {cmd} secret/`,
		Setup: NoFlags(func(ctx context.Context, c *Call, client *api.Client) error {
			help, err := client.HelpWithContext(ctx, CleanPath(c.Args[0]))
			if err != nil {
				return APIError("Error retrieving help", err)
			}
			return c.Print(help, func() string { return help.Help })
		}),
	}
}
