package cluster

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/test/helpers/filelock"
)

// BinDirVariable names the environment variable that says where the programs
// are, when something else, such as the Makefile, has built them.
const BinDirVariable = "STRONGROOM_BIN_DIR"

// programs are what the folder holds, besides the link vault to strongroom.
var programs = []string{"strongroom", "strongroom-operator"}

// Root is the folder of the module that the working directory is
// in. go test runs in the package's own folder, so it works there too.
func Root() (string, error) {
	out, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("cluster: go env GOMOD: %w; is Go installed and on the PATH?", err)
	}
	mod := strings.TrimSpace(string(out))
	text, err := os.ReadFile(mod)
	if err != nil || !bytes.HasPrefix(text, []byte("module github.com/strongroom/strongroom\n")) {
		return "", errors.New("cluster: this is not inside Strongroom's module: run it in the repository")
	}
	return filepath.Dir(mod), nil
}

// Build returns the folder of the programs strongroom, vault (a link to it) and
// strongroom-operator: what $STRONGROOM_BIN_DIR names, or else a folder of the
// user's cache, which go build brings up to date, without the race detector
// even when the caller has it. Its output, if any, goes to progress.
//
// Processes that build at the same time take turns, and a program is replaced
// as a whole, so those that run the old one go on with it.
func Build(ctx context.Context, progress io.Writer) (binDir string, err error) {
	return build(ctx, progress, "", programs)
}

// BuildServer builds a strongroom that is there sooner: it lacks the agent, the injector, the CSI driver and the plugin of
// kubectl. [BuildOperator] puts the operator into the same folder.
func BuildServer(ctx context.Context, progress io.Writer) (binDir string, err error) {
	return build(ctx, progress, serverOnly, programs[:1])
}

// BuildOperator builds the operator where [BuildServer] has built a server.
func BuildOperator(ctx context.Context, progress io.Writer) (binDir string, err error) {
	return build(ctx, progress, serverOnly, programs[1:])
}

// serverOnly is a build tag of cmd/strongroom, and the name of the folder for what is built with it.
const serverOnly = "serveronly"

func build(ctx context.Context, progress io.Writer, tags string, programs []string) (binDir string, err error) {
	if dir := os.Getenv(BinDirVariable); dir != "" {
		return dir, checkPrograms(dir, programs)
	}
	root, err := Root()
	if err != nil {
		return "", err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("cluster: where to keep the programs: %w; set HOME or XDG_CACHE_HOME", err)
	}
	key := sha256.Sum256([]byte(root)) // each clone has its own
	dir := filepath.Join(cache, "strongroom", "bin", hex.EncodeToString(key[:6]), tags)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	unlock, err := filelock.Acquire(ctx, filepath.Join(dir, ".lock"), func() {})
	if err != nil {
		return "", err
	}
	defer unlock()
	if err := compile(ctx, progress, root, dir, tags, programs); err != nil {
		return "", err
	}
	return dir, checkPrograms(dir, programs)
}

func compile(ctx context.Context, progress io.Writer, root, dir, tags string, programs []string) error {
	args := []string{"build", "-buildvcs=false", "-tags", tags, "-ldflags", "-s -w", "-o", dir + "/"}
	for _, name := range programs {
		args = append(args, "./cmd/"+name)
	}
	var output bytes.Buffer
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = root
	cmd.Env = append([]string{"GOGC=400"}, os.Environ()...) // a tenth less time, and up to 700 MB for a compiler
	cmd.Stdout = progress
	cmd.Stderr = io.MultiWriter(progress, &output)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	cmd.WaitDelay = 5 * time.Second
	if err := cmd.Run(); err != nil {
		return errors.Join(context.Cause(ctx), fmt.Errorf("cluster: go build in %s: %w\n%s", root, err, &output))
	}
	err := os.Symlink("strongroom", filepath.Join(dir, "vault"))
	if errors.Is(err, os.ErrExist) {
		return nil
	}
	return err
}

func checkPrograms(dir string, programs []string) error {
	for _, name := range append([]string{"vault"}, programs...) {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			return fmt.Errorf("cluster: %w; build the programs with make build, or unset %s", err, BinDirVariable)
		}
	}
	return nil
}
