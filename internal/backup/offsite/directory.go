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
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// FileScheme starts the URL of a directory, and of the snapshots in it.
const FileScheme = "file://"

// directory is a store whose objects are the regular files in a directory. A key is a file name, with one exception.
//
// Backup jobs copy a directory's last file, by name or by time, and expect a snapshot. So a receipt is backdated,
// and has a name that sorts before its snapshot until a later snapshot exists. It is not hidden, so that "cp *" copies it.
type directory string

// newestReceiptSuffix replaces ".snap.json" in the name of a schedule's newest receipt.
const newestReceiptSuffix = ".newest" + snapshotSuffix + receiptSuffix

// initialName returns the file name under which key is written. It differs from key only for a receipt.
func initialName(key string) string {
	if base, ok := strings.CutSuffix(key, snapshotSuffix+receiptSuffix); ok {
		return base + newestReceiptSuffix
	}
	return key
}

// keyOfFile is the inverse of initialName.
func keyOfFile(name string) string {
	if base, ok := strings.CutSuffix(name, newestReceiptSuffix); ok {
		return base + snapshotSuffix + receiptSuffix
	}
	return name
}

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
			key := keyOfFile(entry.Name())
			info, err := entry.Info()
			if errors.Is(err, fs.ErrNotExist) {
				info, err = os.Lstat(d.path(key)) // a receipt may have been renamed meanwhile
			}

			if errors.Is(err, fs.ErrNotExist) {
				continue // deleted meanwhile
			}
			if err != nil {
				yield(bucket.Object{}, err)
				return
			}

			if !info.Mode().IsRegular() {
				continue
			}
			if !yield(bucket.Object{Key: key, Size: info.Size()}, nil) {
				return
			}
		}
	}
}

// Open tries the initial name first, so that a concurrent rename cannot hide a receipt.
func (d directory) Open(_ context.Context, key, _ string) (io.ReadCloser, int64, error) {
	r, size, err := d.openFile(initialName(key))
	if errors.Is(err, bucket.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
		return d.openFile(key)
	}
	return r, size, err
}

// openFile follows neither ".." nor a symbolic link out of the directory.
func (d directory) openFile(key string) (io.ReadCloser, int64, error) {
	info, err := os.Lstat(d.path(key))
	isPlainName := filepath.Base(key) == key
	isSpecialFile := err == nil && !info.Mode().IsRegular()
	if errors.Is(err, fs.ErrNotExist) || !isPlainName || isSpecialFile {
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

	snapshotKey, isReceipt := strings.CutSuffix(key, receiptSuffix)
	err := atomicfile.WriteFunc(d.path(initialName(key)), 0o600, func(file *os.File) error {
		if _, err := io.CopyN(file, io.NewSectionReader(content, 0, size), size); err != nil {
			return err
		}
		if isReceipt {
			backdate(file.Name(), d.path(snapshotKey))
		}
		return nil
	})
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return refusalError(bucket.ErrFull, "%v", err)
	}
	if err != nil {
		return err
	}

	if isReceipt {
		d.renameReceiptsBefore(snapshotKey)
	}
	return nil
}

// backdate makes a file older than another. Some network file systems cannot set times, which must not fail a backup.
func backdate(path, other string) {
	const coarsestResolution = 2 * time.Second // FAT's
	if info, err := os.Stat(other); err == nil {
		_ = os.Chtimes(path, time.Time{}, info.ModTime().Add(-coarsestResolution))
	}
}

// renameReceiptsBefore gives the receipts of a schedule's earlier snapshots their final names.
// If a rename fails, the receipt stays valid, and the next upload tries again.
func (d directory) renameReceiptsBefore(snapshotKey string) {
	newest, _ := parseKey(snapshotKey)
	entries, _ := os.ReadDir(string(d))
	for _, entry := range entries {
		key := keyOfFile(entry.Name())
		if hasFinalName := key == entry.Name(); hasFinalName {
			continue
		}

		s, _ := parseKey(strings.TrimSuffix(key, receiptSuffix))
		if s.ClusterID == newest.ClusterID && s.schedule == newest.schedule && s.Key < newest.Key {
			_ = os.Rename(d.path(entry.Name()), d.path(key))
		}
	}
}

func (d directory) Delete(_ context.Context, key string) error {
	for _, name := range []string{initialName(key), key} {
		err := os.Remove(d.path(name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

var temporaryName = regexp.MustCompile(`^\.(.*)\.\d+\.tmp$`)

// removeTemporary removes the temporary files that w left when it was killed. A file that cannot be removed only wastes space.
func (d directory) removeTemporary(w Writer) {
	entries, _ := os.ReadDir(string(d))
	for _, entry := range entries {
		if m := temporaryName.FindStringSubmatch(entry.Name()); m != nil {
			key := strings.TrimSuffix(keyOfFile(m[1]), receiptSuffix)
			if s, ok := parseKey(key); ok && w.Owns(s) {
				_ = os.Remove(d.path(entry.Name()))
			}
		}
	}
}
