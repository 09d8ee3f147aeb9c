package cli

import (
	"context"
	"flag"
	"fmt"
	"time"

	"github.com/hashicorp/vault/api"
)

func pluginReloadCommand() *command {
	return &command{
		name: "reload", synopsis: "Restart a plugin, using its current catalog entry",
		usage: "[options]", output: plain,
		help: `
Restarts a plugin wherever it is used, or restarts the plugins of the given mounts. Inside a namespace, the command
affects only that namespace.

    $ {cmd} -type=secret -plugin=my-plugin
    $ {cmd} -mounts=my-engine,auth/my-method`,
		setup: func(f *flag.FlagSet) action {
			var in api.ReloadPluginInput
			var typeName string
			f.StringVar(&in.Plugin, "plugin", "", "Name of the plugin in the catalog.")
			f.Var((*list)(&in.Mounts), "mounts", "`Paths` of the mounts to reload, separated by commas. May be given more than once.")
			f.StringVar(&typeName, "type", "", "With -plugin, the plugin's type: auth, secret or database. The default is all three types.")
			f.StringVar(&in.Scope, "scope", "",
				"Scope of the reload. With \"global\", the command also prints an ID that you can pass to \"plugin reload-status\".")

			return request(func(ctx context.Context, c *call, client *api.Client) error {
				kind, err := checkReloadFlags(&in, typeName)
				if err != nil {
					return err
				}

				what := "plugin: " + in.Plugin
				if in.Plugin == "" {
					what = fmt.Sprint("mounts: ", in.Mounts)
				}

				client = printingWarnings(c, client)
				var id string
				if in.Plugin != "" && client.Namespace() == "" {
					id, err = client.Sys().RootReloadPlugin(ctx, &api.RootReloadPluginInput{Plugin: in.Plugin, Type: kind, Scope: in.Scope})
				} else {
					id, err = client.Sys().ReloadPluginWithContext(ctx, &in)
				}
				if err != nil {
					return apiError("Error reloading "+what, err)
				}

				if id != "" {
					c.printf("Success! Reloading %s, reload_id: %s", what, id)
				} else {
					c.printf("Success! Reloaded %s", what)
				}
				return nil
			}).action()
		},
	}
}

// checkReloadFlags validates the flags, and returns the plugin type.
func checkReloadFlags(in *api.ReloadPluginInput, typeName string) (kind api.PluginType, err error) {
	byPlugin := in.Plugin != ""
	byMounts := len(in.Mounts) > 0
	switch {
	case byPlugin == byMounts:
		return kind, usagef("Pass either -plugin or -mounts")
	case in.Scope != "" && in.Scope != "global":
		return kind, usagef("Invalid -scope %q: use \"global\", or omit the flag", in.Scope)
	case typeName == "":
		return api.PluginTypeUnknown, nil
	case byMounts:
		return kind, usagef("-type applies only to -plugin: omit -type when you use -mounts")
	}

	kind, err = api.ParsePluginType(typeName)
	if err != nil {
		return kind, usagef("Error parsing type %q: it must be auth, secret or database", typeName)
	}
	return kind, nil
}

func pluginReloadStatusCommand() *command {
	return &command{
		name: "reload-status", synopsis: "Print the result of a global reload",
		usage: "[options] RELOAD_ID", min: 1, max: 1, output: plain,
		help: "Prints each node's result from a global reload. Pass the ID that \"{program} plugin reload -scope=global\" printed.",
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			status, err := client.Sys().ReloadPluginStatusWithContext(ctx, &api.ReloadPluginStatusInput{ReloadID: c.args[0]})
			if err != nil {
				return apiError("Error reading the status of the reload", err)
			}
			if status == nil {
				return answerf("No status found for reload %s", c.args[0])
			}

			rows := []string{row("Time", "Participant", "Success", "Message")}
			for _, node := range sortedKeys(status.Results) {
				if r := status.Results[node]; r != nil {
					rows = append(rows, row(r.Timestamp.Format(time.TimeOnly), node, r.Error == "", r.Error))
				}
			}
			c.println(table(rows))
			return nil
		}),
	}
}
