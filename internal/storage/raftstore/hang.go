package raftstore

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/beat"
)

// hangLimit is how long one change of the log may take before this node stops
// being a leader for its peers. Raft's heartbeats do not depend on the disk: without
// this, a volume that neither writes nor fails would stop the whole cluster.
const hangLimit = 5 * time.Second

var errHangs = errors.New("raftstore: the disk that holds the log is stalled: another node must become the leader")

// hang knows whether a change of the log hangs.
type hang struct {
	busy  func() time.Duration          // for how long the change under way has lasted
	begun atomic.Pointer[chan struct{}] // closed while it hangs
}

// newHang watches log until ctx ends. A log in memory never hangs.
func newHang(ctx context.Context, log logStore) (h *hang, watch func()) {
	h = &hang{busy: func() time.Duration { return 0 }}
	none := make(chan struct{})
	h.begun.Store(&none)
	if disk, ok := log.(interface{ Busy() time.Duration }); ok {
		h.busy = disk.Busy
	}
	return h, func() { h.watch(ctx) }
}

// now says whether it hangs. It is of one mind with since: a write that now lets through is not given up at once.
func (h *hang) now() bool {
	select {
	case <-h.since():
		return true
	default:
		return false
	}
}

// since is closed when it hangs. Raft's own loop waits for the disk then, and answers nobody.
func (h *hang) since() <-chan struct{} { return *h.begun.Load() }

func (h *hang) watch(ctx context.Context) {
	for {
		select {
		case <-beat.Next(hangLimit / 5):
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
