package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/record"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// Verify pauses for verifyPause after each verifySlice bytes, so it reads at most 20 MiB per second.
	verifySlice = 1 << 20
	verifyPause = 50 * time.Millisecond

	// reopenPause lets a flush or compaction finish, if it has changed the files already.
	reopenPause    = 200 * time.Millisecond
	reopenAttempts = 20
)

var errChanging = errors.New("raftstore: the state's files changed during every attempt to verify them")

// Verify slowly reads and checks all files that a start needs. Damage returns what it has found, and a repair begins.
// An error means that it could not check.
func (s *Store) Verify(ctx context.Context) error {
	fs := s.home.slowFS(ctx)
	st, err := s.home.acquire()
	if err != nil {
		return err
	}
	defer st.release()

	err = s.home.verifyState(fs, st)
	if isInconclusive(err) {
		return err
	}
	if err != nil {
		st.trouble.logDamage(err)
	}

	// Even if the damage has vanished, the disk may be failing.
	if earlier := st.trouble.verified.Load(); earlier != nil && err == nil {
		s.home.recordRepair(earlier)
	}
	st.trouble.verified.Store(err)

	err = s.verifyLog(fs)
	if isInconclusive(err) {
		return err
	}
	if err != nil {
		s.log.(*retryLog).markDamaged(err)
	}
	return s.logFiles().verifyIndex()
}

