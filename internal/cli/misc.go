package cli

import (
	"context"
	"flag"

	"github.com/hashicorp/vault/api"
)

func proxyCommand() *command {
	return &command{name: "proxy", synopsis: "Run a proxy that logs in and forwards requests to a server", program: true}
}

func driverCommand() *command {
	return &command{name: "csi-driver", synopsis: "Mount secrets into pods as files, and keep them up to date", program: true}
}

func providerCommand() *command {
	return &command{name: "csi-provider", synopsis: "Run a provider for the Kubernetes Secrets Store CSI driver", program: true}
}

func injectorCommand() *command {
	return &command{name: "injector", synopsis: "Run the webhook that injects an agent into Kubernetes pods", program: true}
}

// serverCommand, tlsCommand and kubectlCommand stand in the table for its help alone: Run hands them to their Programs.
func serverCommand() *command {
	return &command{name: "server", synopsis: "Start a Strongroom server", program: true}
}

func tlsCommand() *command {
	return &command{name: "tls", synopsis: "Manage a server's TLS certificate in Kubernetes", program: true}
}

func kubectlCommand() *command {
	return &command{name: "kubectl", synopsis: "Manage the Kubernetes operator's resources (same as \"kubectl strongroom\")", program: true}
}

func versionCommand(build Build) *command {
	return &command{
		name: "version", synopsis: "Print the version of this binary",
		usage: "", max: 0, output: local,
		help: "Prints the version of this binary. For the server's version, see the Version row of \"{program} status\".",
		setup: func(*flag.FlagSet) action {
			return func(_ context.Context, c *call) error {
				c.println(build.String())
				return nil
			}
		},
	}
}

func printGroup() *command {
	return &command{
		name: "print", synopsis: "Print the CLI's current settings",
		help: "Prints the settings that other commands use.",
		sub: []*command{{
			name: "token", synopsis: "Print the token in use", output: local,
			help: "Prints the token that other commands send: VAULT_TOKEN if it is set, or else the token that \"{program} login\" saved.",
			setup: func(*flag.FlagSet) action {
				return func(_ context.Context, c *call) error {
					token, err := c.token()
					if err != nil {
						return err
					}
					c.println(token)
					return nil
				}
			},
		}},
	}
}

func pathHelpCommand() *command {
	return &command{
		name: "path-help", synopsis: "Print the help for an API path",
		usage: "[options] PATH", min: 1, max: 1, output: formatted,
		help: `
Prints the built-in help for a path in a secrets engine or auth method. The engine or method must support the path,
but the path does not need to hold any data:

    $ {cmd} secret/`,
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			help, err := client.HelpWithContext(ctx, cleanPath(c.args[0]))
			if err != nil {
				return apiError("Error retrieving help", err)
			}
			return c.print(help, func() string { return help.Help })
		}),
	}
}
