package driver

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/csi/volume"
)

// dataLink is the symbolic link to the directory that holds the current files. Kubernetes Secret volumes have the same link.
// Applications watch this link to detect that the files have changed.
const dataLink = "..data"

// hasFiles reports whether replaceFiles has written a set of files to dir.
func hasFiles(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, dataLink))
	return err == nil
}

// replaceFiles atomically replaces the content of dir with files, so a reader sees either all old or all new files. group is the
// group ID of the files; -1 leaves them in root's group.
func replaceFiles(dir string, files []volume.File, group int) error {
	newDir, err := os.MkdirTemp(dir, "..")
	if err != nil {
		return err
	}

	// The errors of these preparations accumulate, because all need the same cleanup.
	err = os.Chmod(newDir, 0o755)
	topLevelNames := map[string]bool{}
	for _, f := range files {
		err = errors.Join(err, writeFile(filepath.Join(newDir, f.Name), f, group))
		first, _, _ := strings.Cut(f.Name, "/")
		topLevelNames[first] = true
	}

	link := filepath.Join(dir, dataLink)
	nextLink := link + ".next"
	if removeErr := os.Remove(nextLink); !errors.Is(removeErr, fs.ErrNotExist) {
		err = errors.Join(err, removeErr)
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(newDir))
	}

	if err := os.Symlink(filepath.Base(newDir), nextLink); err != nil {
		return errors.Join(err, os.RemoveAll(newDir))
	}
	if err := os.Rename(nextLink, link); err != nil {
		return errors.Join(err, os.RemoveAll(newDir))
	}
	return syncLinks(dir, topLevelNames, filepath.Base(newDir))
}

func writeFile(to string, f volume.File, group int) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(to, f.Content, 0o600); err != nil {
		return err
	}

	if group >= 0 {
		if err := os.Chown(to, -1, group); err != nil {
			return err
		}
	}
	return os.Chmod(to, f.Mode)
}

// syncLinks links each of names in dir to the same name under dataLink. It removes everything else from dir, except dataLink and the
// current data directory.
func syncLinks(dir string, names map[string]bool, current string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}

	for _, entry := range entries {
		name := entry.Name()
		if names[name] {
			delete(names, name) // it is already linked
		} else if name != dataLink && name != current {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
		}
	}

	for name := range names {
		err = errors.Join(err, os.Symlink(path.Join(dataLink, name), filepath.Join(dir, name)))
	}
	return err
}
