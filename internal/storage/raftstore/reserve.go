package raftstore

import (
	"crypto/rand"
	"fmt"
	"syscall"
)

// Opening the state writes a few files, and Pebble panics if they do not fit. A pod that cannot start cannot be entered to
// free space either. So a file keeps that room until a start needs it.
const (
	reserveName = "reserve"
	reserveSize = 1 << 20
	startSpace  = 128 << 10
)

// prepareSpace creates the reserve, or uses it up if the disk is full.
func (h *home) prepareSpace() error {
	path := h.path(reserveName)
	usage, err := h.fs.GetDiskUsage(h.dir)
	if err != nil { // some file systems cannot tell
		return nil
	}

	if usage.AvailBytes < reserveSize {
		_ = h.fs.Remove(path) // an earlier start may have used it
		if hasRoom(h.fs, path, startSpace) != nil {
			return fmt.Errorf("raftstore: cannot start, because the disk of %s is full; free some space, or enlarge the volume: %w", h.dir, syscall.ENOSPC)
		}
		return nil
	}

	info, err := h.fs.Stat(path)
	exists := err == nil && info.Size() == reserveSize
	if exists || usage.AvailBytes < writeReserve {
		return nil
	}

	content := make([]byte, reserveSize)
	rand.Read(content) // a file system may compress zeros
	return h.writeFile(path, string(content))
}
