// Package conda installs prebuilt binaries from conda-forge into the user's cache.
// It uses the micromamba on the PATH, and never installs micromamba itself.
package conda

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/test/helpers/filelock"
)

// ErrNoMicromamba is the error of [Install] on a machine without micromamba.
var ErrNoMicromamba = errors.New("micromamba is not on the PATH")

// Install returns the bin directory of an environment with the given packages, such as "etcd" or "kubernetes-server=1.34".
// It creates the environment on first use. Concurrent calls wait for one installation.
func Install(ctx context.Context, progress io.Writer, packages ...string) (binDir string, err error) {
	micromamba, err := exec.LookPath("micromamba")
	if err != nil {
		return "", ErrNoMicromamba
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache directory: %w; set HOME or XDG_CACHE_HOME", err)
	}
	root, names := filepath.Join(cache, "strongroom", "conda"), strings.Join(packages, ", ")
	key := sha256.Sum256([]byte(runtime.GOARCH + " " + names))
	prefix := filepath.Join(root, "envs", fmt.Sprintf("%x", key[:6]))
	if err := os.MkdirAll(root, 0o755); err != nil {
		return "", err
	}
	unlock, err := filelock.Acquire(ctx, filepath.Join(root, "lock"), sync.OnceFunc(func() {
		fmt.Fprintln(progress, "waiting for another process that installs from conda-forge")
	}))
	if err != nil {
		return "", err
	}
	defer unlock()
	// An environment contains its own path, so it cannot be renamed into place. This file marks it as complete.
	complete := filepath.Join(prefix, "strongroom-complete")
	if _, err := os.Stat(complete); err == nil {
		return filepath.Join(prefix, "bin"), nil
	}
	if err := os.RemoveAll(prefix); err != nil {
		return "", err
	}
	fmt.Fprintf(progress, "installing %s from conda-forge, this once\n", names)
	args := []string{"create", "--yes", "--quiet", "--override-channels", "--channel", "conda-forge", "--root-prefix", root, "--prefix", prefix}
	cmd := exec.CommandContext(ctx, micromamba, append(args, packages...)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	cmd.WaitDelay = 5 * time.Second
	// It must not outlive the lock. The signal follows the thread that started it, so this goroutine keeps that thread.
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("micromamba could not install %s: %w\n%s", names, errors.Join(context.Cause(ctx), err), strings.TrimSpace(string(out)))
	}
	return filepath.Join(prefix, "bin"), os.WriteFile(complete, []byte(names+"\n"), 0o644)
}

// Helm4 returns the path of Helm 4. Tests build Helm 3 from source.
func Helm4(ctx context.Context, progress io.Writer) (string, error) {
	bin, err := Install(ctx, progress, "kubernetes-helm=4")
	return filepath.Join(bin, "helm"), err
}
