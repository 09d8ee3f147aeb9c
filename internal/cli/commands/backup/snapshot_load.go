package backup

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
)

const snapshotLoadPath = "sys/storage/raft/snapshot-load"

const snapshotLoadHelp = `
Loads a snapshot of this cluster alongside the live data, and prints its snapshot_id. You can pass that ID as
-snapshot-id to the commands 'read', 'list', 'kv get', 'kv list' and 'recover'.

    $ {cmd} backup.snap
    $ {cmd} -at="2h ago" s3://backups/vault
    $ {cmd} -auto-snapshot-config=offsite -url=s3://backups/vault/NAME.snap

An s3:// argument works as it does in 'snapshot restore'. With -auto-snapshot-config, the server downloads the
snapshot itself, using the credentials of the snapshot schedule that you name. The server loads that schedule's
newest snapshot unless you pass -url.

Only one snapshot can be loaded at a time. The server unloads it after 72 hours, or earlier if the active node is
sealed or another node becomes active.`

func snapshotLoadCommand() *cli.Command {
	return &cli.Command{
		Name: "load", Synopsis: "Load a snapshot to recover individual paths from it", Activity: "Loading the snapshot",
		Usage: "[options] [FILE|s3://BUCKET/PREFIX]", Max: 1, Output: cli.Fielded,
		Help: snapshotLoadHelp,
		Setup: func(f *flag.FlagSet) cli.Action {
			schedule := f.String("auto-snapshot-config", "",
				"`Name` of a snapshot schedule. The server loads one of that schedule's snapshots.")
			url := f.String("url", "", "With -auto-snapshot-config, the `URL` of the snapshot to load. "+
				"To list the URLs, read sys/storage/raft/snapshot-auto/snapshots/NAME.")
			selection := declareSelection(f)

			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) (err error) {
				fromSchedule := *schedule != ""
				fromArgument := len(c.Args) > 0
				switch {
				case fromSchedule == fromArgument:
					return cli.Usagef("Pass either a snapshot as the argument or -auto-snapshot-config, but not both")
				case fromArgument && c.Given("url"):
					return cli.Usagef("-url needs -auto-snapshot-config. " +
						"To load a snapshot without a snapshot schedule, pass its URL as the command's argument")
				case fromSchedule && c.Given("at", "cluster-id"):
					return cli.Usagef("-at and -cluster-id apply only to s3://BUCKET/PREFIX. " +
						"With -auto-snapshot-config, select the snapshot with -url")
				}

				var status *api.Secret
				switch {
				case fromSchedule:
					status, err = loadScheduled(ctx, c, client, *schedule, *url)
				case c.Options.Curl || c.Options.Policy:
					return describeRestore(ctx, c, client, snapshotLoadPath, selection)
				default:
					status, err = loadSnapshot(ctx, c, client, selection)
				}
				if err != nil {
					return cli.APIError("Error loading the snapshot", err)
				}
				return c.PrintSecret(status)
			}).Action()
		},
	}
}

func loadSnapshot(ctx context.Context, c *cli.Call, client *api.Client, selection *snapshotSelection) (*api.Secret, error) {
	// Fail early: the server would refuse only during the upload, after the download. A token that cannot list gets that late error.
	loaded, _ := cli.DataOf(client.Logical().ListWithContext(ctx, snapshotLoadPath))
	if ids, _ := loaded["keys"].([]any); len(ids) > 0 {
		return nil, fmt.Errorf(`only one snapshot can be loaded at a time: run "vault operator raft snapshot unload %v" first`, ids[0])
	}

	source, err := openSnapshot(ctx, c, selection)
	if err != nil {
		return nil, err
	}
	defer source.Close()

	resp, _, err := postSnapshot(ctx, c, client, snapshotLoadPath, source)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the server responded with %s. Use the address of the active node", resp.Status)
	}
	return api.ParseSecret(resp.Body)
}

