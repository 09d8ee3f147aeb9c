package cli

import (
	"cmp"
	"context"
	"flag"
	"slices"

	"github.com/hashicorp/vault/api"
)

func pluginGroup() *command {
	return &command{
		name: "plugin", synopsis: "Manage the plugin catalog",
		help: "The catalog lists the built-in secrets engines, auth methods and databases, and the plugins that you register.",
		sub: []*command{
			pluginDeregisterCommand(), pluginInfoCommand(), pluginListCommand(), pluginRegisterCommand(),
			pluginReloadCommand(), pluginReloadStatusCommand(), pluginRuntimeCommand(), absent("pin"),
		},
	}
}

func pluginListCommand() *command {
	return &command{
		name: "list", synopsis: "List built-in and registered plugins",
		usage: "[options] [TYPE]", max: 1, output: formatted,
		help: "Lists the secrets engines and auth methods that can be enabled. TYPE (auth, secret or database) filters the list.",
		setup: func(f *flag.FlagSet) action {
			var detailed bool
			f.BoolVar(&detailed, "detailed", false, "Print more details, such as whether each plugin is still supported.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				kind := api.PluginTypeUnknown
				if len(c.args) > 0 {
					var err error
					if kind, err = api.ParsePluginType(c.args[0]); err != nil {
						return usagef("Error parsing type %q: it must be auth, secret or database", c.args[0])
					}
				}
				listed, err := client.Sys().ListPluginsWithContext(ctx, &api.ListPluginsInput{Type: kind})
				if err != nil {
					return apiError("Error listing available plugins", err)
				}
				return printPlugins(c, listed, kind, detailed)
			}).action()
		},
	}
}

// printPlugins prints the plugins of a type, sorted by type and name. Its JSON has the names by type and "details"; with detailed, it is only the details.
func printPlugins(c *call, listed *api.ListPluginsResponse, kind api.PluginType, detailed bool) error {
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
	return c.print(data, func() string {
		heads, typed := []any{"Name", "Type", "Version"}, kind != api.PluginTypeUnknown
		if detailed {
			heads = append(heads, "Container", "Deprecation Status")
		}
		rows := make([]string, 0, len(plugins)+1)
		add := func(cells []any) {
			if typed && !detailed { // the type is the same in every row
				cells = slices.Delete(cells, 1, 2)
			}
			rows = append(rows, row(cells...))
		}
		add(heads)
		for _, p := range plugins {
			cells := []any{p.Name, p.Type, p.Version}
			if detailed {
				cells = append(cells, p.OCIImage != "", p.DeprecationStatus)
			}
			add(cells)
		}
		return table(rows)
	})
}

func pluginInfoCommand() *command {
	return &command{
		name: "info", synopsis: "Print the details of a plugin",
		usage: "[options] TYPE NAME", min: 2, max: 2, output: fielded,
		help: `
Prints the catalog entry of a plugin. TYPE is auth, secret or database.

    $ {cmd} secret kv`,
		setup: func(f *flag.FlagSet) action {
			var version string
			f.StringVar(&version, "version", "", "Version of the plugin. Built-in plugins have no version.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				kind, err := api.ParsePluginType(c.args[0])
				if err != nil {
					return usagef("Error parsing type %q: it must be auth, secret or database", c.args[0])
				}
				name := c.args[1]
				found, err := client.Sys().GetPluginWithContext(ctx, &api.GetPluginInput{Name: name, Type: kind, Version: version})
				if err != nil {
					return apiError("Error reading plugin named "+name, err)
				}
				if found == nil {
					return answerf("No value found for plugin %q", name)
				}
				return c.printSecret(&api.Secret{Data: map[string]any{
					"args": found.Args, "builtin": found.Builtin, "command": found.Command, "name": found.Name, "oci_image": found.OCIImage,
					"runtime": found.Runtime, "sha256": found.SHA256, "deprecation_status": found.DeprecationStatus, "version": found.Version,
				}})
			}).action()
		},
	}
}

func versionHistoryCommand() *command {
	return &command{
		name: "version-history", synopsis: "Print the cluster's version history",
		usage: "[options]", output: formatted,
		help: "Prints the server versions that this cluster has run, oldest first, with their installation times.",
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			secret, err := client.Logical().ListWithContext(ctx, "sys/version-history")
			if err != nil {
				return apiError("Error reading version history", err)
			}
			if secret == nil || secret.Data == nil {
				return answerf("No version history found")
			}
			return c.print(secret, func() string {
				rows := []string{row("Version", "Installation Time", "Build Date")}
				known, _ := secret.Data["key_info"].(map[string]any)
				for _, version := range texts(secret.Data["keys"]) {
					info, _ := known[version].(map[string]any)
					built, _ := info["build_date"].(string)
					rows = append(rows, row(version, info["timestamp_installed"], built))
				}
				return table(rows)
			})
		}),
	}
}
