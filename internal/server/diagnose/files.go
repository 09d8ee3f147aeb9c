package diagnose

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/server"
)

// checkMode warns if the file has one of the forbidden permissions. They let every user do what verb says, and the chmod argument fix removes them.
func checkMode(path string, forbidden fs.FileMode, verb, fix string) []result {
	info, err := os.Stat(path)
	if err != nil || info.Mode()&forbidden == 0 {
		return nil
	}
	return []result{warning("Permissions", "every user may %s %s", verb, path).advise("Run: chmod %s %s", fix, path)}
}

func checkPrivate(path string) []result { return checkMode(path, 0o004, "read", "o-rwx") }

// nearestExisting returns path, or else its closest parent that exists.
func nearestExisting(path string) string {
	for path = filepath.Clean(path); path != filepath.Dir(path); path = filepath.Dir(path) {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return path
}

// checkWritable checks that the server can write to the file at path, or create it in an existing directory.
func checkWritable(name, path string) result {
	target, err := path, unix.Access(path, unix.W_OK)
	if errors.Is(err, fs.ErrNotExist) {
		target = filepath.Dir(path)
		err = unix.Access(target, unix.W_OK|unix.X_OK)
	}
	if err != nil {
		return failure(name, "cannot write to %s: %v", target, err).advise("Create the directory, and give the server's user write access.")
	}
	return success(name, "%s is writable", path)
}

// checkLogs checks the files that the server writes outside its storage directory.
func checkLogs(_ context.Context, c *server.Config) (out []result) {
	if path := c.Log.File; strings.HasSuffix(path, "/") { // the server creates this directory
		out = append(out, checkWritable("log_file", nearestExisting(path)))
	} else if path != "" {
		out = append(out, checkWritable("log_file", path))
	}
	if c.PIDFile != "" {
		out = append(out, checkWritable("pid_file", c.PIDFile))
	}
	for _, d := range c.Audit.Devices {
		path := cmp.Or(d.Options["file_path"], d.Options["path"])
		if d.Type == "file" && !slices.Contains([]string{"", "stdout", "/dev/stdout", "/dev/stderr", "discard"}, path) {
			out = append(out, checkWritable("Audit device "+d.Path, path))
		}
	}
	if out == nil {
		return []result{skipped("Files", "the configuration names no log file")}
	}
	return out
}

func fileContains(path, text string) bool {
	content, err := os.ReadFile(path)
	return err == nil && strings.Contains(string(content), text)
}