// loadScheduled asks the server to load url from a schedule's storage, and waits until the snapshot is ready.
func loadScheduled(ctx context.Context, c *cli.Call, client *api.Client, schedule, url string) (status *api.Secret, err error) {
	cli.AlsoNeeds(c, snapshotLoadPath+"/*", "read")
	if url == "" {
		cli.AlsoNeeds(c, sysapi.SnapshotAutoPath+"snapshot-load/"+schedule, "update")
		url, err = lastSnapshotURL(ctx, client, schedule)
		if err != nil {
			return nil, err
		}
		if url == "" {
			return nil, fmt.Errorf("the schedule %q does not exist or has not taken a snapshot. "+
				"Check the schedule's name, or select a snapshot with -url", schedule)
		}
	}

	if err := ctx.Err(); err != nil {
		return nil, err
	}
	// Ignore an interrupt during this request: its response has the ID that is needed to unload the snapshot.
	body := map[string]any{"url": url}
	status, err = client.Logical().WriteWithContext(context.WithoutCancel(ctx), sysapi.SnapshotAutoPath+"snapshot-load/"+schedule, body)
	if err != nil {
		return nil, err
	}
	if status != nil {
		id := fmt.Sprint(status.Data["snapshot_id"])
		defer func() {
			if err != nil {
				unloadSnapshot(ctx, c, client, id)
			}
		}()
	}

	for status != nil && status.Data["status"] == "loading" {
		time.Sleep(time.Second)
		status, err = client.Logical().ReadWithContext(ctx, fmt.Sprint(snapshotLoadPath, "/", status.Data["snapshot_id"]))
		if err != nil {
			return nil, err
		}
	}

	switch {
	case status == nil:
		return nil, fmt.Errorf("the snapshot was unloaded, or the active node changed: load the snapshot again")
	case status.Data["status"] == "error":
		return nil, fmt.Errorf("%v", status.Data["error"])
	}
	return status, nil
}

// lastSnapshotURL returns "" if the schedule does not exist, or has taken no snapshot.
func lastSnapshotURL(ctx context.Context, client *api.Client, schedule string) (string, error) {
	status, err := cli.DataOf(client.Logical().ReadWithContext(ctx, sysapi.SnapshotAutoPath+"status/"+schedule))
	url, _ := status["last_snapshot_url"].(string)
	return url, err
}

// unloadSnapshot cleans up a snapshot that this command loaded, even after an interrupt.
func unloadSnapshot(ctx context.Context, c *cli.Call, client *api.Client, id string) {
	if _, err := client.Sys().RaftUnloadSnapshotWithContext(context.WithoutCancel(ctx), id); err != nil {
		c.WarnOf(cli.Responsef("WARNING! The snapshot may still be loaded: run \"vault operator raft snapshot unload %s\". %w", id, err))
	}
}

func snapshotUnloadCommand() *cli.Command {
	return &cli.Command{
		Name: "unload", Synopsis: "Unload a loaded snapshot",
		Usage: "[options] ID", Min: 1, Max: 1, Output: cli.Formatted,
		Help: `
Removes a loaded snapshot from the server. The command succeeds even if that snapshot is not loaded.
"{program} list sys/storage/raft/snapshot-load" prints the ID of the loaded snapshot.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			f.Bool("force", false, "Accepted for compatibility: unloading never needs to be forced.")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				if cli.CleanPath(strings.TrimSpace(c.Args[0])) == "" {
					return cli.Usagef("The ID is empty: \"vault list %s\" prints the ID of the loaded snapshot", snapshotLoadPath)
				}

				if _, err := client.Sys().RaftUnloadSnapshotWithContext(ctx, c.Args[0]); err != nil {
					return cli.APIError("Error unloading the snapshot", err)
				}
				c.Success("Unloaded the snapshot (if it was loaded): %s", c.Args[0])
				return nil
			}).Action()
		},
	}
}
