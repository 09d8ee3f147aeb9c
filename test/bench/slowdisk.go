package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// slowDisk is a FUSE file system on which every fsync takes the same time. Concurrent ones overlap, so nodes can share it.
// It syncs nothing, because the real disk would add its own delay.
type slowDisk struct {
	fuse.RawFileSystem
	delay  time.Duration
	server *fuse.Server

	mu    sync.Mutex
	syncs []interval // sorted by their ends
}

type interval struct{ start, end time.Time }

// mountSlowDisk mounts a slowDisk at dir. Its files are in a directory beside dir.
func mountSlowDisk(dir string, delay time.Duration) (*slowDisk, error) {
	backing := dir + ".files"
	for _, d := range []string{dir, backing} {
		if err := os.MkdirAll(d, 0o700); err != nil {
			return nil, err
		}
	}

	root, err := fs.NewLoopbackRoot(backing)
	if err != nil {
		return nil, err
	}

	cacheFor := time.Minute
	d := &slowDisk{RawFileSystem: fs.NewNodeFS(root, &fs.Options{EntryTimeout: &cacheFor, AttrTimeout: &cacheFor}), delay: delay}
	d.server, err = fuse.NewServer(d, dir, &fuse.MountOptions{DirectMount: true, DisableXAttrs: true, Name: "slowdisk"})
	if err != nil {
		return nil, fmt.Errorf("mount a FUSE file system, which needs /dev/fuse, and root or the package fuse3: %w", err)
	}

	go d.server.Serve() // exits with unmount
	return d, errors.Join(d.server.WaitMount(), hideFUSEFromChildren())
}

// hideFUSEFromChildren sets close-on-exec on /dev/fuse, which go-fuse omits. If this process died, a server that had
// inherited the descriptor would wait forever for its own disk, and could not be killed.
func hideFUSEFromChildren() error {
	descriptors, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return err
	}

	for _, entry := range descriptors {
		target, _ := os.Readlink("/proc/self/fd/" + entry.Name()) // it may be closed by now
		if fd, err := strconv.Atoi(entry.Name()); err == nil && target == "/dev/fuse" {
			unix.CloseOnExec(fd)
		}
	}
	return nil
}

func (d *slowDisk) unmount() error { return d.server.Unmount() }

// Fsync implements fuse.RawFileSystem. The kernel also calls it for fdatasync.
func (d *slowDisk) Fsync(<-chan struct{}, *fuse.FsyncIn) fuse.Status {
	start := time.Now()
	left := unix.NsecToTimespec(d.delay.Nanoseconds())
	for unix.Nanosleep(&left, &left) == unix.EINTR { // time.Sleep can be a millisecond late
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	d.syncs = append(d.syncs, interval{start, time.Now()})
	return fuse.OK
}

// FsyncDir implements fuse.RawFileSystem.
func (d *slowDisk) FsyncDir(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	return d.Fsync(cancel, in)
}

// syncsInSequence returns the length of the longest chain of fsyncs during a request, in which each starts after the one before it.
func (d *slowDisk) syncsInSequence(request interval) int {
	d.mu.Lock()
	defer d.mu.Unlock()

	first, _ := slices.BinarySearchFunc(d.syncs, request.start, func(s interval, t time.Time) int { return s.end.Compare(t) })
	count, free := 0, request.start
	for _, s := range d.syncs[first:] {
		if s.end.After(request.end) {
			break
		}
		if s.start.After(free) {
			count++
			free = s.end
		}
	}
	return count
}
