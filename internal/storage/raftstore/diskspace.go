package raftstore

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"
)

const (
	// The free bytes that a new table of the state, the log, and a new write need. Writes stop first, so that the log can still
	// confirm reads. The log stops next, so that the state can be made durable and the log be truncated.
	stateReserve = 2*memtableSize + 4<<20
	logReserve   = stateReserve + 10<<20
	writeReserve = 2 * stateReserve
)

// hasRoom is an error if there are fewer than want bytes free where path is; it
// is nil where nobody knows.
func hasRoom(fs vfs.FS, path string, want uint64) error {
	usage, err := fs.GetDiskUsage(fs.PathDir(path))
	if err == nil && usage.AvailBytes < want {
		return fmt.Errorf("%d MiB are free, but %s needs %d MiB: %w", usage.AvailBytes>>20, fs.PathBase(path), want>>20, syscall.ENOSPC)
	}
	return nil
}

// logDisk is the log's files, which leave logReserve of the disk free. Where that
// leaves no room for a whole file it begins a thin one, without space of its own:
// entries go there only as long as there is room, but the log can be opened and
// cut, which may be what makes room.
type logDisk struct {
	*walfs.FS
	disk vfs.FS // says how full it is
	size int64  // of a file that is not thin
}

// Create implements types.VFS.
func (d logDisk) Create(dir, name string, size uint64) (types.WritableFile, error) {
	path := filepath.Join(dir, name)
	if hasRoom(d.disk, path, size+writeReserve) == nil {
		return d.FS.Create(dir, name, size)
	}
	f, err := d.FS.Create(dir, name, 0)
	if err != nil {
		return nil, err
	}
	return thinFile{f, d.disk, path}, nil
}

// OpenWriter implements types.VFS.
func (d logDisk) OpenWriter(dir, name string) (types.WritableFile, error) {
	path := filepath.Join(dir, name)
	st, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	f, err := d.FS.OpenWriter(dir, name)
	if err != nil || st.Size() >= d.size {
		return f, err
	}
	return thinFile{f, d.disk, path}, nil
}

// thinFile grows only where there is room.
type thinFile struct {
	types.WritableFile
	disk vfs.FS
	path string
}

// WriteAt implements io.WriterAt.
func (f thinFile) WriteAt(b []byte, at int64) (int, error) {
	if st, err := os.Stat(f.path); err != nil || at+int64(len(b)) > st.Size() {
		if err := hasRoom(f.disk, f.path, uint64(len(b))+logReserve); err != nil {
			return 0, err
		}
	}
	return f.WritableFile.WriteAt(b, at)
}

// hasRoomForSnapshot is an error once receiving more would block forever, because Pebble could not flush it.
func (h *home) hasRoomForSnapshot() error {
	return hasRoom(h.fs, h.path("a snapshot"), writeReserve)
}

// roomReader reads a snapshot while the disk has room for it.
type roomReader struct {
	io.Reader
	home *home
}

// Read implements io.Reader.
func (r roomReader) Read(b []byte) (int, error) {
	if err := r.home.hasRoomForSnapshot(); err != nil {
		return 0, err
	}
	return r.Reader.Read(b)
}
