package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"

	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// maxAppend limits the entries in one log write, one message and one Pebble batch.
	maxAppend = 256
	// maxInflight bounds the bytes of accepted entries without an outcome. Each entry weighs at least minWeight,
	// so they all fit in Raft's queue, and submitting one never blocks.
	maxInflight = 64 << 20
	minWeight   = maxInflight / maxAppend
	// maxWaiters and maxWaitingBytes bound the number and bytes of writes that wait for admission. Further writes get storage.ErrBusy.
	maxWaiters      = 4096
	maxWaitingBytes = 64 << 20
)

// proposals submits entries to Raft in groups, and bounds how many are in flight.
type proposals struct {
	peer         *peer
	ending       context.Context     // done once Close stops waiting for writes
	inflight     *semaphore.Weighted // bytes in flight
	waiters      atomic.Int64        // writes that wait for inflight
	waitingBytes atomic.Int64        // the bytes of their entries
	groups       groups
	lastWrite    atomic.Pointer[Confirmation]
}

// proposal is an entry that waits for its outcome.
type proposal struct {
	entry  []byte
	weight int64 // share of inflight, released when Raft responds
	index  uint64
	done   chan error // receives the outcome once
	// applied is Batch.Applied. One goroutine at a time calls these callbacks, in log order.
	applied func(version uint64)
}

func newProposals(p *peer, ending context.Context) *proposals {
	out := &proposals{peer: p, ending: ending, inflight: semaphore.NewWeighted(maxInflight)}
	out.groups.commit = out.commit
	return out
}

// propose replicates and applies entry, and returns its index. Its errors are those of Apply.
func (p *proposals) propose(ctx context.Context, entry []byte, applied func(uint64)) (index uint64, err error) {
	if err := p.peer.disk.admit(entry, p.peer.commits.fullFollower.Load()); err != nil {
		return 0, err
	}

	weight := max(int64(len(entry)), minWeight)
	if err := p.admit(ctx, weight, int64(len(entry))); err != nil {
		return 0, err
	}
	return p.submit(ctx, entry, weight, applied)
}

// admit acquires weight from inflight. If it must wait, size counts against maxWaitingBytes.
func (p *proposals) admit(ctx context.Context, weight, size int64) error {
	if acquired := p.inflight.TryAcquire(weight); acquired {
		return nil
	}

	waiters := p.waiters.Add(1)
	defer p.waiters.Add(-1)
	waitingBytes := p.waitingBytes.Add(size)
	defer p.waitingBytes.Add(-size)
	if waiters > maxWaiters || waitingBytes > maxWaitingBytes { // both include this write, which the message leaves out
		return fmt.Errorf("%w: %d writes totaling %d MiB are queued", storage.ErrBusy, waiters-1, (waitingBytes-size)>>20)
	}

	wait, cancel := p.peer.commits.untilBlocked(ctx, storage.ErrNotLeader)
	defer cancel()
	stop := context.AfterFunc(p.ending, cancel) // Close acquires all of inflight and never releases it
	defer stop()

	if err := p.inflight.Acquire(wait, weight); err != nil {
		if ctx.Err() == nil && p.ending.Err() != nil {
			return storage.ErrClosed
		}
		return fmt.Errorf("raftstore: wait to write: %w", cmp.Or(ctx.Err(), context.Cause(wait)))
	}
	return nil
}

func (p *proposals) submit(ctx context.Context, entry []byte, weight int64, applied func(uint64)) (index uint64, err error) {
	if err := p.peer.writable(); err != nil { // closed while waiting
		p.inflight.Release(weight)
		return 0, err
	}

	one := &proposal{entry: entry, weight: weight, applied: applied, done: make(chan error, 1)}
	brief := p.groups.enqueue(one)
	if ctx.Err() == nil { // usually avoids the select below: see briefWait
		<-brief
		if len(one.done) > 0 {
			return one.result(<-one.done)
		}
	}

	blocked := p.peer.commits.blocked()
	select {
	case err := <-one.done:
		return one.result(err)
	case <-ctx.Done():
		return 0, fmt.Errorf("%w: %w", storage.ErrUnknownOutcome, context.Cause(ctx))
	case <-blocked.Done():
		return 0, fmt.Errorf("%w: %w", storage.ErrUnknownOutcome, context.Cause(blocked))
	case <-p.peer.closed:
		return 0, fmt.Errorf("%w: %w", storage.ErrUnknownOutcome, storage.ErrClosed)
	}
}

// result converts the error from done to the results of propose.
func (one *proposal) result(err error) (uint64, error) {
	if err != nil {
		return 0, toStorageError(err)
	}
	return one.index, nil
}

// commit applies a group through Raft, and delivers each proposal's outcome.
func (p *proposals) commit(group []*proposal) {
	confirmation := &Confirmation{Begun: time.Now(), Term: p.peer.raft.CurrentTerm()}
	futures := make([]raft.ApplyFuture, len(group))
	for i, one := range group {
		futures[i] = p.peer.raft.Apply(one.entry, 0)
	}

	for i, one := range group {
		err := futures[i].Error()
		p.inflight.Release(one.weight)
		if err != nil {
			one.done <- err
			continue
		}

		err, _ = futures[i].Response().(error) // the state machine's result
		one.index = futures[i].Index()
		if err != nil {
			one.done <- err
			continue
		}

		p.lastWrite.Store(confirmation)
		if one.applied != nil {
			one.applied(one.index)
		}
		one.done <- nil
	}
}

// toStorageError converts a Raft error to a storage error. It returns ErrNotLeader only if the entry certainly is not in the log.
func toStorageError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, storage.ErrConflict), errors.Is(err, storage.ErrUnknownOutcome):
		return err
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout):
		return fmt.Errorf("%w: %w", storage.ErrNotLeader, err)
	}
	return fmt.Errorf("%w: %w", storage.ErrUnknownOutcome, err)
}
