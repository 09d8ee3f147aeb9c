package reads

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/storage"
)

// A standby serves linearizable reads with a read index: it gets the index from the leader, and waits until it has
// applied that far. See Ongaro, "Consensus: Bridging Theory and Practice", 2014, §6.4.
//
// The index covers every write acknowledged before the request. The leader first confirms that it still leads (see
// lease), and then waits until it has applied what it committed. A standby may have applied and served those
// entries first, and no later read may return older data.

// lagLimit is how long a read waits for this node to catch up before it is forwarded. Under load, the next entry
// carries the commit index. When idle, Raft sends it only after CommitTimeout, so forwarding is faster.
const lagLimit = time.Millisecond

// followPoll is how often CaughtUp checks whether the leader's first entry has arrived.
const followPoll = 10 * time.Millisecond

// ErrBehind means that this node could not confirm that its state is current.
var ErrBehind = errors.New("node: this node's state may be stale")

// readIndex batches read index requests. Reads that arrive while one is in flight share the next.
type readIndex struct {
	mu    sync.Mutex
	next  *indexRequest // not sent yet; nil if no read is waiting
	asker bool          // the run goroutine is active
}

type indexRequest struct {
	answered chan struct{}
	leader   storage.ReadIndex
	err      error
}

// joinNextRequest returns the next request, which is sent only after this call begins.
func (r *readIndex) joinNextRequest(ask func() (storage.ReadIndex, error)) *indexRequest {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next == nil {
		r.next = &indexRequest{answered: make(chan struct{})}
	}
	q := r.next
	if !r.asker {
		r.asker = true
		go r.run(ask) // exits when no read is waiting; every request has a timeout
	}
	return q
}

func (r *readIndex) run(ask func() (storage.ReadIndex, error)) {
	for {
		r.mu.Lock()
		q := r.next
		r.next = nil
		r.asker = q != nil
		r.mu.Unlock()
		if q == nil {
			return
		}
		q.leader, q.err = ask()
		close(q.answered)
	}
}

// CatchUp returns nil once this standby has every write acknowledged before the call. After an error, ask the leader instead.
func (g *Guard) CatchUp(ctx context.Context) error {
	if g.Port == nil {
		return ErrBehind
	}

	before := g.Store.Applied()
	q := g.index.joinNextRequest(g.askLeader)
	select {
	case <-q.answered:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if q.err != nil {
		return q.err
	}

	// An index means nothing in another history. This node may not have heard yet that its leader was reverted.
	if q.leader.Index < before || !g.Store.Follows(q.leader.Epoch) {
		return ErrBehind
	}
	if g.Store.Applied() >= q.leader.Index {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, lagLimit)
	defer cancel()
	return g.Store.WaitApplied(ctx, q.leader.Index)
}

// CaughtUp is like CatchUp, but waits up to a few seconds.
func (g *Guard) CaughtUp() bool {
	leader, err := g.askLeader()
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(g.ctx, 5*time.Second)
	defer cancel()

	for !g.Store.Follows(leader.Epoch) {
		if !timing.Sleep(ctx, followPoll) {
			return false
		}
	}
	return g.Store.WaitApplied(ctx, leader.Index) == nil
}

// askLeader returns the leader's read index, which covers every write acknowledged or read so far.
func (g *Guard) askLeader() (storage.ReadIndex, error) {
	id, addr, ok := g.Store.Leader()
	if !ok || id == g.NodeID || g.Port == nil {
		return storage.ReadIndex{}, ErrBehind
	}
	return g.Port.ReadIndex(g.ctx, addr)
}
