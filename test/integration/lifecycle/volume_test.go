//go:build integration

package lifecycle

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"github.com/strongroom/strongroom/test/helpers/volume"
)

// newNode returns a machine for the owner's cluster.
func (s *site) newNode() *machine {
	m := s.newMachine("vault")
	if !s.mountsVolumes {
		return m
	}

	m.volume = volume.Mount(s.t, m.dir)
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

	m.volume.Unmount()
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
	if m.volume != nil {
		m.volume.Sync() // or a read-only volume would lose the copy
	}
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
