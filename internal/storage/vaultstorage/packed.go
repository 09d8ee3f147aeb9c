package vaultstorage

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// untar reads a tar archive that may be compressed with gzip. To verify the gzip checksum, read the second return value to its end.
func untar(r io.Reader) (*tar.Reader, io.Reader) {
	buffered := bufio.NewReaderSize(r, 64<<10)
	r = buffered
	if head, _ := buffered.Peek(2); string(head) == "\x1f\x8b" {
		if gz, err := gzip.NewReader(buffered); err == nil {
			r = gz
		}
	}
	return tar.NewReader(r), r
}

// IsDirArchive reports whether r is a tar archive other than a Raft snapshot. It checks only the first entry.
func IsDirArchive(r io.Reader) bool {
	files, _ := untar(r)
	h, err := files.Next()
	return err == nil && h.Name != "meta.json" && h.Name != "state.bin"
}

// ReadDirArchive unpacks a tar archive of exactly one data directory into tempDir, and opens it. Close removes the files.
func ReadDirArchive(r io.Reader, tempDir string) (d *Dir, err error) {
	temp, err := os.MkdirTemp(tempDir, "vault-import-") // mode 0700
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			os.RemoveAll(temp)
		}
	}()

	if err := unpack(r, temp); err != nil {
		return nil, damagedDir("unpack the archive: %v", err)
	}

	var found []string
	err = filepath.WalkDir(temp, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if e.IsDir() && Detect(path) != "" {
			found = append(found, path)
			return fs.SkipDir
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(found) != 1 {
		return nil, damagedDir("the archive must contain exactly one data directory (a directory with %s or core/_keyring), "+
			"but it contains %d", stateFile, len(found))
	}

	d, err = ReadDir(found[0])
	if err != nil {
		return nil, err
	}
	d.tempDir = temp
	return d, nil
}

// unpack writes only directories and regular files, and nothing outside dir.
func unpack(r io.Reader, dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	files, rest := untar(r)
	for {
		h, err := files.Next()
		if err == io.EOF {
			_, err = io.Copy(io.Discard, rest)
			return err
		}
		if err != nil {
			return err
		}

		switch h.Typeflag {
		case tar.TypeDir, tar.TypeXGlobalHeader:
		case tar.TypeReg, tar.TypeGNUSparse:
			if err := unpackFile(root, h, files); err != nil {
				return err
			}
		default: // fail, because skipping a symlink or hard link could lose records
			return fmt.Errorf("%q is not a regular file; unpack the archive yourself and specify the directory", h.Name)
		}
	}
}

func unpackFile(root *os.Root, h *tar.Header, content io.Reader) error {
	name := filepath.Join(".", h.Name)
	if err := root.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	_, copyErr := io.Copy(file, content)
	closeErr := file.Close()
	timesErr := root.Chtimes(name, h.ModTime, h.ModTime)
	return errors.Join(copyErr, closeErr, timesErr)
}
