package backup

import (
	"context"
	"errors"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
)

// backupResult is one entry in the JSON output of `operator raft snapshot backup`.
type backupResult struct {
	Name  string `json:"name"`
	URL   string `json:"url,omitempty"`
	Error string `json:"error,omitempty"`
}

func snapshotBackupCommand() *cli.Command {
	return &cli.Command{
		Name: "backup", Synopsis: "Take a schedule's snapshot now, and wait for it", Activity: "Backing up", Status: cli.StatusEarly,
		Usage: "[options] [NAME]", Max: 1, Output: cli.Formatted,
		Help: `
Has the server take a snapshot for the schedule NAME, or for every schedule, and waits until the snapshot is stored
and verified. The snapshot contains every write that was acknowledged before the command started. The exit code is 2
if a snapshot fails, or if there is no schedule.

    $ {cmd}
    $ {cmd} offsite`,
		Setup: cli.NoFlags(runBackup),
	}
}

func runBackup(ctx context.Context, c *cli.Call, client *api.Client) (err error) {
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" }) // the responses have no secrets, and this command reads them
	client.SetClientTimeout(0)                                           // the server's max_request_duration applies
	client.ClearNamespace()                                              // the schedules are in the root namespace

	names := c.Args
	if len(names) == 0 {
		cli.AlsoNeeds(c, sysapi.SnapshotAutoPath+"run/*", "update", "sudo")
		names, err = listSchedules(ctx, client)
		if err != nil {
			return err
		}
	}
	switch {
	case len(names) == 0:
		return cli.Responsef("This cluster has no snapshot schedule, so nothing was backed up. "+
			"To create one, see \"vault path-help %sconfig/NAME\"", sysapi.SnapshotAutoPath)
	case cli.CleanPath(strings.TrimSpace(names[0])) == "":
		return cli.Usagef("NAME is empty: name a schedule, or leave the argument out")
	}

	results := make([]backupResult, len(names))
	var failures []string
	for i, name := range names {
		results[i].Name = name
		secret, err := client.Logical().WriteWithContext(ctx, sysapi.SnapshotAutoPath+"run/"+name, nil)
		if c.Options.Curl || c.Options.Policy {
			return err // holds the intercepted request
		}

		results[i].URL, err = backupURL(cli.DataOf(secret, err))
		if err != nil {
			results[i].Error = err.Error()
			failures = append(failures, c.ErrorText(cli.APIError("Error backing up with the schedule "+name, err)))
			continue
		}

		c.Success("The schedule %s stored a snapshot: %s", name, cli.Printable(results[i].URL))
		c.Warnings(secret.Warnings)
	}

	if err := c.Print(results, func() string { return "" }); err != nil {
		failures = append(failures, err.Error())
	}
	if failures != nil {
		return cli.Responsef("%s", strings.Join(failures, "\n"))
	}
	return nil
}

// backupURL returns the snapshot's URL from the result of a backup request.
func backupURL(data map[string]any, err error) (string, error) {
	if err != nil {
		return "", err
	}
	if url, _ := data["url"].(string); url != "" {
		return url, nil
	}
	return "", errors.New("the server's response has no snapshot URL")
}

func listSchedules(ctx context.Context, client *api.Client) ([]string, error) {
	data, err := cli.DataOf(client.Logical().ListWithContext(ctx, sysapi.SnapshotAutoPath+"config"))
	return cli.Strings(data["keys"]), cli.APIError("Error listing the snapshot schedules", err)
}
