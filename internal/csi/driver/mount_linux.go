package driver

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// mountOptions limits the size of a volume and sets the mode of its root.
const mountOptions = "size=16m,mode=0755"

// mount mounts a tmpfs at path, unless path is already a mount point. It reports whether path was already mounted. It disables
// swapping for the tmpfs if the kernel supports that.
func mount(path string) (wasMounted bool, err error) {
	wasMounted, err = mounted(path)
	if err != nil {
		return false, err
	}
	if wasMounted {
		return true, nil
	}

	if err := os.MkdirAll(path, 0o750); err != nil {
		return false, err
	}

	const flags = unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC
	err = unix.Mount("tmpfs", path, "tmpfs", flags, mountOptions+",noswap")
	if errors.Is(err, unix.EINVAL) { // an older kernel rejects noswap
		err = unix.Mount("tmpfs", path, "tmpfs", flags, mountOptions)
	}
	if err != nil {
		return false, fmt.Errorf("cannot mount a tmpfs at %s: %w; the driver needs a privileged container", path, err)
	}
	return false, nil
}

func mounted(path string) (bool, error) {
	var parent, self unix.Stat_t
	err := unix.Lstat(path, &self)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	if err := unix.Lstat(path+"/..", &parent); err != nil {
		return false, err
	}
	return self.Dev != parent.Dev, nil
}

// unmount unmounts path and removes the directory.
func unmount(path string) error {
	isMounted, err := mounted(path)
	if err != nil {
		return fmt.Errorf("unmount %s: %w", path, err)
	}
	if isMounted {
		if err := unix.Unmount(path, 0); err != nil {
			return fmt.Errorf("unmount %s: %w", path, err)
		}
	}

	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
