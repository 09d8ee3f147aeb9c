package backup

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/cli"
)

const snapshotListHelp = `
Lists the snapshots in a bucket, newest first, and marks the one that 'snapshot restore' would use with the same
flags. The command needs no server.

    $ export AWS_ENDPOINT_URL=https://ACCOUNT_ID.r2.cloudflarestorage.com
    $ export AWS_ACCESS_KEY_ID=... AWS_SECRET_ACCESS_KEY=...
    $ {cmd} s3://backups/vault
    $ {cmd} -at="yesterday 14:30" s3://backups/vault
    $ {cmd} file:///var/backups/vault

Leave out AWS_ENDPOINT_URL for Amazon S3. The command also supports AWS_REGION, AWS_SESSION_TOKEN, AWS_CA_BUNDLE,
AWS_PROFILE and a pod's AWS identity. The exit code is 2 if there is no snapshot.`

func snapshotListCommand() *cli.Command {
	return &cli.Command{
		Name: "list", Synopsis: "List the snapshots in a bucket", Activity: "Listing snapshots",
		Usage: "[options] s3://BUCKET/PREFIX", Min: 1, Max: 1, Output: cli.Local,
		Help: snapshotListHelp,
		Setup: func(f *flag.FlagSet) cli.Action {
			selection := declareSelection(f)
			return withLocalFormat(f, func(ctx context.Context, c *cli.Call) error {
				b, err := openBucket(c, selection)
				if err != nil {
					return err
				}
				defer b.Close()

				list, err := b.list(ctx)
				if err != nil {
					return b.describeError("Error listing the snapshots", err)
				}
				return printSnapshots(c, list)
			})
		},
	}
}

// snapshotList is the JSON output of `operator raft snapshot list`.
type snapshotList struct {
	Snapshots  []listedSnapshot `json:"snapshots"`
	Expired    []listedSnapshot `json:"expired,omitempty"` // older snapshots behind delete markers
	Unverified []listedSnapshot `json:"unverified"`        // uploads without a receipt
	Missing    []listedSnapshot `json:"missing"`           // receipts without their snapshot
	Selected   string           `json:"selected"`          // URL that a restore would use; empty if it would fail
	Problem    string           `json:"problem"`           // why a restore would fail

	chosen  offsite.Snapshot
	choices []offsite.Snapshot // if a restore must choose between copies of the cluster
}

type listedSnapshot struct {
	URL        string    `json:"url"`
	Name       string    `json:"name"`
	Created    time.Time `json:"created"`
	AgeSeconds int64     `json:"age_seconds"`
	Size       int64     `json:"size"`
	ClusterID  string    `json:"cluster_id"`
	Deleted    bool      `json:"deleted,omitempty"` // behind a delete marker
}

func (b *snapshotBucket) list(ctx context.Context) (*snapshotList, error) {
	list := &snapshotList{}
	chosen, err := b.Select(ctx, b.query)
	switch {
	case err == nil:
		list.Selected, list.chosen = chosen.URL, chosen
	case isSelectionError(err):
		list.Problem = err.Error()
		if copies, ok := errors.AsType[*offsite.CopiesError](err); ok {
			list.choices = copies.Choices
		}
	default:
		return nil, err
	}

	found, err := b.ListWithDeleted(ctx)
	if err != nil {
		return nil, err
	}
	current, expired := found.SplitExpired()
	current = append(current, found.Legacy(ctx, b.Catalog)...)
	unverified := slices.DeleteFunc(found.Unverified, offsite.Snapshot.Deleted) // failed uploads, which the server removed

	list.Snapshots = b.describe(current)
	list.Expired = b.describe(expired)
	list.Unverified = b.describe(unverified)
	list.Missing = b.describe(found.Lost)
	return list, nil
}

// describe converts the snapshots that match -cluster-id to their output form.
func (b *snapshotBucket) describe(snapshots []offsite.Snapshot) []listedSnapshot {
	listed := []listedSnapshot{}
	for _, s := range snapshots {
		if b.query.ClusterID == "" || strings.EqualFold(s.ClusterID, b.query.ClusterID) {
			listed = append(listed, listedSnapshot{
				URL:        s.URL,
				Name:       path.Base(s.Key),
				Created:    s.Created,
				AgeSeconds: int64(time.Since(s.Created).Seconds()),
				Size:       s.Size,
				ClusterID:  s.ClusterID,
				Deleted:    s.Deleted(),
			})
		}
	}
	return listed
}

func printSnapshots(c *cli.Call, list *snapshotList) error {
	if err := c.Print(list, list.table); err != nil {
		return err
	}

	problem := cli.Printable(list.Problem)
	if list.choices != nil {
		problem = describeCopies(c, list.Problem, list.choices)
	}
	if len(list.Snapshots) == 0 && list.Selected == "" {
		return cli.Responsef("No snapshot to restore: %s", problem)
	}
	if !c.IsTable() {
		return nil
	}

	if n := len(list.Expired); n > 0 {
		c.Warn(fmt.Sprintf("\nThe list leaves out %s behind delete markers. "+
			"-at selects among them too, and -format=json lists them.", cli.CountOf(n, "older snapshot")))
	}
	if n := len(list.Unverified); n > 0 {
		c.Warn(fmt.Sprintf("\nThe list leaves out %s that the server has not verified. "+
			"The verification failed or is still in progress.\n"+
			"To restore an unverified upload, pass its full URL. The newest is %s",
			cli.CountOf(n, "upload"), cli.Printable(list.Unverified[0].URL)))
	}
	if n := len(list.Missing); n > 0 {
		c.Warn(fmt.Sprintf("\nWARNING! The bucket is missing %s that the server had uploaded and verified. "+
			"The newest was %s", cli.CountOf(n, "snapshot"), cli.Printable(list.Missing[0].URL)))
	}
	warnSkipped(c, list.chosen)
	if list.Problem != "" {
		c.Warn("\nWARNING! A restore would be refused: " + problem)
	}
	return nil
}

func (l *snapshotList) table() string {
	var parts []string
	rows := []string{cli.Row(" ", "Created", "Age", "Size", "Cluster ID", "Name")}
	for _, s := range l.Snapshots {
		mark := " "
		if s.URL == l.Selected {
			mark = "*"
		}
		name := cli.Printable(s.Name)
		if s.Deleted {
			name += " (behind a delete marker)"
		}
		age := cli.FormatAge(time.Since(s.Created))
		rows = append(rows, cli.Row(mark, cli.FormatTime(s.Created), age, cli.ByteSize(s.Size), cli.Printable(s.ClusterID), name))
	}

	if len(rows) > 1 {
		parts = append(parts, strings.Replace(cli.Table(rows), "\n-", "\n ", 1)) // the marker column has no heading to underline
	}
	if l.Selected != "" {
		parts = append(parts, "* A restore would use "+cli.Printable(l.Selected))
	}
	return strings.Join(parts, "\n\n")
}
