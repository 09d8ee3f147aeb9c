package offsite

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"regexp"
	"syscall"

	"github.com/strongroom/strongroom/internal/atomicfile"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// FileScheme starts the URL of a directory, and of the snapshots in it.
const FileScheme = "file://"

// directory is a store whose objects are the regular files in a directory. A key is a file name.
type directory string

func (d directory) path(key string) string { return filepath.Join(string(d), key) }

func (d directory) URL(key string) string {
	if key == "" && d != "/" {
		return FileScheme + string(d) + "/"
	}
	return FileScheme + d.path(key)
}

// List reports no modification times, because they come from the writers' clocks.
func (d directory) List(context.Context, string) iter.Seq2[bucket.Object, error] {
	return func(yield func(bucket.Object, error) bool) {
		entries, err := os.ReadDir(string(d))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			yield(bucket.Object{}, err)
			return
		}
		for _, entry := range entries {
			info, err := entry.Info()
			switch {
			case errors.Is(err, fs.ErrNotExist): // deleted meanwhile
			case err != nil:
				yield(bucket.Object{}, err)
				return
			case info.Mode().IsRegular() && !yield(bucket.Object{Key: entry.Name(), Size: info.Size()}, nil):
				return
			}
		}
	}
}

// Open follows neither ".." nor a symbolic link out of the directory.
func (d directory) Open(_ context.Context, key, _ string) (io.ReadCloser, int64, error) {
	info, err := os.Lstat(d.path(key))
	if errors.Is(err, fs.ErrNotExist) || filepath.Base(key) != key || err == nil && !info.Mode().IsRegular() {
		return nil, 0, fmt.Errorf("read %s: %w", d.URL(key), bucket.ErrNotFound)
	}
	if err != nil {
		return nil, 0, err
	}
	file, err := os.OpenInRoot(string(d), key)
	if err != nil {
		return nil, 0, err
	}
	return file, info.Size(), nil
}

func (d directory) Put(_ context.Context, key string, content io.ReaderAt, size int64) error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	err := atomicfile.WriteFunc(d.path(key), 0o600, func(file *os.File) error {
		_, err := io.CopyN(file, io.NewSectionReader(content, 0, size), size)
		return err
	})
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return refusalError(bucket.ErrFull, "%v; free up space, or keep fewer snapshots", err)
	}
	return err
}

func (d directory) Delete(_ context.Context, key string) error {
	if err := os.Remove(d.path(key)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

var temporaryName = regexp.MustCompile(`^\.(.*\.snap)(?:\.json)?\.\d+\.tmp$`)

// removeTemporary removes the temporary files that w left when it was killed. A file that cannot be removed only wastes space.
func (d directory) removeTemporary(w Writer) {
	entries, _ := os.ReadDir(string(d))
	for _, entry := range entries {
		if m := temporaryName.FindStringSubmatch(entry.Name()); m != nil {
			if s, ok := parseKey(m[1]); ok && w.Owns(s) {
				_ = os.Remove(d.path(entry.Name()))
			}
		}
	}
}
