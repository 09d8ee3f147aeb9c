//go:build integration

package lifecycle

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
)

const (
	namespaceVariable = "LIFECYCLE_IN_MOUNT_NAMESPACE"
	volumeSize        = 16 << 30 // only what is used takes memory
)

// enterMountNamespace executes this test again in a namespace of its own, so that not even SIGKILL leaves a mount behind.
func enterMountNamespace() error {
	if os.Getenv(namespaceVariable) != "" {
		return nil
	}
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

// newNode returns a machine for the owner's cluster.
func (s *site) newNode() *machine {
	m := s.newMachine("vault")
	if !s.mountsVolumes {
		return m
	}

	s.must(syscall.Mount("tmpfs", m.dir, "tmpfs", 0, fmt.Sprint("mode=700,size=", volumeSize)))
	s.releases = append(s.releases, m.unmountVolume)
	s.must(os.Mkdir(m.data(), 0o700))
	return m
}

// unmountVolume keeps the files of a run that has failed.
func (m *machine) unmountVolume() {
	t := m.site.t
	if t.Failed() {
		if err := copyDirectory(m.dir, m.dir+".volume"); err != nil {
			t.Error(err)
		}
	}

	if err := syscall.Unmount(m.dir, syscall.MNT_DETACH); err != nil {
		t.Errorf("unmount %s: %v", m.dir, err)
	}
}

func (m *machine) filler() string { return filepath.Join(m.dir, "filler") }

func (m *machine) resizeVolume(size uint64) error {
	return syscall.Mount("", m.dir, "", syscall.MS_REMOUNT, fmt.Sprint("size=", size))
}

// fillVolume leaves no free block. It first shrinks the volume, to save memory.
func (m *machine) fillVolume() {
	const room = 1 << 20
	m.site.await("fill the volume of "+m.name, func() error { // the server creates and deletes files meanwhile
		var st syscall.Statfs_t
		if err := syscall.Statfs(m.dir, &st); err != nil {
			return err
		}
		if err := m.resizeVolume((st.Blocks-st.Bfree)*uint64(st.Bsize) + room); err != nil {
			return err
		}

		err := os.WriteFile(m.filler(), make([]byte, 2*room), 0o600)
		if errors.Is(err, syscall.ENOSPC) {
			return nil
		}
		return errors.Join(errors.New("it still has room"), err, os.Remove(m.filler()))
	})
}

func (m *machine) freeVolume() {
	m.site.must(os.Remove(m.filler()))
	m.site.must(m.resizeVolume(volumeSize))
}

// copyVolume returns a copy of the data directory. That of a running server is crash-consistent, like a volume snapshot.
func (m *machine) copyVolume() string {
	dir, err := os.MkdirTemp(m.site.dir, m.name+"-copy-")
	m.site.must(err)

	if m.process != nil {
		m.site.must(m.process.Pause())
		defer func() { m.site.must(m.process.Signal(syscall.SIGCONT)) }()
	}
	m.site.must(copyDirectory(m.data(), dir))
	return dir
}

// revertVolume leaves the machine off, with the data of a copy.
func (m *machine) revertVolume(dir string) {
	m.powerOff()
	m.site.must(os.RemoveAll(m.data()))
	m.site.must(copyDirectory(dir, m.data()))
}

// copyDirectory keeps modes, and space that the server has allocated in advance.
func copyDirectory(from, to string) error {
	if out, err := exec.Command("cp", "-aT", "--sparse=never", from, to).CombinedOutput(); err != nil {
		return fmt.Errorf("copy %s: %w: %s", from, err, out)
	}
	return nil
}

// storageFiles returns the paths that match a pattern in the directory of docs/format/raft-entry.md.
func (m *machine) storageFiles(pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(m.data(), "raft", pattern))
	m.site.must(err)
	return paths
}
