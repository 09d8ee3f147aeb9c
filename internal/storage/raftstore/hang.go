package raftstore

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/clocktick"
)

// hangLimit is how long a log write may take before this node stops acting as leader. Raft's heartbeats do not touch the disk,
// so a stalled volume would otherwise block the whole cluster.
const hangLimit = 5 * time.Second

var errHangs = errors.New("raftstore: the disk that holds the log is stalled: another node must become the leader")

// hang detects a stalled log write.
type hang struct {
	busy  func() time.Duration          // duration of the write in flight
	begun atomic.Pointer[chan struct{}] // closed while the write is stalled
}

// newHang returns a detector, and a function that polls log until ctx is done. An in-memory log never stalls.
func newHang(ctx context.Context, log logStore) (h *hang, watch func()) {
	h = &hang{busy: func() time.Duration { return 0 }}
	none := make(chan struct{})
	h.begun.Store(&none)
	if disk, ok := log.(interface{ Busy() time.Duration }); ok {
		h.busy = disk.Busy
	}
	return h, func() { h.watch(ctx) }
}

// now reports whether the log is stalled. It reads the channel of since, so a write that it admits is not abandoned at once.
func (h *hang) now() bool {
	select {
	case <-h.since():
		return true
	default:
		return false
	}
}

// since returns a channel that closes when the log stalls. Raft's main loop is then blocked, and resolves no futures.
func (h *hang) since() <-chan struct{} { return *h.begun.Load() }

func (h *hang) watch(ctx context.Context) {
	for {
		select {
		case <-clocktick.Next(hangLimit / 5):
		case <-ctx.Done():
			return
		}
		switch hangs := h.busy() > hangLimit; {
		case hangs && !h.now():
			close(*h.begun.Load())
		case !hangs && h.now():
			next := make(chan struct{})
			h.begun.Store(&next)
		}
	}
}
