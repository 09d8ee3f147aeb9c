// Package former builds the previous release from the git history, for tests that upgrade from it.
package former

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/filelock"
)

// Release returns the server binary of a released commit.
func Release(t testing.TB, commit string) string {
	t.Helper()
	return keep(t, commit, "strongroom", func() string {
		sources := Sources(t, commit)
		made := filepath.Join(sources, "former")
		command(t, sources, "go", "build", "-buildvcs=false", "-o", made, "./cmd/strongroom")
		return made
	})
}

// Keep returns the path of a cached file that derives from the previous release. If the file is missing, Keep copies it from
// the path that build returns, and removes the other files with its extension.
func Keep(t testing.TB, name string, build func() (path string)) string {
	t.Helper()
	return keep(t, Commit, name, build)
}

func keep(t testing.TB, commit, name string, build func() (path string)) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(cache, "strongroom", "released", commit, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}

	// Without the lock, packages that run at the same time would each build it.
	unlock, err := filelock.Acquire(t.Context(), file+".lock", func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	if _, err := os.Stat(file); err == nil {
		return file
	}

	built := build()
	err = exec.Command("cp", built, file+".new").Run()
	if kind := filepath.Ext(name); kind != "" {
		replaced, globbed := filepath.Glob(filepath.Join(filepath.Dir(file), "*"+kind))
		err = errors.Join(err, globbed)
		for _, other := range replaced {
			err = errors.Join(err, os.Remove(other))
		}
	}
	if err = errors.Join(err, os.Rename(file+".new", file)); err != nil {
		t.Fatal(err)
	}
	return file
}

// command runs a command in dir and returns its standard output.
func command(t testing.TB, dir, name string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s%s", name, strings.Join(args, " "), err, out, &stderr)
	}
	return string(out)
}
