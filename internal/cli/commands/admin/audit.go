package admin

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func AuditGroup() *cli.Command {
	return &cli.Command{
		Name: "audit", Synopsis: "Manage audit devices",
		Help: "An audit device records every request and response, with secrets replaced by hashes.",
		Sub:  []*cli.Command{auditDisableCommand(), auditEnableCommand(), auditListCommand(), auditSearchCommand()},
	}
}

func auditEnableCommand() *cli.Command {
	return &cli.Command{
		Name: "enable", Synopsis: "Enable an audit device",
		Usage: "[options] TYPE [CONFIG K=V...]", Min: 1, Max: -1, Output: cli.Plain,
		Help: `
Enables an audit device. The default path is the name of the device's type; -path sets a different path.
By default, the server accepts only file devices that write to stdout or its audit_directories, without log_raw.
Declare other devices in the server's configuration.

    $ {cmd} file file_path=/var/log/strongroom/audit.log`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var path, description string
			var local bool
			f.StringVar(&path, "path", "", "Path of the audit device. The default is the name of the device's type.")
			f.StringVar(&description, "description", "", "Description of the audit device.")
			f.BoolVar(&local, "local", false, noEffect)
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				kind := strings.TrimSpace(c.Args[0])
				if path == "" {
					path = kind
				}
				options := cli.Pairs{}
				for _, arg := range c.Args[1:] {
					if err := options.Set(arg); err != nil {
						return cli.Usagef("Failed to parse options: %w", err)
					}
				}
				at := cli.MountPath(path)
				err := client.Sys().EnableAuditWithOptionsWithContext(ctx, cli.CleanPath(at), &api.EnableAuditOptions{Type: kind, Description: description, Options: options, Local: local})
				if err != nil {
					return cli.APIError("Error enabling audit device", cli.SuggestType(err, kind, cli.AuditTypes))
				}
				c.Printf("Success! Enabled the %s audit device at: %s", kind, at)
				return nil
			}).Action()
		},
	}
}

func auditDisableCommand() *cli.Command {
	return &cli.Command{
		Name: "disable", Synopsis: "Disable an audit device",
		Usage: "[options] PATH", Min: 1, Max: 1, Output: cli.Plain,
		Help: "Disables the audit device at a path. Its existing logs are not deleted.",
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			path := cli.MountPath(c.Args[0])
			if err := client.Sys().DisableAuditWithContext(ctx, cli.CleanPath(path)); err != nil {
				return cli.APIError("Error disabling audit device", err)
			}
			c.Printf("Success! No audit device is enabled any more at: %s", c.OutName(path))
			return nil
		}),
	}
}

func auditListCommand() *cli.Command {
	return &cli.Command{
		Name: "list", Synopsis: "List enabled audit devices",
		Usage: "[options]", Output: cli.Formatted,
		Help: "Lists the enabled audit devices and their paths.",
		Setup: func(f *flag.FlagSet) cli.Action {
			var detailed bool
			f.BoolVar(&detailed, "detailed", false, "Print more details, such as each device's options.")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				devices, err := client.Sys().ListAuditWithContext(ctx)
				if err != nil {
					return cli.APIError("Error listing audit devices", err)
				}
				if len(devices) == 0 && c.IsTable() {
					c.Println("No audit devices are enabled.")
					return cli.Silent(cli.ExitAPI)
				}
				return c.Print(devices, func() string { return auditTable(devices, detailed, c.OutName) })
			}).Action()
		},
	}
}

func auditTable(devices map[string]*api.Audit, detailed bool, format cli.NameFormat) string {
	rows := []string{cli.Row("Path", "Type", "Description")}
	if detailed {
		rows = []string{cli.Row("Path", "Type", "Description", "Replication", "Options")}
	}
	for _, path := range cli.SortedKeys(devices) {
		d := devices[path]
		if !detailed {
			rows = append(rows, cli.Row(format(path), d.Type, d.Description))
			continue
		}
		var options []string
		for _, name := range cli.SortedKeys(d.Options) {
			options = append(options, fmt.Sprintf("%s=%s", name, d.Options[name]))
		}
		replicated := "replicated"
		if d.Local {
			replicated = "local"
		}
		rows = append(rows, cli.Row(format(path), d.Type, d.Description, replicated, strings.Join(options, " ")))
	}
	return cli.Table(rows)
}
