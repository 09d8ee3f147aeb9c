// Package reads decides whether this node may serve a read from its own state. The leader may while its lease is
// valid. A standby may once it has applied everything that the leader had when the read arrived.
package reads

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// Store is this node's copy of the replicated state.
type Store interface {
	// Leader returns false if no leader is known.
	Leader() (id, addr string, ok bool)
	Transfer(ctx context.Context, id string) error
	// Confirm waits until a majority accepts an entry.
	Confirm(ctx context.Context) error
	// LastWrite returns nil before the first write.
	LastWrite() *raftstore.Confirmation
	// Settled waits until all committed entries are applied, and returns the index.
	Settled(ctx context.Context) (uint64, error)
	// Follows reports whether the state is known to be a prefix of that leader's history.
	Follows(leader storage.Epoch) bool
	Epoch() storage.Epoch
	Applied() uint64
	WaitApplied(ctx context.Context, index uint64) error
}

// Port is the cluster port.
type Port interface {
	ReadIndex(ctx context.Context, addr string) (storage.ReadIndex, error)
}

type Config struct {
	NodeID    string
	Store     Store
	Port      Port          // nil without a cluster port
	Heartbeat time.Duration // Raft's heartbeat timeout; 0 for the default
	Term      func() uint64 // Raft's current term
}

// Guard ensures that this node's state is current before it serves a read. It is safe for concurrent use.
type Guard struct {
	Config
	ctx   context.Context // done when the node stops
	lease lease
	index readIndex
}

// New returns the Guard of a node that runs until ctx is done.
func New(ctx context.Context, c Config) *Guard {
	return &Guard{Config: c, ctx: ctx, lease: lease{confirming: make(chan struct{}, 1)}}
}
