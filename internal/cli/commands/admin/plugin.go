package admin

import (
	"cmp"
	"context"
	"flag"
	"slices"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func PluginGroup() *cli.Command {
	return &cli.Command{
		Name: "plugin", Synopsis: "Manage the plugin catalog",
		Help: "The catalog lists the built-in secrets engines, auth methods and databases, and the plugins that you register.",
		Sub: []*cli.Command{
			pluginDeregisterCommand(), pluginInfoCommand(), pluginListCommand(), pluginRegisterCommand(),
			pluginReloadCommand(), pluginReloadStatusCommand(), pluginRuntimeCommand(), cli.Absent("pin"),
		},
	}
}

func pluginListCommand() *cli.Command {
	return &cli.Command{
		Name: "list", Synopsis: "List built-in and registered plugins",
		Usage: "[options] [TYPE]", Max: 1, Output: cli.Formatted,
		Help: "Lists the secrets engines and auth methods that can be enabled. TYPE (auth, secret or database) filters the list.",
		Setup: func(f *flag.FlagSet) cli.Action {
			var detailed bool
			f.BoolVar(&detailed, "detailed", false, "Print more details, such as whether each plugin is still supported.")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				kind := api.PluginTypeUnknown
				if len(c.Args) > 0 {
					var err error
					if kind, err = api.ParsePluginType(c.Args[0]); err != nil {
						return cli.Usagef("Error parsing type %q: it must be auth, secret or database", c.Args[0])
					}
				}
				listed, err := client.Sys().ListPluginsWithContext(ctx, &api.ListPluginsInput{Type: kind})
				if err != nil {
					return cli.APIError("Error listing available plugins", err)
				}
				return printPlugins(c, listed, kind, detailed)
			}).Action()
		},
	}
}

// printPlugins prints the plugins of a type, sorted by type and name. Its JSON has the names by type and "details"; with detailed, it is only the details.
func printPlugins(c *cli.Call, listed *api.ListPluginsResponse, kind api.PluginType, detailed bool) error {
	plugins := slices.DeleteFunc(slices.Clone(listed.Details), func(p api.PluginDetails) bool {
		return kind != api.PluginTypeUnknown && p.Type != kind.String()
	})
	slices.SortStableFunc(plugins, func(a, b api.PluginDetails) int { // versions keep the server's order
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name))
	})
	var data any = plugins
	if !detailed {
		names := map[string][]string{}
		for _, p := range plugins {
			names[p.Type] = slices.Compact(append(names[p.Type], p.Name))
		}
		withDetails := map[string]any{"details": plugins}
		for kind, list := range names {
			withDetails[kind] = list
		}
		data = withDetails
	}
	return c.Print(data, func() string {
		heads, typed := []any{"Name", "Type", "Version"}, kind != api.PluginTypeUnknown
		if detailed {
			heads = append(heads, "Container", "Deprecation Status")
		}
		rows := make([]string, 0, len(plugins)+1)
		add := func(cells []any) {
			if typed && !detailed { // the type is the same in every row
				cells = slices.Delete(cells, 1, 2)
			}
			rows = append(rows, cli.Row(cells...))
		}
		add(heads)
		for _, p := range plugins {
			cells := []any{p.Name, p.Type, p.Version}
			if detailed {
				cells = append(cells, p.OCIImage != "", p.DeprecationStatus)
			}
			add(cells)
		}
		return cli.Table(rows)
	})
}

func pluginInfoCommand() *cli.Command {
	return &cli.Command{
		Name: "info", Synopsis: "Print the details of a plugin",
		Usage: "[options] TYPE NAME", Min: 2, Max: 2, Output: cli.Fielded,
		Help: `
Prints the catalog entry of a plugin. TYPE is auth, secret or database.

    $ {cmd} secret kv`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var version string
			f.StringVar(&version, "version", "", "Version of the plugin. Built-in plugins have no version.")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				kind, err := api.ParsePluginType(c.Args[0])
				if err != nil {
					return cli.Usagef("Error parsing type %q: it must be auth, secret or database", c.Args[0])
				}
				name := c.Args[1]
				found, err := client.Sys().GetPluginWithContext(ctx, &api.GetPluginInput{Name: name, Type: kind, Version: version})
				if err != nil {
					return cli.APIError("Error reading plugin named "+name, err)
				}
				if found == nil {
					return cli.Responsef("No value found for plugin %q", name)
				}
				return c.PrintSecret(&api.Secret{Data: map[string]any{
					"args": found.Args, "builtin": found.Builtin, "command": found.Command, "name": found.Name, "oci_image": found.OCIImage,
					"runtime": found.Runtime, "sha256": found.SHA256, "deprecation_status": found.DeprecationStatus, "version": found.Version,
				}})
			}).Action()
		},
	}
}

func VersionHistoryCommand() *cli.Command {
	return &cli.Command{
		Name: "version-history", Synopsis: "Print the cluster's version history",
		Usage: "[options]", Output: cli.Formatted,
		Help: "Prints the server versions that this cluster has run, oldest first, with their installation times.",
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			secret, err := client.Logical().ListWithContext(ctx, "sys/version-history")
			if err != nil {
				return cli.APIError("Error reading version history", err)
			}
			if secret == nil || secret.Data == nil {
				return cli.Responsef("No version history found")
			}
			return c.Print(secret, func() string {
				rows := []string{cli.Row("Version", "Installation Time", "Build Date")}
				known, _ := secret.Data["key_info"].(map[string]any)
				for _, version := range cli.Strings(secret.Data["keys"]) {
					info, _ := known[version].(map[string]any)
					built, _ := info["build_date"].(string)
					rows = append(rows, cli.Row(version, info["timestamp_installed"], built))
				}
				return cli.Table(rows)
			})
		}),
	}
}
