package admin

import (
	"cmp"
	"context"
	"flag"
	"net/http"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

const noContainerPlugins = "plugins do not run in containers. Put the binary into plugin_directory, and register it with -sha256"

func pluginRegisterCommand() *cli.Command {
	return &cli.Command{
		Name: "register", Synopsis: "Add a plugin to the catalog",
		Usage: "[options] TYPE NAME", Min: 1, Max: 2, Output: cli.Plain,
		Help: `
Registers a plugin whose binary is in the server's plugin_directory. TYPE is auth, secret or database. A plugin
that is already running uses the new registration after "{program} plugin reload".

    $ {cmd} -sha256=d3f0a8b... -version=v1.0.0 secret my-plugin`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var in api.RegisterPluginInput
			f.StringVar(&in.SHA256, "sha256", "", "SHA-256 checksum of the binary, in hexadecimal. Required.")
			f.StringVar(&in.Command, "command", "", "Name of the binary in plugin_directory. The default is NAME.")
			f.StringVar(&in.Version, "version", "", "Semantic version to register, such as v1.0.0.")
			f.Var((*cli.Values)(&in.Args), "args", "`Argument` for the plugin. May be given more than once.")
			f.Var((*cli.Values)(&in.Env), "env", "Environment variable for the plugin, as `key=value`. May be given more than once.")
			cli.RefuseString(f, "oci_image", noContainerPlugins)
			cli.RefuseString(f, "runtime", noContainerPlugins)
			cli.RefuseBool(f, "download",
				"the server does not download plugins. Put the binary into plugin_directory, and register it with -sha256")

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) (err error) {
				if in.SHA256 == "" {
					return cli.Usagef("-sha256 is missing: pass the checksum that sha256sum prints for the binary")
				}

				in.Name = c.Args[len(c.Args)-1]
				if len(c.Args) == 2 { // as in Vault, the type is optional
					in.Type, err = pluginTypeArgument(c.Args[0])
					if err != nil {
						return err
					}
				}
				in.Command = cmp.Or(in.Command, in.Name)

				resp, err := client.Sys().RegisterPluginWithContextDetailed(ctx, &in)
				if err != nil {
					return cli.APIError("Error registering plugin "+in.Name, err)
				}
				c.Warnings(resp.Warnings)
				c.Printf("Success! Registered plugin: %s", in.Name)
				return nil
			}).Action()
		},
	}
}

// pluginTypeArgument parses TYPE for register and deregister. As in Vault, an invalid type exits with 2.
func pluginTypeArgument(text string) (api.PluginType, error) {
	kind, err := api.ParsePluginType(text)
	if err != nil {
		return kind, cli.Responsef("Error parsing type %q: it must be auth, secret or database", text)
	}
	return kind, nil
}

func pluginDeregisterCommand() *cli.Command {
	return &cli.Command{
		Name: "deregister", Synopsis: "Remove a plugin from the catalog",
		Usage: "[options] TYPE NAME", Min: 2, Max: 2, Output: cli.Plain,
		Help: `
Removes one version of a plugin from the catalog. The command succeeds even if that version is not registered.

    $ {cmd} -version=v1.0.0 secret my-plugin`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var version string
			f.StringVar(&version, "version", "",
				"Version of the plugin to remove. By default, the command removes the catalog entry that has no version.")

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				kind, err := pluginTypeArgument(c.Args[0])
				if err != nil {
					return err
				}
				name := c.Args[1]

				// The read only improves the message, so continue if the token may only delete.
				found, err := client.Sys().GetPluginWithContext(ctx, &api.GetPluginInput{Name: name, Type: kind, Version: version})
				if cli.IsStatus(err, http.StatusNotFound) {
					c.Printf("Nothing to remove: the catalog has no %s plugin %q with version %q", kind, name, version)
					return nil
				}
				if found != nil && found.Builtin {
					return cli.Responsef("Cannot deregister %s plugin %q: it is built into the server", kind, name)
				}

				in := &api.DeregisterPluginInput{Name: name, Type: kind, Version: version}
				if err := client.Sys().DeregisterPluginWithContext(ctx, in); err != nil {
					return cli.APIError("Error deregistering plugin "+name, err)
				}
				c.Printf("Success! Deregistered %s plugin: %s", kind, name)
				return nil
			}).Action()
		},
	}
}

func pluginRuntimeCommand() *cli.Command {
	return &cli.Command{
		Name: "runtime", Synopsis: "Not supported: plugins do not run in containers",
		Max: -1, Output: cli.Plain, Verbatim: true,
		Help: "Always fails: plugins run only as binaries in plugin_directory.",
		Setup: func(*flag.FlagSet) cli.Action {
			return func(context.Context, *cli.Call) error {
				return cli.Usagef("Cannot manage plugin runtimes: %s", noContainerPlugins)
			}
		},
	}
}
