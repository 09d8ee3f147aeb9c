package backup

import (
	"cmp"
	"context"
	"flag"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

const snapshotPath = "sys/storage/raft/snapshot"

func SnapshotGroup() *cli.Command {
	return &cli.Command{
		Name: "snapshot", Synopsis: "Save, restore and inspect snapshots",
		Help: "A snapshot contains all of a cluster's data. The data stays encrypted, exactly as in storage.",
		Sub:  []*cli.Command{snapshotBackupCommand(), snapshotDiffCommand(), snapshotInspectCommand(), snapshotListCommand(), snapshotLoadCommand(), snapshotRestoreCommand(), snapshotSaveCommand(), snapshotUnloadCommand(), snapshotVerifyCommand()},
	}
}

func snapshotSaveCommand() *cli.Command {
	return &cli.Command{
		Name: "save", Synopsis: "Save a snapshot of the cluster to a file", Activity: "Saving the snapshot", Status: cli.StatusAlways,
		Usage: "[options] FILE", Min: 1, Max: 1, Output: cli.Formatted,
		Help: `
Saves all of the cluster's data to a file. The data stays encrypted, exactly as in storage. The file appears only
after the whole snapshot has been downloaded and checked. An existing file with that name is replaced. If FILE is
a pipe, such as /dev/stdout, nothing is written to it until the whole snapshot has been checked.

    $ {cmd} backup.snap`,
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			if isBucketURL(c.Args[0]) {
				return cli.Usagef("This command saves only to a file. To have the server upload snapshots to a bucket on a schedule, see \"vault path-help sys/storage/raft/snapshot-auto/config/NAME\"")
			}
			if c.Options.Curl || c.Options.Policy { // the client library cannot describe its streaming requests
				_, err := client.Logical().ReadWithContext(ctx, snapshotPath)
				return err
			}
			return saveSnapshot(c.Args[0], func(w io.Writer) error {
				defer c.StatusLine.Set("Checking the snapshot")
				w = io.MultiWriter(w, c.StatusLine.Counter("Saving the snapshot", 0))
				return cli.APIError("Error taking the snapshot", client.Sys().RaftSnapshotWithContext(ctx, w))
			})
		}),
	}
}

// saveSnapshot has take write a snapshot, and gives it its name when it is good.
func saveSnapshot(name string, take func(io.Writer) error) error {
	fill := func(file *os.File) error {
		if err := take(file); err != nil {
			return err
		}
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return cli.Usagef("Error checking the snapshot: %w", err)
		}
		if _, err := snapshot.Check(file, nil); err != nil && !ofAnother(file) {
			return cli.Responsef("Error checking the snapshot, so it was not saved: %w", err)
		}
		return nil
	}
	if info, err := os.Stat(name); err == nil && info.Mode()&os.ModeNamedPipe != 0 {
		return saveToPipe(name, fill)
	}
	return cli.SaveFile(name, "snapshot", fill)
}

// saveToPipe has fill write a temporary file, and copies that to the pipe. The reader gets nothing if fill fails.
func saveToPipe(name string, fill func(*os.File) error) error {
	pipe, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return cli.Usagef("Error saving the snapshot: %w", err)
	}
	defer pipe.Close()
	spool, err := unnamedTempFile()
	if err != nil {
		return err
	}
	defer spool.Close()
	if err := fill(spool); err != nil {
		return err
	}
	if _, err = spool.Seek(0, io.SeekStart); err == nil {
		_, err = io.Copy(pipe, spool)
	}
	if err != nil {
		return cli.Usagef("Error saving the snapshot: %w", err)
	}
	return nil
}

const foreignSnapshotAdvice = `This snapshot was taken by Vault or OpenBao. To check the snapshot, run "vault operator import -dry-run" against a new cluster`

// ofAnother says whether file is a whole snapshot of Vault or OpenBao.
func ofAnother(file io.ReadSeeker) bool {
	_, err := file.Seek(0, io.SeekStart)
	return err == nil && snapshot.CheckOther(file) == nil
}

