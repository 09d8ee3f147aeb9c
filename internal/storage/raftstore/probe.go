package raftstore

import (
	"context"
	"errors"
	"sync"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// probeName is the file that a probe writes. Nothing reads it.
const probeName = "probe"

// Probe makes a synced write, unless one that began after since has succeeded. Fault then reflects the result.
// It waits a few seconds at most, and reports whether the write still hangs. It also works while Close waits for the disk.
func (s *Store) Probe(ctx context.Context, since time.Time) (hangs bool) {
	isKnownToHang := s.IsStalled() && s.disk.refreshStall() != nil
	if isKnownToHang {
		return true
	}

	p := s.disk.prober.start(since)
	if p.isDone() {
		return false
	}

	select {
	case <-p.done:
		return false
	case <-ctx.Done():
		return false
	case <-time.After(hangLimit - time.Since(p.began)):
		return s.disk.refreshStall() != nil
	}
}

func (d *diskMonitor) writeProbe() error {
	defer d.measure() // the write can reuse its block on a full disk
	return d.home.writeFile(d.home.path(probeName), "ok\n")
}

// prober tests the disk on demand, because an idle node writes nothing. One write runs at a time, so a stalled disk holds one thread.
type prober struct {
	write   func() error
	failure atomicError // of the last probe that has returned

	mu     sync.Mutex
	last   *probe // nil before the first
	closed bool
}

type probe struct {
	began time.Time
	done  chan struct{}
}

// isDone is true for a nil probe.
func (p *probe) isDone() bool {
	if p == nil {
		return true
	}

	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// start begins a probe, unless one is running, or one that began after since has succeeded. It returns the latest.
func (p *prober) start(since time.Time) *probe {
	p.mu.Lock()
	defer p.mu.Unlock()

	isProven := p.last != nil && p.last.began.After(since) && p.failure.Load() == nil
	if p.closed || isProven || !p.last.isDone() {
		return p.last
	}

	next := &probe{began: time.Now(), done: make(chan struct{})}
	p.last = next
	go func() { // close waits for it
		defer close(next.done)
		p.failure.Store(p.write())
	}()
	return next
}

// busy returns how long the running probe has taken, or 0.
func (p *prober) busy() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.last.isDone() {
		return 0
	}
	return time.Since(p.last.began)
}

// volumeFailure returns the last probe's error, if the log would get it too. The log's file is open and has its space, so it
// survives a full disk, a deleted directory or wrong permissions. The owner can then still save a snapshot.
func (p *prober) volumeFailure() error {
	if err := p.failure.Load(); errors.Is(err, syscall.EROFS) || errors.Is(err, syscall.EIO) {
		return err
	}
	return nil
}

func (p *prober) close() {
	p.mu.Lock()
	p.closed = true
	last := p.last
	p.mu.Unlock()

	if last != nil {
		<-last.done
	}
}

// isReadOnly reports whether the file system refuses to open a file for writing.
func (h *home) isReadOnly() bool {
	file, err := h.fs.OpenReadWrite(h.path(probeName), vfs.WriteCategoryUnspecified)
	if err != nil {
		return errors.Is(err, syscall.EROFS)
	}

	_ = file.Close() // nothing was written
	return false
}
