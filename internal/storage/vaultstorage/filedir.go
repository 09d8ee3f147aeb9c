package vaultstorage

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// fileDir is the data directory of the file backend. The record a/b is stored in the file a/_b.
type fileDir string

func readFileDir(dir string) (*Dir, error) {
	d := &Dir{Kind: File, backend: fileDir(dir)}
	if err := d.loadInfo(); err != nil {
		return nil, err
	}
	return d, nil
}

func (f fileDir) close() error { return nil }

func (f fileDir) get(key string) ([]byte, error) {
	value, err := f.read(key)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return value, err
}

// read returns nil for an empty file. A crash or a full disk can leave one, and Vault treats it as a missing record.
func (f fileDir) read(key string) ([]byte, error) {
	dir, base := path.Split(key)
	name := filepath.Join(string(f), dir, "_"+base)
	content, err := readFile(name, 2*maxRecord)
	if err != nil {
		return nil, err
	}
	if len(content) == 0 {
		return nil, nil
	}

	var stored struct{ Value []byte }
	if err := json.Unmarshal(content, &stored); err != nil {
		return nil, damagedDir("%q is malformed. If it is a temporary file left by a crash, move it out of the data directory. "+
			"Otherwise restore it from a backup", name)
	}
	return append([]byte{}, stored.Value...), nil
}

// openRegular opens a file for reading. It refuses pipes and devices, because opening or reading them could block.
func openRegular(name string) (*os.File, fs.FileInfo, error) {
	stat, err := os.Stat(name)
	if err != nil {
		return nil, nil, err
	}
	if !stat.Mode().IsRegular() {
		return nil, nil, damagedDir("%q is not a regular file", name)
	}

	file, err := os.Open(name)
	return file, stat, err
}

func readFile(name string, limit int64) ([]byte, error) {
	file, stat, err := openRegular(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	if stat.Size() > limit {
		return nil, damagedDir("%q is larger than %d bytes", name, limit)
	}
	return io.ReadAll(io.LimitReader(file, limit))
}

func (f fileDir) forEachRecord(visit func(key string, value []byte) error) error {
	return f.walk("", visit)
}

// walk visits the records below prefix, which is "" or ends in a slash.
func (f fileDir) walk(prefix string, visit func(key string, value []byte) error) error {
	names, err := f.list(prefix)
	if err != nil {
		return err
	}

	for _, name := range names {
		if strings.HasSuffix(name, "/") {
			err = f.walk(prefix+name, visit)
		} else {
			err = f.visitFile(prefix+name, visit)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return errChanged
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// visitFile visits an empty file too, so that the import can report it.
func (f fileDir) visitFile(key string, visit func(key string, value []byte) error) error {
	value, err := f.read(key)
	if err != nil {
		return err
	}
	return visit(key, value)
}

// list returns the names below prefix in key order, which differs from file name order. Directory names end in a slash.
func (f fileDir) list(prefix string) ([]string, error) {
	dir := filepath.Join(string(f), prefix)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}

	var names []string
	for _, e := range entries {
		name := e.Name()
		belongsToFileSystem := name == "lost+found" || strings.HasPrefix(name, ".")
		if prefix == "" && belongsToFileSystem {
			continue
		}
		if prefix == "" && name == "strongroom" { // this server's data, after an in-place import
			continue
		}

		isDir := e.IsDir()
		if e.Type()&fs.ModeSymlink != 0 { // follow symlinks, as Vault does; in a symlink loop, the OS eventually returns an error
			stat, err := os.Stat(filepath.Join(dir, name))
			if err != nil {
				return nil, damagedDir("%v", err)
			}
			isDir = stat.IsDir()
		}

		if isDir {
			names = append(names, name+"/")
		} else if len(name) > 1 && name[0] == '_' {
			names = append(names, name[1:])
		}
	}

	slices.Sort(names)
	return names, nil
}
