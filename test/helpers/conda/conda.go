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
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/filelock"
)

// ErrNoMicromamba is the error of [Install] on a machine without micromamba.
var ErrNoMicromamba = errors.New("micromamba is not on the PATH")

// Install returns the bin directory of an environment with the given packages, such as "etcd" or "kubernetes-server=1.34".
// It creates the environment on first use, and needs micromamba only then. Concurrent calls wait for one installation.
func Install(ctx context.Context, progress io.Writer, packages ...string) (binDir string, err error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache directory: %w; set HOME or XDG_CACHE_HOME", err)
	}
	root, names := filepath.Join(cache, "strongroom", "conda"), strings.Join(packages, ", ")
	key := sha256.Sum256([]byte(runtime.GOARCH + " " + names))
	prefix := filepath.Join(root, "envs", fmt.Sprintf("%x", key[:6]))
	// An environment contains its own path, so it cannot be renamed into place. This file marks it as complete.
	complete := filepath.Join(prefix, "strongroom-complete")
	if _, err := os.Stat(complete); err == nil {
		return filepath.Join(prefix, "bin"), nil
	}
	micromamba, err := exec.LookPath("micromamba")
	if err != nil {
		return "", ErrNoMicromamba
	}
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
	if _, err := os.Stat(complete); err == nil { // another process was first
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

// MaySkip reports whether a test may go without a package after this error of [Install]. In CI it never may.
func MaySkip(err error) bool { return errors.Is(err, ErrNoMicromamba) && os.Getenv("CI") == "" }

// Require is [Install] for an integration test, which it skips or fails after an error.
func Require(t testing.TB, packages ...string) (binDir string) {
	t.Helper()
	binDir, err := Install(t.Context(), t.Output(), packages...)
	if MaySkip(err) {
		t.Skipf("this test needs %s from conda-forge: %v", packages[0], err)
	}
	if err != nil {
		t.Fatalf("this test needs %s from conda-forge: %v", packages[0], err)
	}
	return binDir
}

// Helm4 returns the path of Helm 4, as [Require] does.
func Helm4(t testing.TB) string {
	t.Helper()
	return filepath.Join(Require(t, "kubernetes-helm=4"), "helm")
}

// OpenSSL returns the path of openssl. Nearly every system has it; for the others, it comes from conda-forge.
func OpenSSL(t testing.TB) string {
	t.Helper()
	if path, err := exec.LookPath("openssl"); err == nil {
		return path
	}
	binDir, err := Install(t.Context(), t.Output(), "openssl=3")
	if err != nil {
		t.Fatalf("this test needs openssl on the PATH, or from conda-forge: %v", err)
	}
	return filepath.Join(binDir, "openssl")
}
