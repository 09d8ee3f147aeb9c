package checkup

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/shirou/gopsutil/v4/disk"
	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// describeSealFiles records those files of the seal that a start after a power cut may not find.
func (c *Collector) describeSealFiles(ctx context.Context, configured []seal.Named, s *doctor.Seal) {
	i := slices.IndexFunc(configured, func(n seal.Named) bool { return n.Name == s.Name && !n.Disabled })
	if i < 0 || configured[i].Source == nil {
		return
	}

	source := configured[i].Source
	s.Pipes = source.Pipes
	for _, path := range source.Files {
		if !c.isMountedAtStart(path) && isInMemory(ctx, path) {
			s.VolatileFiles = append(s.VolatileFiles, path)
		}
	}
}

// isMountedAtStart reports whether the kubelet or systemd provides the file again for each start.
func (c *Collector) isMountedAtStart(path string) bool {
	return c.Namespace != "" || filepath.Dir(path) == os.Getenv("CREDENTIALS_DIRECTORY")
}

// isInMemory checks the directory too, because path may be a symbolic link.
func isInMemory(ctx context.Context, path string) bool {
	return slices.ContainsFunc([]string{path, filepath.Dir(path)}, func(name string) bool {
		usage, err := disk.UsageWithContext(ctx, name)
		return err == nil && doctor.IsVolatile(usage)
	})
}

// findForbiddenFile returns a data file or directory that the server lacks permissions for, or "".
// A running server may not notice, because its files are already open.
func (c *Collector) findForbiddenFile(access func(path string, write bool) error) (found string) {
	if c.Files.Dir == "" {
		return ""
	}
	if path := c.Files.IdentityPath(); errors.Is(access(path, false), fs.ErrPermission) {
		return path
	}

	// The store deletes files during the walk. Other errors are the verifier's to report.
	_ = filepath.WalkDir(c.Files.RaftDir(), func(path string, _ fs.DirEntry, _ error) error {
		if filepath.Base(path) == "lost+found" {
			return fs.SkipDir
		}
		if errors.Is(access(path, true), fs.ErrPermission) {
			found = path
			return fs.SkipAll
		}
		return nil
	})
	return found
}

// checkAccess does not open the file, because closing it would release the store's lock on it.
func checkAccess(path string, write bool) error {
	mode := uint32(unix.R_OK)
	if write {
		mode |= unix.W_OK
	}
	return unix.Access(path, mode)
}
