// Package atomicfile replaces files atomically and durably. A reader sees either the old or the new content in full, even after a
// power failure.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Write replaces the file at path with data. See WriteFunc.
func Write(path string, data []byte, perm os.FileMode) error {
	return WriteFunc(path, perm, func(f *os.File) error {
		_, err := f.Write(data)
		return err
	})
}

// WriteFunc replaces the file at path with what write writes. The new file has mode perm, regardless of the umask. If path is a
// symbolic link, the link is replaced.
//
// write gets a temporary file named ".NAME.*.tmp" in the same directory, which only its owner can access. write may read the file
// back or change its owner, but must not close it. An error from write is returned unchanged.
//
// A failure leaves the earlier file untouched, unless only the last step fails, which syncs the directory.
func WriteFunc(path string, perm os.FileMode, write func(*os.File) error) error {
	dir := filepath.Dir(path)
	f, err := os.CreateTemp(dir, "."+filepath.Base(path)+".*.tmp")
	if err != nil {
		return err
	}
	err = write(f)
	if err == nil && perm != 0o600 { // CreateTemp's mode; some file systems refuse chmod
		err = f.Chmod(perm)
	}
	if err == nil {
		err = f.Sync()
	}
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name())
		return err
	}
	return SyncDir(dir)
}

// SyncDir makes the names in a directory durable. It does nothing where that is impossible: in a directory that the user may write
// but not read, and on file systems that cannot sync directories.
func SyncDir(path string) error {
	dir, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := dir.Sync(); !errors.Is(err, syscall.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}
