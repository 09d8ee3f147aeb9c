package raftstore

import (
	"crypto/rand"
	"errors"
	"fmt"
)

// Opening the state writes a few files, and Pebble panics if they do not fit. A pod that cannot start cannot be entered to
// free space either. So a file keeps that room until a start needs it.
const (
	reserveName = "reserve"
	reserveSize = 1 << 20
	startSpace  = 128 << 10
)

// useReserve deletes the reserve if the disk is full, and returns an error if a start still has no room.
func (h *home) useReserve() error {
	path := h.path(reserveName)
	if err := hasRoom(h.fs, path, reserveSize); err == nil {
		return nil
	}

	// Only a write can tell, because root may use blocks that do not count as free.
	removeErr := h.fs.RemoveAll(path)
	writeErr := h.writeFiller(startSpace)
	cleanupErr := h.fs.RemoveAll(path)
	if err := errors.Join(removeErr, writeErr, cleanupErr); err != nil {
		return fmt.Errorf("raftstore: cannot start, because the disk of %s is full; free some space, or enlarge the volume: %w", h.dir, err)
	}
	return nil
}

// ensureReserve creates the reserve, if the disk is known to have room.
func (h *home) ensureReserve() {
	if usage, err := h.fs.GetDiskUsage(h.dir); err != nil || usage.AvailBytes < writeReserve {
		return
	}
	if info, err := h.fs.Stat(h.path(reserveName)); err == nil && info.Size() == reserveSize {
		return
	}

	if err := h.writeFiller(reserveSize); err != nil {
		h.logger.Warn("cannot reserve space for a start on a full disk", "error", err)
	}
}

func (h *home) writeFiller(size int) error {
	content := make([]byte, size)
	rand.Read(content) // a file system may compress zeros
	return h.writeFile(h.path(reserveName), string(content))
}
