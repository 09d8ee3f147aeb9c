// Package volume mounts ext4 file systems on loop devices, and breaks them as Longhorn volumes and SD cards break. It needs root.
package volume

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
	"testing"
)

const (
	namespaceVariable = "STRONGROOM_TEST_IN_MOUNT_NAMESPACE"
	size              = 4 << 30 // only what is written takes space
)

// EnterNamespace executes this test again in a mount namespace of its own, so that not even SIGKILL leaves a mount behind.
// Call it first in TestMain.
func EnterNamespace() {
	if os.Getenv(namespaceVariable) != "" {
		return
	}

	err := execInNamespace()
	fmt.Fprintln(os.Stderr, "create a mount namespace, which needs root:", err)
	os.Exit(1)
}

func execInNamespace() error {
	binary, err := os.Executable()
	if err != nil {
		return err
	}

	runtime.LockOSThread() // only this thread enters the namespace
	if err := syscall.Unshare(syscall.CLONE_NEWNS); err != nil {
		return err
	}
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		return err
	}
	return syscall.Exec(binary, os.Args, append(os.Environ(), namespaceVariable+"=1"))
}

// Volume is a mounted file system. Its methods fail the test on an error.
type Volume struct {
	t    testing.TB
	dir  string
	thaw func() error // nil unless it is frozen
}

// Mount creates an empty volume at dir. Its image is a file beside dir.
func Mount(t testing.TB, dir string) *Volume {
	v := &Volume{t: t, dir: dir}
	v.must(os.MkdirAll(dir, 0o700))
	v.run("truncate", "-s", strconv.Itoa(size), v.image())
	v.run("mkfs.ext4", "-q", "-m", "0", "-E", "nodiscard,lazy_itable_init,lazy_journal_init", v.image())
	v.mount()
	v.must(os.Chmod(dir, 0o700))
	return v
}

func (v *Volume) image() string  { return v.dir + ".img" }
func (v *Volume) filler() string { return filepath.Join(v.dir, "filler") }

func (v *Volume) mount() {
	v.run("mount", "-o", "loop,noinit_itable,errors=remount-ro", v.image(), v.dir)
}

// Unmount deletes the volume.
func (v *Volume) Unmount() {
	v.Thaw()
	v.must(syscall.Unmount(v.dir, syscall.MNT_DETACH))
	v.must(os.Remove(v.image()))
}

// Sync makes the files that a test has written durable.
func (v *Volume) Sync() { v.run("sync", "-f", v.dir) }

// Abort makes the volume read-only, as ext4 does after an I/O error.
func (v *Volume) Abort() { v.run("mount", "-o", "remount,abort", v.dir) }

// Remount makes an aborted volume writable again, and loses its unsynced writes. Stop all processes that use the volume first.
func (v *Volume) Remount() {
	v.run("umount", v.dir)
	v.mount()
}

// Freeze makes every write wait for Thaw. A process that waits cannot be killed, so a child thaws the volume if this test dies.
func (v *Volume) Freeze() {
	cmd := exec.Command("sh", "-c", `fsfreeze -f "$0" && { echo; read -r _; fsfreeze -u "$0"; }`, v.dir)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Stderr = os.Stderr
	lifeline, err := cmd.StdinPipe()
	v.must(err)
	frozen, err := cmd.StdoutPipe()
	v.must(err)

	v.must(cmd.Start())
	v.thaw = func() error { return errors.Join(lifeline.Close(), cmd.Wait()) }
	_, err = frozen.Read(make([]byte, 1))
	v.must(err)
}

// Thaw does nothing unless the volume is frozen.
func (v *Volume) Thaw() {
	if thaw := v.thaw; thaw != nil {
		v.thaw = nil
		v.must(thaw())
	}
}

// Fill leaves no free block.
func (v *Volume) Fill() {
	file, err := os.Create(v.filler())
	v.must(err)
	defer file.Close()

	if err := syscall.Fallocate(int(file.Fd()), 0, 0, size); !errors.Is(err, syscall.ENOSPC) {
		v.t.Fatalf("fill %s: got %v, want ENOSPC", v.dir, err)
	}
}

// FillExcept is Fill, but leaves about this many bytes free.
func (v *Volume) FillExcept(free int64) {
	v.Fill()
	info, err := os.Stat(v.filler())
	v.must(err)
	v.must(os.Truncate(v.filler(), info.Size()-free))
}

// Free ends Fill.
func (v *Volume) Free() { v.must(os.Remove(v.filler())) }

func (v *Volume) run(name string, args ...string) {
	v.t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		v.t.Fatalf("%s %q: %v: %s", name, args, err, out)
	}
}

func (v *Volume) must(err error) {
	v.t.Helper()
	if err != nil {
		v.t.Fatalf("the volume at %s: %v", v.dir, err)
	}
}
