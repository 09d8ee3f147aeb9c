// Package atomicfile replaces files atomically and durably. A reader sees either the old or the new content in full, even after a
// power failure.
package atomicfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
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
// symbolic link, the link is replaced. A path that CheckRegular rejects is left alone.
//
// write gets a temporary file named ".NAME.*.tmp" in the same directory, which only its owner can access. write may read the file
// back or change its owner, but must not close it. An error from write is returned unchanged.
//
// A failure leaves the earlier file untouched, unless only the last step fails, which syncs the directory.
func WriteFunc(path string, perm os.FileMode, write func(*os.File) error) error {
	if err := CheckRegular(path); err != nil {
		return err
	}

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

// CheckRegular returns an error if path leads to something other than a regular file, which must not be replaced, renamed or deleted.
// That includes /dev/stdout, even if the output is redirected to a file. A missing file is not an error.
func CheckRegular(path string) error {
	info, err := os.Stat(path)
	target, _ := os.Readlink(path)
	switch {
	case err != nil:
		return nil // the caller's own operation reports it
	case info.IsDir():
		return fmt.Errorf("%s is a directory: specify a file in it", path)
	case !info.Mode().IsRegular() || descriptor.MatchString(target):
		return fmt.Errorf("%s is a device, pipe or socket: specify a regular file", path)
	}
	return nil
}

var descriptor = regexp.MustCompile(`^(/proc/[^/]+/|/dev/)?fd/\d+$`)

// IsNull reports whether path leads to the null device, under any name.
func IsNull(path string) bool {
	var file, null syscall.Stat_t
	return syscall.Stat(path, &file) == nil && syscall.Stat(os.DevNull, &null) == nil &&
		file.Mode&syscall.S_IFMT == syscall.S_IFCHR && file.Rdev == null.Rdev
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
