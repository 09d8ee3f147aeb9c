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

	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/server"
)

// checkMode warns if the file has a forbidden permission. verb is what that lets any user do, and fix is the chmod argument to remove it.
func checkMode(path string, forbidden fs.FileMode, verb, fix string) []result {
	info, err := os.Stat(path)
	if err != nil || info.Mode()&forbidden == 0 {
		return nil
	}
	return []result{warning("Permissions", "any user can %s %s", verb, path).advise("Run: chmod %s %s", fix, path)}
}

func checkPrivate(path string) []result { return checkMode(path, 0o004, "read", "o-rwx") }

func nearestExisting(path string) string {
	path = filepath.Clean(path)
	for path != filepath.Dir(path) {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		path = filepath.Dir(path)
	}
	return path
}

// checkWritable checks that the server can write to the file at path, or create it in an existing directory.
func checkWritable(name, path string) result {
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return checkDirectory(name, filepath.Dir(path))
	case err == nil && info.IsDir():
		return failure(name, "%s is a directory", path).advise("Specify the path of a file in that directory.")
	}
	return checkAccess(name, path, unix.W_OK)
}

// checkDirectory checks that the server can create files in dir.
func checkDirectory(name, dir string) result { return checkAccess(name, dir, unix.W_OK|unix.X_OK) }

func checkAccess(name, path string, mode uint32) result {
	if err := unix.Access(path, mode); err != nil {
		return failure(name, "cannot write to %s: %v", path, err).advise("Create the directory, and give the server's user write access.")
	}
	return success(name, "%s is writable", path)
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// checkLogs checks the files that the server writes outside its storage directory.
func checkLogs(_ context.Context, c *server.Config) (out []result) {
	if path := c.Log.File; strings.HasSuffix(path, "/") || isDirectory(path) { // the server creates a missing directory
		out = append(out, checkDirectory("log_file", nearestExisting(path)))
	} else if path != "" {
		out = append(out, checkWritable("log_file", path))
	}
	if c.PIDFile != "" {
		out = append(out, checkWritable("pid_file", c.PIDFile))
	}

	for _, d := range c.Audit.Devices {
		path := cmp.Or(d.Options["file_path"], d.Options["path"])
		if err := audit.CheckOptions(d); err != nil {
			out = append(out, failure("Audit device "+d.Path, "%v", err).
				advise("Correct the audit block: the server cannot start until you do."))
			continue
		}

		isOnDisk := !slices.Contains([]string{"", "stdout", "/dev/stdout", "/dev/stderr", "discard"}, path)
		if d.Type == "file" && isOnDisk {
			out = append(out, checkWritable("Audit device "+d.Path, path))
		}
	}

	if out == nil {
		return []result{skipped("Files", "no log file is configured")}
	}
	return out
}

func fileContains(path, text string) bool {
	content, err := os.ReadFile(path)
	return err == nil && strings.Contains(string(content), text)
}
