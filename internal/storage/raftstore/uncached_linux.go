package raftstore

import (
	"bytes"
	"errors"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"
)

// dropCache asks the kernel to forget its copy of a file, which would hide damage until the next boot.
func dropCache(file vfs.File) {
	if fd := file.Fd(); fd != vfs.InvalidFd {
		_ = unix.Fadvise(int(fd), 0, 0, unix.FADV_DONTNEED) // only advice
	}
}

// readUncached reads a small file from the disk, even if it is mapped, which defeats dropCache.
func readUncached(path string) ([]byte, error) {
	content, err := readDirect(path)
	if errors.Is(err, unix.EINVAL) { // the file system has no direct I/O, or the size is not aligned
		return os.ReadFile(path)
	}
	return content, err
}

func readDirect(path string) ([]byte, error) {
	file, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECT, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	aligned, err := unix.Mmap(-1, 0, int(info.Size()), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_SHARED)
	if err != nil {
		return nil, err
	}
	defer unix.Munmap(aligned)

	_, err = file.ReadAt(aligned, 0)
	return bytes.Clone(aligned), err
}
