package raftstore

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"

	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// maxAppend is the most entries in one write to the log, one message and
	// one Pebble batch.
	maxAppend = 256
	// maxInflight bounds the bytes of entries that have been accepted and not
	// answered. An entry counts as minWeight at least, so there are never more
	// of them than Raft's queue holds and handing one over never blocks.
	maxInflight = 64 << 20
	minWeight   = maxInflight / maxAppend
	// maxWaiters and maxWaiting bound the writes, and the bytes of their entries,
	// that wait for room in flight; beyond, storage.ErrBusy.
	maxWaiters = 4096
	maxWaiting = 64 << 20
)

// proposals hands entries to Raft in groups, and bounds how many are under way.
type proposals struct {
	peer     *peer
	ending   context.Context     // done once Close waits for nobody any more
	inflight *semaphore.Weighted // the bytes under way
	waiters  atomic.Int64        // writes that wait for inflight
	waiting  atomic.Int64        // the bytes of their entries
	groups   groups
}

// proposal is an entry that waits for its outcome.
type proposal struct {
	entry  []byte
	weight int64 // of inflight, given back when Raft has answered
	index  uint64
	done   chan error // gets the outcome, once
	// applied is Batch.Applied. One goroutine at a time asks Raft for outcomes, in
	// the order of the log, and calls it.
	applied func(version uint64)
}

func newProposals(p *peer, ending context.Context) *proposals {
	out := &proposals{peer: p, ending: ending, inflight: semaphore.NewWeighted(maxInflight)}
	out.groups.commit = out.commit
	return out
}

// propose has entry replicated and applied, when it is its turn, and returns its
// index and what Apply does.
func (p *proposals) propose(ctx context.Context, entry []byte, applied func(uint64)) (index uint64, err error) {
	weight := max(int64(len(entry)), minWeight)
	if err := p.admit(ctx, weight, int64(len(entry))); err != nil {
		return 0, err
	}
	return p.submit(ctx, entry, weight, applied)
}

// admit takes weight of what may be under way, or waits for it, with an entry of
// size bytes, among a bounded crowd.
func (p *proposals) admit(ctx context.Context, weight, size int64) error {
	if p.inflight.TryAcquire(weight) {
		return nil
	}
	defer p.waiters.Add(-1)
	defer p.waiting.Add(-size)
	if n, sum := p.waiters.Add(1), p.waiting.Add(size); n > maxWaiters || sum > maxWaiting {
		return fmt.Errorf("%w: %d writes totaling %d MiB are queued", storage.ErrBusy, n-1, (sum-size)>>20)
	}
	wait, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(p.ending, cancel)() // Close takes all the room and gives none back
	if err := p.inflight.Acquire(wait, weight); err != nil {
		if ctx.Err() == nil {
			return storage.ErrClosed
		}
		return fmt.Errorf("raftstore: wait to write: %w", err)
	}
	return nil
}

// submit hands entry, admitted with weight, to Raft.
func (p *proposals) submit(ctx context.Context, entry []byte, weight int64, applied func(uint64)) (index uint64, err error) {
	if err := p.peer.writable(); err != nil { // closed while waiting
		p.inflight.Release(weight)
		return 0, err
	}
	one := &proposal{entry: entry, weight: weight, applied: applied, done: make(chan error, 1)}
	if brief := p.groups.enqueue(one); ctx.Err() == nil {
		<-brief
		if len(one.done) > 0 {
			return one.result(<-one.done)
		}
	}
	select {
	case err := <-one.done:
		return one.result(err)
	case <-ctx.Done():
		return 0, fmt.Errorf("%w: %w", storage.ErrUnknownOutcome, context.Cause(ctx))
	case <-p.peer.disk.since():
		return 0, fmt.Errorf("%w: %w", storage.ErrUnknownOutcome, errHangs)
	case <-p.peer.closed:
		return 0, fmt.Errorf("%w: %w", storage.ErrUnknownOutcome, storage.ErrClosed)
	}
}

// result turns the error from done into what propose returns.
func (one *proposal) result(err error) (uint64, error) {
	if err != nil {
		return 0, outcome(err)
	}
	return one.index, nil
}

// commit has Raft commit a group and gives every proposal its outcome.
func (p *proposals) commit(group []*proposal) {
	answers := make([]raft.ApplyFuture, len(group))
	for i, one := range group {
		answers[i] = p.peer.raft.Apply(one.entry, 0)
	}
	for i, one := range group {
		err := answers[i].Error()
		p.inflight.Release(one.weight)
		if err == nil {
			err, _ = answers[i].Response().(error)
			one.index = answers[i].Index()
			if err == nil && one.applied != nil {
				one.applied(one.index)
			}
		}
		one.done <- err
	}
}

// outcome turns Raft's answer into storage's: ErrNotLeader only where the entry
// has certainly not entered the log.
func outcome(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, storage.ErrConflict), errors.Is(err, storage.ErrUnknownOutcome):
		return err
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrEnqueueTimeout):
		return fmt.Errorf("%w: %w", storage.ErrNotLeader, err)
	}
	return fmt.Errorf("%w: %w", storage.ErrUnknownOutcome, err)
}
