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

	if err := writeAndClose(f, perm, write); err != nil {
		_ = os.Remove(f.Name())
		return err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		_ = os.Remove(f.Name())
		return err
	}
	return SyncDir(dir)
}

// writeAndClose fills a temporary file and syncs it. It closes f even after an error.
func writeAndClose(f *os.File, perm os.FileMode, write func(*os.File) error) error {
	defer f.Close()

	if err := write(f); err != nil {
		return err
	}
	if perm != 0o600 { // CreateTemp's mode; some file systems refuse chmod
		if err := f.Chmod(perm); err != nil {
			return err
		}
	}

	if err := f.Sync(); err != nil {
		return err
	}
	return f.Close()
}

// CheckRegular returns an error if path leads to something other than a regular file, which must not be replaced, renamed or deleted.
// That includes /dev/stdout, even if the output is redirected to a file. A missing file is not an error.
func CheckRegular(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return nil // the caller's own operation reports it
	}

	target, _ := os.Readlink(path)
	switch {
	case info.IsDir():
		return fmt.Errorf("%s is a directory: specify a file in it", path)
	case !info.Mode().IsRegular() || fileDescriptorPath.MatchString(target):
		return fmt.Errorf("%s is a device, pipe or socket: specify a regular file", path)
	}
	return nil
}

var fileDescriptorPath = regexp.MustCompile(`^(/proc/[^/]+/|/dev/)?fd/\d+$`)

// IsNull reports whether path leads to the null device, under any name.
func IsNull(path string) bool {
	var file, null syscall.Stat_t
	if err := syscall.Stat(path, &file); err != nil {
		return false
	}
	if err := syscall.Stat(os.DevNull, &null); err != nil {
		return false
	}

	isCharDevice := file.Mode&syscall.S_IFMT == syscall.S_IFCHR
	return isCharDevice && file.Rdev == null.Rdev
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

	err = dir.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}
