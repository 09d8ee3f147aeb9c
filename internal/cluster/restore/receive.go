package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/base/tempfile"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

const (
	// headLimit bounds the bytes of an archive before its state, and after it.
	headLimit = 1 << 20
	// A restore needs room for the archive, the state and its compaction: stateCopies times the state's size, plus
	// diskReserve for Raft's log.
	stateCopies = 3
	diskReserve = 64 << 20
)

// archive is a snapshot that was received whole and checked, except for its sealed checksums.
type archive struct {
	*snapshot.Checked
	file *os.File // unlinked, so it disappears with the process
}

// state returns the state stream from its beginning.
func (a *archive) state() (io.Reader, error) {
	_, state, err := snapshot.State(io.NewSectionReader(a.file, 0, math.MaxInt64))
	return state, err
}

// inheritChanges records in raw that the restored data has the snapshot's changes.
func (a *archive) inheritChanges(ctx context.Context, raw storage.Store) error {
	set, err := changes.InSnapshot(io.NewSectionReader(a.file, 0, math.MaxInt64))
	if err != nil {
		return err
	}
	return changes.Replace(ctx, raw, set)
}

// receiveSnapshot stores the snapshot from r in dir, and checks it as it arrives. The sender may be anyone, so it stops at
// the first wrong byte, and never uses more than a third of the free space.
func receiveSnapshot(ctx context.Context, dir string, r io.Reader) (*archive, error) {
	if dir == "" {
		dir = os.TempDir()
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("restore: %w", err)
	}

	file, err := tempfile.Unlinked(dir, ".restore-*")
	if err != nil {
		return nil, fmt.Errorf("restore: %w", err)
	}

	a := &archive{file: file}
	a.Checked, err = checkSnapshot(&spool{ctx: ctx, from: r, file: file, limit: headLimit}, dir)
	if err != nil {
		file.Close()
		return nil, describeReceiveError(err)
	}
	return a, nil
}

// checkSnapshot checks that dir has room for the size in the snapshot's header, and then scans the whole snapshot.
func checkSnapshot(s *spool, dir string) (*snapshot.Checked, error) {
	meta, _, err := snapshot.State(s)
	if err != nil {
		return nil, err
	}

	usage, err := vfs.Default.GetDiskUsage(dir)
	lacksSpace := err == nil && meta.Size > (int64(usage.AvailBytes)-diskReserve)/stateCopies
	if lacksSpace {
		return nil, engine.Invalidf("the snapshot has %d MiB of data. "+
			"The free space in the server's data directory must be at least %d times that size plus %d MiB; "+
			"nothing was changed. Use a larger volume",
			meta.Size>>20, stateCopies, diskReserve>>20)
	}

	s.limit += meta.Size + meta.Size/100 + headLimit // gzip adds a little to data that does not compress
	alreadyRead := io.NewSectionReader(s.file, 0, s.size)
	checked, err := snapshot.Scan(io.MultiReader(alreadyRead, s), nil)
	if errors.Is(err, snapshot.ErrDamaged) && meta.ServerVersion == "" {
		return nil, engine.Invalidf("this looks like a snapshot of Vault or OpenBao, so it cannot be restored here; nothing was changed. " +
			"Import it into a new cluster with \"vault operator import\"")
	}
	return checked, err
}

func describeReceiveError(err error) error {
	if _, described := errors.AsType[*engine.Error](err); described {
		return err
	}
	if errors.Is(err, snapshot.ErrDamaged) {
		return &engine.Error{Kind: engine.Invalid, Text: err.Error() + "; nothing was changed", Err: err}
	}
	return &engine.Error{
		Kind: engine.Unavailable,
		Text: "the snapshot was not received completely; nothing was changed. Send it again",
		Err:  err,
	}
}

// spool is a reader that copies what it reads to a file, up to a limit.
type spool struct {
	ctx         context.Context
	from        io.Reader
	file        *os.File
	size, limit int64
}

// Read implements io.Reader.
func (s *spool) Read(p []byte) (int, error) {
	if s.ctx.Err() != nil {
		return 0, context.Cause(s.ctx)
	}

	n, err := s.from.Read(p)
	s.size += int64(n)
	if s.size > s.limit {
		return 0, fmt.Errorf("%w: the snapshot is longer than its header specifies", snapshot.ErrDamaged)
	}

	if _, err := s.file.Write(p[:n]); err != nil {
		return 0, &engine.Error{
			Kind: engine.Unavailable,
			Text: "the snapshot could not be stored; nothing was changed. Check that the server's data directory has room for the snapshot",
			Err:  err,
		}
	}
	return n, err
}
