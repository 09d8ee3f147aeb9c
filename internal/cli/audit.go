package cli

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/hashicorp/vault/api"
)

func auditGroup() *command {
	return &command{
		name: "audit", synopsis: "Manage audit devices",
		help: "An audit device records every request and response, with secrets replaced by hashes.",
		sub:  []*command{auditDisableCommand(), auditEnableCommand(), auditListCommand(), auditSearchCommand()},
	}
}

func auditEnableCommand() *command {
	return &command{
		name: "enable", synopsis: "Enable an audit device",
		usage: "[options] TYPE [CONFIG K=V...]", min: 1, max: -1, output: plain,
		help: `
Enables an audit device. The default path is the name of the device's type; -path sets a different path.
By default, the server accepts only file devices that write to stdout or its audit_directories, without log_raw.
Declare other devices in the server's configuration.

    $ {cmd} file file_path=/var/log/strongroom/audit.log`,
		setup: func(f *flag.FlagSet) action {
			var path, description string
			var local bool
			f.StringVar(&path, "path", "", "Path of the audit device. The default is the name of the device's type.")
			f.StringVar(&description, "description", "", "Description of the audit device.")
			f.BoolVar(&local, "local", false, noEffect)
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				kind := strings.TrimSpace(c.args[0])
				if path == "" {
					path = kind
				}
				options := pairs{}
				for _, arg := range c.args[1:] {
					if err := options.Set(arg); err != nil {
						return usagef("Failed to parse options: %w", err)
					}
				}
				at := mountPath(path)
				err := client.Sys().EnableAuditWithOptionsWithContext(ctx, cleanPath(at), &api.EnableAuditOptions{Type: kind, Description: description, Options: options, Local: local})
				if err != nil {
					return apiError("Error enabling audit device", suggestType(err, kind, auditTypes))
				}
				c.printf("Success! Enabled the %s audit device at: %s", kind, at)
				return nil
			}).action()
		},
	}
}

func auditDisableCommand() *command {
	return &command{
		name: "disable", synopsis: "Disable an audit device",
		usage: "[options] PATH", min: 1, max: 1, output: plain,
		help: "Disables the audit device at a path. Its existing logs are not deleted.",
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			path := mountPath(c.args[0])
			if err := client.Sys().DisableAuditWithContext(ctx, cleanPath(path)); err != nil {
				return apiError("Error disabling audit device", err)
			}
			c.printf("Success! No audit device is enabled any more at: %s", c.outName(path))
			return nil
		}),
	}
}

func auditListCommand() *command {
	return &command{
		name: "list", synopsis: "List enabled audit devices",
		usage: "[options]", output: formatted,
		help: "Lists the enabled audit devices and their paths.",
		setup: func(f *flag.FlagSet) action {
			var detailed bool
			f.BoolVar(&detailed, "detailed", false, "Print more details, such as each device's options.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				devices, err := client.Sys().ListAuditWithContext(ctx)
				if err != nil {
					return apiError("Error listing audit devices", err)
				}
				if len(devices) == 0 && c.isTable() {
					c.println("No audit devices are enabled.")
					return silent(exitAPI)
				}
				return c.print(devices, func() string { return auditTable(devices, detailed, c.outName) })
			}).action()
		},
	}
}

func auditTable(devices map[string]*api.Audit, detailed bool, format nameFormat) string {
	rows := []string{row("Path", "Type", "Description")}
	if detailed {
		rows = []string{row("Path", "Type", "Description", "Replication", "Options")}
	}
	for _, path := range sortedKeys(devices) {
		d := devices[path]
		if !detailed {
			rows = append(rows, row(format(path), d.Type, d.Description))
			continue
		}
		var options []string
		for _, name := range sortedKeys(d.Options) {
			options = append(options, fmt.Sprintf("%s=%s", name, d.Options[name]))
		}
		replicated := "replicated"
		if d.Local {
			replicated = "local"
		}
		rows = append(rows, row(format(path), d.Type, d.Description, replicated, strings.Join(options, " ")))
	}
	return table(rows)
}
