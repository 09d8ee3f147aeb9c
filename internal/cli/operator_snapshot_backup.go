package cli

import (
	"context"
	"errors"
	"strings"

	"github.com/hashicorp/vault/api"
)

// backupResult is one entry in the JSON output of `operator raft snapshot backup`.
type backupResult struct {
	Name  string `json:"name"`
	URL   string `json:"url,omitempty"`
	Error string `json:"error,omitempty"`
}

func snapshotBackupCommand() *command {
	return &command{
		name: "backup", synopsis: "Take a schedule's snapshot now, and wait for it", activity: "Backing up", status: statusEarly,
		usage: "[options] [NAME]", max: 1, output: formatted,
		help: `
Has the server take a snapshot for the schedule NAME, or for every schedule, and waits until the snapshot is stored
and verified. The snapshot contains every write that was acknowledged before the command started. The exit code is 2
if a snapshot fails, or if there is no schedule.

    $ {cmd}
    $ {cmd} offsite`,
		setup: noFlags(runBackup),
	}
}

func runBackup(ctx context.Context, c *call, client *api.Client) (err error) {
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" }) // the responses have no secrets, and this command reads them
	client.SetClientTimeout(0)                                           // the server's max_request_duration applies
	client.ClearNamespace()                                              // the schedules are in the root namespace

	names := c.args
	if len(names) == 0 {
		alsoNeeds(c, snapshotAutoPath+"run/*", "update", "sudo")
		names, err = listSchedules(ctx, client)
		if err != nil {
			return err
		}
	}
	switch {
	case len(names) == 0:
		return answerf("This cluster has no snapshot schedule, so nothing was backed up. "+
			"To create one, see \"vault path-help %sconfig/NAME\"", snapshotAutoPath)
	case cleanPath(strings.TrimSpace(names[0])) == "":
		return usagef("NAME is empty: name a schedule, or leave the argument out")
	}

	results := make([]backupResult, len(names))
	var failures []error
	for i, name := range names {
		results[i].Name = name
		secret, err := client.Logical().WriteWithContext(ctx, snapshotAutoPath+"run/"+name, nil)
		if c.options.curl || c.options.policy {
			return err // holds the intercepted request
		}

		results[i].URL, err = backupURL(secret, err)
		if err != nil {
			results[i].Error = err.Error()
			failures = append(failures, apiError("Error backing up with the schedule "+name, err))
			continue
		}

		c.success("The schedule %s stored a snapshot: %s", name, printable(results[i].URL))
		c.warnings(secret.Warnings)
	}

	if !c.isTable() {
		failures = append(failures, c.print(results, nil))
	}
	if err := errors.Join(failures...); err != nil {
		return answerf("%v", err)
	}
	return nil
}

// backupURL returns the snapshot's URL from the result of a backup request.
func backupURL(secret *api.Secret, err error) (string, error) {
	if err != nil {
		return "", err
	}
	if secret != nil {
		if url, _ := secret.Data["url"].(string); url != "" {
			return url, nil
		}
	}
	return "", errors.New("the server's response has no snapshot URL")
}

func listSchedules(ctx context.Context, client *api.Client) ([]string, error) {
	secret, err := client.Logical().ListWithContext(ctx, snapshotAutoPath+"config")
	if err != nil {
		return nil, apiError("Error listing the snapshot schedules", err)
	}
	if secret == nil {
		return nil, nil
	}
	return texts(secret.Data["keys"]), nil
}