// inspection is the JSON of `operator raft snapshot inspect`.
type inspection struct {
	Meta       snapshot.Meta
	Stats      []keyStats
	TotalCount int
	TotalSize  int64 // bytes
}

// keyStats are the keys that begin alike.
type keyStats struct {
	Name  string
	Count int
	Size  int64 // bytes of all values
}

func snapshotInspectCommand() *cli.Command {
	return &cli.Command{
		Name: "inspect", Synopsis: "Summarize the contents of a snapshot", Activity: "Reading the snapshot",
		Usage: "[options] FILE|s3://BUCKET/PREFIX", Min: 1, Max: 1, Output: cli.Local,
		Help: `
Checks a snapshot's checksums, and prints the number and size of its records by key prefix. The command needs no
server and no unseal key, and decrypts nothing. To check that every record decrypts, use 'snapshot verify'.

    $ {cmd} -depth=3 backup.snap
    $ {cmd} s3://backups/vault`,
		Setup: func(f *flag.FlagSet) cli.Action {
			details := f.Bool("details", true, "Print the number and size of the records for each key prefix.")
			depth := f.Int("depth", 2, "Number of path segments to group the storage keys by.")
			filter := f.String("filter", "", "Count only the storage keys that begin with this prefix.")
			selection := declareSelection(f)
			return withLocalFormat(f, func(ctx context.Context, c *cli.Call) error {
				if *depth < 1 {
					return cli.Usagef("-depth must be at least 1")
				}
				source, err := openSnapshot(ctx, c, selection)
				if err != nil {
					return err
				}
				defer source.Close()
				found, err := inspectSnapshot(io.TeeReader(source.file, c.StatusLine.Counter("Reading the snapshot", source.size)), *depth, *filter)
				if err != nil {
					if ofAnother(source.file) {
						return cli.Usagef(foreignSnapshotAdvice)
					}
					return cli.Usagef("Error reading the snapshot: %w", err)
				}
				if !*details {
					found.Stats = nil
				}
				return c.Print(found, func() string { return found.table(*details) })
			})
		},
	}
}

// inspectSnapshot checks a file and adds up its keys.
func inspectSnapshot(file io.Reader, depth int, filter string) (*inspection, error) {
	out := &inspection{}
	groups := map[string]*keyStats{}
	checked, err := snapshot.Check(file, func(key string, size int) error {
		if !strings.HasPrefix(key, filter) {
			return nil
		}
		segments := strings.SplitN(key, "/", depth+1)
		group := strings.Join(segments[:min(depth, len(segments))], "/")
		if groups[group] == nil {
			groups[group] = &keyStats{Name: group}
		}
		groups[group].Count++
		groups[group].Size += int64(size)
		out.TotalCount++
		out.TotalSize += int64(size)
		return nil
	})
	if err != nil {
		return nil, err
	}
	out.Meta = checked.Meta
	for _, group := range groups {
		out.Stats = append(out.Stats, *group)
	}
	slices.SortFunc(out.Stats, func(a, b keyStats) int {
		return cmp.Or(cmp.Compare(b.Size, a.Size), cmp.Compare(a.Name, b.Name))
	})
	return out, nil
}

func (i *inspection) table(details bool) string {
	m := i.Meta
	text := cli.Columns([]string{
		cli.Row("ID", m.ID), cli.Row("Size", m.Size), cli.Row("Index", m.Index), cli.Row("Term", m.Term), cli.Row("Version", m.Version),
		cli.Row("Created", m.Created.Format(time.RFC3339)), cli.Row("Cluster Name", m.ClusterName), cli.Row("Cluster ID", m.ClusterID), cli.Row("Server Version", m.ServerVersion),
	})
	if !details {
		return text
	}
	rows := []string{cli.Row("Key Name", "Count", "Size")}
	for _, s := range i.Stats {
		rows = append(rows, cli.Row(s.Name, s.Count, cli.ByteSize(s.Size)))
	}
	rows = append(rows, cli.Row("----", "----", "----"), cli.Row("Total", i.TotalCount, cli.ByteSize(i.TotalSize)))
	return text + "\n\n" + cli.Table(rows)
}
