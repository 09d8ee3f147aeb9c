package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// snapshotBucket is the bucket or directory in a command's argument, with the query from its flags.
type snapshotBucket struct {
	*offsite.Catalog
	query         offsite.Query
	assumesAmazon bool // no endpoint is set
}

// openBucket checks the URL and the flags. It sends no request.
func openBucket(c *cli.Call, selection *snapshotSelection) (*snapshotBucket, error) {
	if dir, ok := strings.CutPrefix(c.Args[0], offsite.FileScheme); ok && isCatalogURL(c.Args[0]) {
		if _, err := os.ReadDir(dir); err != nil {
			return nil, cli.Usagef("Error opening the directory: %w", err)
		}
		query, err := selection.query(c, time.Now())
		return &snapshotBucket{Catalog: offsite.OpenDirectory(dir), query: query}, err
	}

	config, err := bucket.ParseURL(c.Args[0])
	if err != nil {
		return nil, cli.Usagef("Invalid bucket URL: %w", err)
	}
	if strings.HasSuffix(config.Prefix, ".snap") {
		if err := selection.rejectFlags(c); err != nil {
			return nil, err
		}
	}

	b := &snapshotBucket{}
	b.query, err = selection.query(c, time.Now())
	if err != nil {
		return nil, err
	}

	config.Getenv = c.Env
	config, err = bucket.FromEnv(config)
	if err != nil {
		return nil, cli.Usagef("Error in the AWS_* variables: %w", err)
	}
	b.assumesAmazon = config.Endpoint == ""

	b.Catalog, err = offsite.Open(config)
	if err != nil {
		return nil, cli.Usagef("Error in the AWS_* variables: %w", err)
	}
	return b, nil
}

// query parses the flags, and prints how it interpreted -at. It rejects an empty flag, which is usually an unset shell variable.
func (s *snapshotSelection) query(c *cli.Call, now time.Time) (offsite.Query, error) {
	q := offsite.Query{ClusterID: strings.TrimSpace(s.clusterID)}
	if c.Given("cluster-id") && q.ClusterID == "" {
		return q, cli.Usagef("-cluster-id is empty: give an ID that \"snapshot list\" shows, or leave the flag out")
	}
	if !c.Given("at") {
		return q, nil
	}

	at, zoneAssumed, err := cli.ParseAt(s.at, now)
	if err != nil {
		return q, cli.Usagef("Invalid -at %q: %w", s.at, err)
	}
	understood := cli.FormatTime(at)
	if zoneAssumed {
		understood += fmt.Sprintf(" (%s, assuming this machine's time zone)", at.Format("2006-01-02 15:04:05 MST"))
	}

	// A wrong time zone would otherwise select the newest snapshot, which has the damage that the user wants to undo.
	if at.After(now.Add(time.Minute)) {
		return q, cli.Usagef("-at is in the future: %s. It is %s now. "+
			"Add your time zone, such as +01:00, or leave out -at to use the newest snapshot", understood, cli.FormatTime(now))
	}
	if at.Unix() <= 0 { // the zero time would mean no limit
		return q, cli.Usagef("Invalid -at %q: no snapshot is that old", s.at)
	}

	fmt.Fprintf(c.Stderr, "Looking for the newest snapshot taken at or before %s.\n", understood)
	q.At = at
	return q, nil
}

// describeError describes a bucket error. It does not wrap err, because the hints about VAULT_ADDR do not apply.
func (b *snapshotBucket) describeError(attempt string, err error) error {
	text := cli.Printable(err.Error())
	pathErr, isPathErr := errors.AsType[*fs.PathError](err)

	switch {
	case errors.Is(err, context.Canceled):
		return cli.Usagef("%s: interrupted. Nothing was changed", attempt)
	case isPathErr && pathErr.Op == "write":
		return cli.Usagef("%s: %s\n\nSet TMPDIR to a directory with room for the snapshot.", attempt, text)
	case b.assumesAmazon && !isSelectionError(err):
		text += "\n\nAWS_ENDPOINT_URL is not set, so the command assumed Amazon S3. " +
			"Set this variable if you use Cloudflare R2 or another provider."
	}
	return cli.Responsef("%s: %s", attempt, text)
}

