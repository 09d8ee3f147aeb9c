package ui

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// What is committed in dist/ was built from the sources beside it.
func TestBuiltFromTheseSources(t *testing.T) {
	// Go's test cache does not see what the script reads. It records the size and time of every entry of a directory that the test reads.
	if err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if path == "node_modules" {
			return fs.SkipDir
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	now, err := exec.CommandContext(t.Context(), "scripts/sources").Output()
	if err != nil {
		t.Fatal(err)
	}
	built, err := os.ReadFile("dist/sources")
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(now, built) {
		t.Error("the web UI's sources have changed since it was built: run make ui, and commit ui/dist")
	}
}
