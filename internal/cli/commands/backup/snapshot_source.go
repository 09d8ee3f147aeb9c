package backup

import (
	"context"
	"errors"
	"flag"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/base/tempfile"
	"github.com/strongroom/strongroom/internal/cli"
)

// snapshotSource is the snapshot that a command reads: a file, a pipe, or a checked download.
type snapshotSource struct {
	name       string // the file's name, or the object's URL
	file       *os.File
	size       int64 // 0 for a pipe
	seekable   bool
	downloaded bool
	dated      bool   // its age has been printed
	head       []byte // the first bytes that were uploaded, because a pipe cannot be read again
}

// Close also frees the disk space of a download.
func (s *snapshotSource) Close() error { return s.file.Close() }

// snapshotSelection holds the flags that choose among the snapshots in a bucket.
type snapshotSelection struct{ at, clusterID string }

func declareSelection(f *flag.FlagSet) *snapshotSelection {
	s := &snapshotSelection{}
	f.StringVar(&s.at, "at", "", "In a bucket, choose the newest snapshot taken at or before this `time`: "+
		"RFC 3339, \"2026-03-01 14:30\", \"yesterday 14:30\" or \"2h ago\". The default time zone is the local one.")
	f.StringVar(&s.clusterID, "cluster-id", "", "In a bucket, consider only the snapshots of the cluster with this `ID`.")
	return s
}

// rejectFlags fails if a selection flag was given for an argument that names one snapshot.
func (*snapshotSelection) rejectFlags(c *cli.Call) error {
	for _, name := range []string{"at", "cluster-id"} {
		if c.Given(name) {
			return cli.Usagef("-%s selects one of the snapshots under an S3 prefix, but %s is a single snapshot. "+
				"Leave out -%[1]s, or pass s3://BUCKET/PREFIX instead", name, c.Args[0])
		}
	}
	return nil
}

// isBucketURL also accepts near misses, so that they get an error about the URL instead of being opened as files.
func isBucketURL(name string) bool { return strings.HasPrefix(strings.ToLower(name), "s3:/") }

// isCatalogURL reports whether name is a bucket's URL, or the file:// URL of a directory.
func isCatalogURL(name string) bool {
	isDirectory := strings.HasPrefix(name, offsite.FileScheme+"/") && !strings.HasSuffix(name, ".snap")
	return isBucketURL(name) || isDirectory
}

func openSnapshot(ctx context.Context, c *cli.Call, selection *snapshotSelection) (*snapshotSource, error) {
	name := c.Args[0]
	if isCatalogURL(name) {
		return downloadSnapshot(ctx, c, selection)
	}
	if err := selection.rejectFlags(c); err != nil {
		return nil, err
	}

	file, err := os.Open(strings.TrimPrefix(name, offsite.FileScheme))
	if errors.Is(err, fs.ErrNotExist) && strings.Contains(name, "://") {
		return nil, cli.Usagef("Error opening the snapshot: pass a file, or s3://BUCKET/PREFIX. " +
			"The address of the S3 provider belongs in AWS_ENDPOINT_URL")
	}
	if err != nil {
		return nil, cli.Usagef("Error opening the snapshot: %w", err)
	}

	source := &snapshotSource{name: name, file: file}
	info, err := file.Stat()
	if err != nil {
		return source, nil // read it as a pipe
	}
	if info.IsDir() {
		file.Close()
		return nil, cli.Usagef("Error opening the snapshot: %s is a directory. "+
			"Pass the path of a snapshot file, or file:///DIRECTORY for the newest snapshot of a schedule", name)
	}
	if info.Mode().IsRegular() {
		source.size = info.Size()
		source.seekable = true
	}
	return source, nil
}

// makeSeekable copies a pipe into a temporary file.
func (s *snapshotSource) makeSeekable(ctx context.Context) error {
	if s.seekable {
		return nil
	}

	spool, err := unnamedTempFile()
	if err != nil {
		return err
	}

	from := s.file
	defer from.Close()
	stop := context.AfterFunc(ctx, func() { from.Close() }) // interrupts the copy
	defer stop()

	s.file = spool
	s.seekable = true
	s.size, err = io.Copy(spool, from)
	if err != nil {
		return cli.Usagef("Error copying the snapshot to a temporary file: %w", err)
	}
	return nil
}

// unnamedTempFile creates an unlinked file for an encrypted snapshot, so that even a crash leaves nothing behind.
func unnamedTempFile() (*os.File, error) {
	file, err := tempfile.Unlinked("", "snapshot-")
	if err != nil {
		return nil, cli.Usagef("The snapshot needs a temporary file: set TMPDIR to a writable directory: %w", err)
	}
	return file, nil
}