// isSelectionError reports whether the bucket is readable, but has no single, intact snapshot that matches the query.
func isSelectionError(err error) bool {
	return errors.Is(err, offsite.ErrEmpty) || errors.Is(err, offsite.ErrNoMatch) ||
		errors.Is(err, offsite.ErrAmbiguous) || errors.Is(err, offsite.ErrDamaged)
}

// warnSkipped names the snapshots that the selection ignored, but that the user may want instead.
func warnSkipped(c *cli.Call, chosen offsite.Snapshot) {
	if url := chosen.Newer; url != "" {
		c.Warn("WARNING! A restore ignores a snapshot that may be newer, because it has no upload receipt. " +
			"To use it, pass its URL: " + cli.Printable(url))
	}
	if url := chosen.Skipped; url != "" {
		c.Warn("WARNING! A restore ignores a deleted snapshot that is newer, or belongs to another cluster. " +
			"For another cluster's newest snapshot, pass -cluster-id. To use this one, pass its URL: " + cli.Printable(url))
	}
}

// downloadSnapshot selects and downloads a snapshot. It returns only a complete, verified download.
func downloadSnapshot(ctx context.Context, c *cli.Call, selection *snapshotSelection) (_ *snapshotSource, err error) {
	b, err := openBucket(c, selection)
	if err != nil {
		return nil, err
	}
	defer b.Close()

	chosen, err := b.Select(ctx, b.query)
	if copies, ok := errors.AsType[*offsite.CopiesError](err); ok {
		return nil, cli.Responsef("Error choosing a snapshot: %s", describeCopies(c, err.Error(), copies.Choices))
	}
	if err != nil {
		return nil, b.describeError("Error choosing a snapshot", err)
	}

	fmt.Fprintf(c.Stderr, "Using %s\n", cli.Printable(chosen.URL))
	if !chosen.Created.IsZero() {
		fmt.Fprintf(c.Stderr, "Cluster %s took this snapshot at %s, %s ago.\n",
			chosen.ClusterID, cli.FormatTime(chosen.Created), cli.FormatAge(time.Since(chosen.Created)))
	}
	if chosen.Deleted() {
		fmt.Fprintln(c.Stderr, "This snapshot was deleted, but the bucket still has it behind a delete marker.")
	}
	warnSkipped(c, chosen)
	if chosen.Receipt == nil {
		fmt.Fprintln(c.Stderr, "The command found no record that a server verified this upload. "+
			"The snapshot is therefore checked only against the checksums that it contains.")
	}

	file, err := unnamedTempFile()
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			file.Close()
		}
	}()

	progress := cli.NewProgress(c.IO, "Downloading", max(0, chosen.Size), false)
	if err := b.Download(ctx, chosen, io.MultiWriter(file, progress), nil); err != nil {
		progress.Stop()
		return nil, b.describeError("Error downloading the snapshot", err)
	}
	progress.Finish("")

	size, err := checkDownload(file, chosen)
	if err != nil {
		return nil, cli.Responsef("Error checking the download: %w", err)
	}
	return &snapshotSource{name: chosen.URL, file: file, size: size, seekable: true, downloaded: true, dated: !chosen.Created.IsZero()}, nil
}

// checkDownload verifies and rewinds a file that was just written, and returns its size.
func checkDownload(file *os.File, chosen offsite.Snapshot) (int64, error) {
	size, err := file.Seek(0, io.SeekCurrent)
	if err != nil {
		return 0, err
	}

	if chosen.Receipt == nil { // with a receipt, Download has compared the SHA-256
		_, err := snapshot.Check(io.NewSectionReader(file, 0, size), nil)
		if err != nil && !ofAnother(file) { // Vault's snapshots have another format
			return 0, err
		}
	}

	_, err = file.Seek(0, io.SeekStart)
	return size, err
}
