package gobuild

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
)

// Root returns the root of the repository that contains the working directory.
func Root() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		mod, err := os.ReadFile(filepath.Join(dir, "go.mod"))
		if err == nil && bytes.HasPrefix(mod, []byte("module github.com/strongroom/strongroom\n")) {
			return dir, nil
		}
	}
	return "", errors.New("this is not Strongroom's module: run the command inside the repository")
}

// sources are what the binaries and manifests are built from. The list leaves out the root itself, whose .git changes all the time.
var sources = []string{"go.mod", "go.sum", "api", "cmd", "config", "internal", "ui/dist", "ui/ui.go"}

// TrackSources makes the product's sources an input of the running test.
//
// Go's test cache sees only the files that the test process itself opens after m.Run has started. Without this call,
// a test that runs our binaries, or passes manifests to kubectl, would keep its cached result after they change.
func TrackSources() error {
	root, err := Root()
	if err != nil {
		return err
	}
	for _, name := range sources {
		// The cache records the size and time of every entry in a directory that is read.
		if err := filepath.WalkDir(filepath.Join(root, name), func(_ string, _ fs.DirEntry, err error) error { return err }); err != nil {
			return err
		}
	}
	return nil
}

// Tool returns the path of a binary that tools/go.mod lists, and builds it on first use.
func Tool(ctx context.Context, name string) (string, error) {
	root, err := Root()
	if err != nil {
		return "", err
	}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "go", "tool", "-n", name)
	cmd.Dir, cmd.Env, cmd.Stderr = filepath.Join(root, "tools"), append(os.Environ(), Env()...), &stderr
	path, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", name, err, &stderr)
	}
	return string(bytes.TrimSpace(path)), nil
}
