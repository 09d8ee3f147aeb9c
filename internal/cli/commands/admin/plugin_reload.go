package admin

import (
	"context"
	"flag"
	"fmt"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func pluginReloadCommand() *cli.Command {
	return &cli.Command{
		Name: "reload", Synopsis: "Restart a plugin, using its current catalog entry",
		Usage: "[options]", Output: cli.Plain,
		Help: `
Restarts a plugin wherever it is used, or restarts the plugins of the given mounts. Inside a namespace, the command
affects only that namespace.

    $ {cmd} -type=secret -plugin=my-plugin
    $ {cmd} -mounts=my-engine,auth/my-method`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var in api.ReloadPluginInput
			var typeName string
			f.StringVar(&in.Plugin, "plugin", "", "Name of the plugin in the catalog.")
			f.Var((*cli.List)(&in.Mounts), "mounts", "`Paths` of the mounts to reload, separated by commas. May be given more than once.")
			f.StringVar(&typeName, "type", "", "With -plugin, the plugin's type: auth, secret or database. The default is all three types.")
			cli.Offer(f, "type", "auth", "database", "secret")
			f.StringVar(&in.Scope, "scope", "",
				"Scope of the reload. With \"global\", the command also prints an ID that you can pass to \"plugin reload-status\".")
			cli.Offer(f, "scope", "global")

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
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
					return cli.APIError("Error reloading "+what, err)
				}

				if id != "" {
					c.Printf("Success! Reloading %s, reload_id: %s", what, id)
				} else {
					c.Printf("Success! Reloaded %s", what)
				}
				return nil
			}).Action()
		},
	}
}

// checkReloadFlags validates the flags, and returns the plugin type.
func checkReloadFlags(in *api.ReloadPluginInput, typeName string) (kind api.PluginType, err error) {
	byPlugin := in.Plugin != ""
	byMounts := len(in.Mounts) > 0
	switch {
	case byPlugin == byMounts:
		return kind, cli.Usagef("Pass either -plugin or -mounts")
	case in.Scope != "" && in.Scope != "global":
		return kind, cli.Usagef("Invalid -scope %q: use \"global\", or omit the flag", in.Scope)
	case typeName == "":
		return api.PluginTypeUnknown, nil
	case byMounts:
		return kind, cli.Usagef("-type applies only to -plugin: omit -type when you use -mounts")
	}

	kind, err = api.ParsePluginType(typeName)
	if err != nil {
		return kind, cli.Usagef("Error parsing type %q: it must be auth, secret or database", typeName)
	}
	return kind, nil
}

func pluginReloadStatusCommand() *cli.Command {
	return &cli.Command{
		Name: "reload-status", Synopsis: "Print the result of a global reload",
		Usage: "[options] RELOAD_ID", Min: 1, Max: 1, Output: cli.Plain,
		Help: "Prints each node's result from a global reload. Pass the ID that \"{program} plugin reload -scope=global\" printed.",
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			status, err := client.Sys().ReloadPluginStatusWithContext(ctx, &api.ReloadPluginStatusInput{ReloadID: c.Args[0]})
			if err != nil {
				return cli.APIError("Error reading the status of the reload", err)
			}
			if status == nil {
				return cli.Responsef("No status found for reload %s", c.Args[0])
			}

			rows := []string{cli.Row("Time", "Participant", "Success", "Message")}
			for _, node := range cli.SortedKeys(status.Results) {
				if r := status.Results[node]; r != nil {
					rows = append(rows, cli.Row(r.Timestamp.Format(time.TimeOnly), node, r.Error == "", r.Error))
				}
			}
			c.Println(cli.Table(rows))
			return nil
		}),
	}
}
