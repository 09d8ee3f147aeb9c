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
	"sync"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/test/helpers/filelock"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// BinDirVariable names the environment variable that says where the programs
// are, when something else, such as the Makefile, has built them.
const BinDirVariable = "STRONGROOM_BIN_DIR"

// programs are what the folder holds, besides the link vault to strongroom.
var programs = []string{"strongroom", "strongroom-operator"}

// Build returns a directory with strongroom, vault (a link to it) and strongroom-operator. This is $STRONGROOM_BIN_DIR
// if it is set. Otherwise go build updates a directory in the user's cache, never with the race detector.
//
// Concurrent builds wait for one another. A binary is replaced atomically, so running servers are not affected.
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

// built has the targets that this process has updated. Even a go build that does nothing takes a second.
var (
	building sync.Mutex
	built    = map[string]bool{}
)

func build(ctx context.Context, progress io.Writer, tags string, programs []string) (binDir string, err error) {
	if dir := os.Getenv(BinDirVariable); dir != "" {
		return dir, checkPrograms(dir, programs)
	}
	if err := gobuild.TrackSources(); err != nil {
		return "", err
	}
	root, err := gobuild.Root()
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
	building.Lock()
	defer building.Unlock()
	unlock, err := filelock.Acquire(ctx, filepath.Join(dir, ".lock"), func() {})
	if err != nil {
		return "", err
	}
	defer unlock()
	if target := fmt.Sprint(dir, programs); !built[target] {
		if err := compile(ctx, progress, root, dir, tags, programs); err != nil {
			return "", err
		}
		built[target] = true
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
	cmd.Env = append(os.Environ(), gobuild.Env()...)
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
