package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"time"

	"github.com/hashicorp/vault/api"
)

func secretsGroup() *command {
	return &command{
		name: "secrets", synopsis: "Manage secrets engines",
		help: "A secrets engine stores or generates secrets. Each engine is mounted at its own path.",
		sub: []*command{
			secretsDisableCommand(), secretsEnableCommand(), secretsListCommand(), secretsMoveCommand(), secretsTuneCommand(),
		},
	}
}

func secretsEnableCommand() *command {
	return &command{
		name: "enable", synopsis: "Mount a secrets engine",
		usage: "[options] TYPE", min: 1, max: 1, output: plain,
		help: `
Enables a secrets engine. The default path is the name of the engine's type; -path sets a different path.

    $ {cmd} -path=secret kv-v2`,
		setup: func(f *flag.FlagSet) action {
			var m mountFlags
			m.declareEnable(f, "secrets engine")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				kind := c.args[0]
				path := mountPath(m.path)
				if path == "/" {
					if path = mountPath(kind); kind == "plugin" {
						path = mountPath(m.pluginName)
					}
				}
				if kind == "kv-v2" { // an alias: the engine is kv
					kind, m.version = "kv", 2
				}
				input := m.input(kind)
				if err := client.Sys().MountWithContext(ctx, cleanPath(path), input); err != nil {
					return apiError("Error enabling", suggestType(err, kind, engineTypes))
				}
				c.printf("Success! Enabled the %s at: %s", m.label(c.args[0], "secrets engine"), c.outName(path))
				return nil
			}).action()
		},
	}
}

func secretsDisableCommand() *command {
	return &command{
		name: "disable", synopsis: "Remove a secrets engine and its data", activity: "Disabling the engine",
		usage: "[options] PATH", min: 1, max: 1, output: plain,
		help: "Disables the secrets engine at a path, revokes its leases and deletes all its data.",
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			path := mountPath(c.args[0])
			if err := printingWarnings(c, client).Sys().UnmountWithContext(ctx, cleanPath(path)); err != nil {
				return apiError(fmt.Sprintf("Error disabling secrets engine at %s", path), err)
			}
			c.printf("Success! No secrets engine is enabled any more at: %s", c.outName(path))
			return nil
		}),
	}
}

func secretsListCommand() *command {
	return &command{
		name: "list", synopsis: "List the mounted secrets engines",
		usage: "[options]", output: formatted,
		help: "Lists the enabled secrets engines and their paths. A TTL of \"system\" means the server's default.",
		setup: func(f *flag.FlagSet) action {
			var detailed bool
			f.BoolVar(&detailed, "detailed", false, "Print more details, such as each engine's TTLs and options.")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				mounts, err := client.Sys().ListMountsWithContext(ctx)
				if err != nil {
					return apiError("Error listing secrets engines", err)
				}
				heads, cells := row("Path", "Type", "Accessor", "Description"), secretsRow
				if detailed {
					heads, cells = row("Path", "Plugin", "Accessor", "Default TTL", "Max TTL", "Force No Cache", "Replication",
						"Seal Wrap", "External Entropy Access", "Options", "Description", "UUID", "Version",
						"Running Version", "Running SHA256", "Deprecation Status"), secretsDetails
				}
				return printMounts(c, mounts, heads, cells)
			}).action()
		},
	}
}

func secretsRow(path string, m *api.MountOutput) string {
	return row(path, m.Type, m.Accessor, m.Description)
}

func secretsDetails(path string, m *api.MountOutput) string {
	return row(path, m.Type, m.Accessor, mountTTL(m.Type, m.Config.DefaultLeaseTTL), mountTTL(m.Type, m.Config.MaxLeaseTTL),
		m.Config.ForceNoCache, replication(m), m.SealWrap, m.ExternalEntropyAccess, mountOptions(m), m.Description, m.UUID,
		m.PluginVersion, m.RunningVersion, m.RunningSha256, m.DeprecationStatus)
}

func secretsTuneCommand() *command {
	return &command{
		name: "tune", synopsis: "Change a secrets engine's settings",
		usage: "[options] PATH", min: 1, max: 1, output: plain,
		help: `
Changes the settings of the secrets engine at a path. Settings that you leave out do not change.

    $ {cmd} -default-lease-ttl=72h database/`,
		setup: func(f *flag.FlagSet) action {
			var m mountFlags
			m.declareTune(f, "secrets engine")
			return request(func(ctx context.Context, c *call, client *api.Client) error {
				path := mountPath(c.args[0])
				if err := client.Sys().TuneMountAllowNilWithContext(ctx, cleanPath(path), m.changes(c)); err != nil {
					return apiError("Error tuning secrets engine "+path, err)
				}
				c.printf("Success! Tuned the secrets engine at: %s", c.outName(path))
				return nil
			}).action()
		},
	}
}

func secretsMoveCommand() *command {
	return &command{
		name: "move", synopsis: "Change a secrets engine's path", activity: "Moving the engine",
		usage: "[options] SOURCE DESTINATION", min: 2, max: 2, output: plain,
		help: `
Moves a secrets engine with its data and settings. The engine's leases are revoked, because their IDs contain the
old path. The leased objects, such as database users, are deleted in the background. A PKI engine is an exception:
its certificates stay valid, and their lease IDs do not change.

    $ {cmd} database/ db-prod/`,
		setup: noFlags(func(ctx context.Context, c *call, client *api.Client) error {
			return moveMount(ctx, c, client, "secrets engine", mountPath(c.args[0]), mountPath(c.args[1]))
		}),
	}
}

// moveMount moves what is mounted at a path and waits until it has arrived.
func moveMount(ctx context.Context, c *call, client *api.Client, what, from, to string) error {
	alsoNeeds(c, "sys/remount/status/*", "read")
	started, err := printingWarnings(c, client).Sys().StartRemountWithContext(ctx, from, to)
	if err != nil {
		return apiError(fmt.Sprintf("Error moving %s %s to %s", what, from, to), err)
	}
	c.printf("Moving %s %s to %s (migration ID %s)", what, c.outName(from), c.outName(to), started.MigrationID)
	if err := awaitMove(ctx, client, started.MigrationID); err != nil {
		return apiError(fmt.Sprintf("Error moving %s %s to %s (migration ID %s)", what, from, to, started.MigrationID), err)
	}
	c.printf("Success! Moved %s %s to %s. Update the policies that name the old path.", what, c.outName(from), c.outName(to))
	return nil
}

// awaitMove asks every second until the move has ended one way or the other.
func awaitMove(ctx context.Context, client *api.Client, id string) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		status, err := client.Sys().RemountStatusWithContext(ctx, id)
		if err != nil {
			return err
		}
		if status.MigrationInfo == nil {
			return errors.New("the server returned no status")
		}
		switch status.MigrationInfo.MigrationStatus {
		case "success":
			return nil
		case "failure":
			return errors.New("the server could not move the mount; see the server's log")
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}