// isInconclusive reports whether err says nothing about a file.
func isInconclusive(err error) bool {
	causes := []error{storage.ErrClosed, errChanging, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// verifyLog checks the manifest, the verdict and the log's entries.
func (s *Store) verifyLog(fs vfs.FS) error {
	if s.logFiles() == nil {
		return nil
	}

	if err := s.home.verifyManifest(fs); err != nil {
		return damagedFile(s.home.path(manifestName), err)
	}
	if err := s.home.verifyVerdict(fs); err != nil {
		return err
	}
	return s.log.(*retryLog).verifySegments(fs)
}

// verifyVerdict loads the file into a temporary home, so that the verdict of h stays unchanged.
func (h *home) verifyVerdict(fs vfs.FS) error { return (&home{fs: fs, dir: h.dir}).loadVerdict() }

func (h *home) verifyManifest(fs vfs.FS) error {
	h.mu.Lock()
	defer h.mu.Unlock()

	stored, err := (&home{fs: fs, dir: h.dir}).readManifest()
	if errors.Is(err, errCorrupt) { // its advice is for a node that cannot start
		return errors.New("its checksum or content is wrong")
	}
	if err != nil {
		return err
	}

	if stored.State != h.manifest.State || stored.Flushed != h.manifest.Flushed {
		return errors.New("it is not the one that this node wrote last")
	}
	return nil
}

func (h *home) verifyState(fs vfs.FS, s *state) error {
	dir := h.path(s.name)

	for _, name := range tableNames(s.db) {
		path := fs.PathJoin(dir, name)
		err := verifyTable(fs, path)
		if err != nil && slices.Contains(tableNames(s.db), name) { // a compaction may have deleted it
			return damagedFile(path, err)
		}
	}

	// Only opening the directory checks Pebble's other files. That also fails if a flush or a compaction interferes.
	// So it is damage only if it fails twice, with the same tables and no job running.
	for range reopenAttempts {
		tables := tableNames(s.db)
		check := func() error {
			openErr := verifyOpens(fs, dir, tables)
			recordsErr := verifyRecords(fs, s.trouble.manifest.Load())
			return cmp.Or(openErr, recordsErr)
		}
		if err := check(); err == nil || isInconclusive(err) {
			return err
		}

		time.Sleep(reopenPause)
		err := check()
		if err == nil || isInconclusive(err) {
			return err
		}

		isUnchanged := s.trouble.jobs.Load() == 0 && slices.Equal(tables, tableNames(s.db))
		if isUnchanged {
			return damagedFile(dir, err)
		}
	}
	return errChanging
}

// tableNames returns the names of the files with db's data, in ascending order.
func tableNames(db *pebble.DB) (names []string) {
	levels, _ := db.SSTables() // fails only with options
	for _, table := range slices.Concat(levels...) {
		names = append(names, table.BackingSSTNum.String()+".sst")
	}

	slices.Sort(names)
	return slices.Compact(names)
}

func verifyTable(fs vfs.FS, path string) error {
	file, err := fs.Open(path)
	if err != nil {
		return err
	}
	readable, err := sstable.NewSimpleReadable(file)
	if err != nil {
		return errors.Join(err, file.Close())
	}

	opts := stateOptions(fs, hclog.NewNullLogger())
	opts.EnsureDefaults()
	table, err := sstable.NewReader(context.Background(), readable, opts.MakeReaderOptions())
	if err != nil {
		return errors.Join(err, readable.Close())
	}
	defer table.Close()

	err = table.ValidateBlockChecksums()
	if pebble.IsCorruptionError(err) { // its text has a wrong file number
		return errors.New("a block's checksum is wrong")
	}
	return err
}

// verifyOpens opens a state a second time, without writing. Pebble takes a damaged end of its index for an interrupted write,
// so the result must also have the right tables.
func verifyOpens(fs vfs.FS, dir string, tables []string) error {
	opts := stateOptions(fs, hclog.NewNullLogger())
	opts.ReadOnly = true
	opts.DisableTableStats = true

	db, err := pebble.Open(dir, opts)
	if err != nil {
		return err
	}
	defer db.Close()

	if !slices.Equal(tableNames(db), tables) {
		return errors.New("its MANIFEST does not list the current tables")
	}
	return nil
}

// verifyRecords checks that the open MANIFEST, if any, ends with a whole record. A start would ignore all records after a torn one.
func verifyRecords(fs vfs.FS, path *string) error {
	if path == nil {
		return nil
	}

	file, err := fs.Open(*path)
	if err != nil {
		return err
	}
	defer file.Close()

	records := record.NewReader(file, 0)
	for {
		next, err := records.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read its MANIFEST: %w", err)
		}

		if _, err := io.Copy(io.Discard, next); err != nil {
			return fmt.Errorf("read its MANIFEST: %w", err)
		}
	}
}

// slowFS reads from the disk instead of the page cache, with pauses. It takes no locks.
type slowFS struct {
	vfs.FS
	stopped func() bool
	read    atomic.Int64 // bytes since the last pause
}

func (h *home) slowFS(ctx context.Context) *slowFS {
	return &slowFS{FS: h.fs, stopped: func() bool { return h.closing.Load() || ctx.Err() != nil }}
}

// Lock implements vfs.FS.
func (fs *slowFS) Lock(string) (io.Closer, error) { return io.NopCloser(nil), nil }

// Open implements vfs.FS.
func (fs *slowFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	if fs.stopped() {
		return nil, storage.ErrClosed
	}

	file, err := fs.FS.Open(name, opts...)
	if err != nil {
		return nil, err
	}

	dropCache(file)
	return slowFile{file, fs}, nil
}

type slowFile struct {
	vfs.File
	fs *slowFS
}

// ReadAt implements io.ReaderAt.
func (f slowFile) ReadAt(b []byte, offset int64) (int, error) {
	if f.fs.stopped() {
		return 0, storage.ErrClosed
	}

	n, err := f.File.ReadAt(b, offset)

	isUnused := !slices.ContainsFunc(b[:n], func(c byte) bool { return c != 0 }) // like most of a new log file, which costs no I/O
	if isUnused {
		return n, err
	}

	read := f.fs.read.Add(int64(n))
	if read >= verifySlice {
		f.fs.read.Store(0)
		time.Sleep(verifyPause * time.Duration(read/verifySlice))
	}
	return n, err
}
