package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/storage"
)

// A restore is replicated as entries of the log: one that begins it, the pairs in
// pieces, one that ends it. Every node gathers the pairs beside its data and
// changes over when it applies the last entry. So a restore happens on all nodes
// at one index or on none, survives any crash as every write does, and is
// ordered with all of them. (Raft's own Restore changes the leader's state
// before anybody else has it: if that leader dies, the others go on without the
// restore, and hashicorp/raft never notices that its state is another.)

// restorePiece is about the most one entry of a restore holds.
const restorePiece = 1 << 20

// restorer replaces the state of the whole cluster.
type restorer struct {
	running   sync.Mutex // held by the one restore that runs
	proposals *proposals
	reader    Reader
	logger    hclog.Logger
}

// Restore makes what a stream of Backup holds the state of the whole cluster.
// Pairs whose key keep names (nil: none) stay as the running state has them, and
// are ignored in the stream. open returns the stream from its beginning, and is
// called twice: the stream is read to its end and verified before anything
// changes. Every restored pair gets the index of the restore as its version,
// whatever the stream says, so no version of the past reappears.
//
// Writes go on meanwhile; what is acknowledged before Restore returns may be
// replaced by it. Errors: storage.ErrNotLeader, storage.ErrConflict (another
// restore runs or leadership was lost between): nothing changed.
// storage.ErrUnknownOutcome, from the last entry only: it happened or will not.
func (s *Store) Restore(ctx context.Context, open func() (io.Reader, error), keep func(key string) bool) error {
	return s.restorer.restore(ctx, open, keep)
}

// restore does the work of Store.Restore.
func (r *restorer) restore(ctx context.Context, open func() (io.Reader, error), keep func(key string) bool) error {
	if err := r.proposals.peer.writable(); err != nil {
		return err
	}
	if !r.running.TryLock() {
		return fmt.Errorf("%w: another restore is in progress", storage.ErrConflict)
	}
	defer r.running.Unlock()
	if keep == nil {
		keep = func(string) bool { return false }
	}
	if err := r.readStream(open, func([]byte, []byte) error { return nil }); err != nil {
		return fmt.Errorf("raftstore: restore: %w", err)
	}
	return r.staged(ctx, func(id uint64) error {
		count, err := r.sendPairs(ctx, open, id, keep)
		if err != nil {
			return notChanged(err)
		}
		return r.end(ctx, id, count, keep)
	})
}

// staged begins a restore or a merge, and runs send with its ID. If send fails, it frees the space of the staged pairs.
// The next leader does that if this one cannot.
func (r *restorer) staged(ctx context.Context, send func(id uint64) error) error {
	id, err := r.proposals.propose(context.WithoutCancel(ctx), encodeBegin(), nil)
	if err != nil {
		return notChanged(err)
	}
	if err = send(id); err != nil && r.proposals.peer.fsm.staging.Load() == id {
		_, _ = r.proposals.propose(context.WithoutCancel(ctx), encodeAbort(id), nil)
	}
	return err
}

// notChanged is err of an entry that changes nothing by itself.
func notChanged(err error) error {
	if errors.Is(err, storage.ErrUnknownOutcome) {
		return fmt.Errorf("raftstore: the restore was aborted and changed nothing: %w: %v", storage.ErrNotLeader, err)
	}
	return fmt.Errorf("raftstore: the restore changed nothing: %w", err)
}

// readStream gives the pairs of a stream to pair; without an error it was whole.
func (r *restorer) readStream(open func() (io.Reader, error), pair func(key, stored []byte) error) error {
	from, err := open()
	if err != nil {
		return err
	}
	p := newParser(func(key, stored []byte) error {
		if r.proposals.peer.closing.Load() {
			return storage.ErrClosed
		}
		return pair(key, stored)
	})
	if _, err := io.Copy(p, from); err != nil {
		return err
	}
	return p.finish()
}

// sendPairs replicates the pairs of the stream but those that keep names, and
// returns how many.
func (r *restorer) sendPairs(ctx context.Context, open func() (io.Reader, error), id uint64, keep func(string) bool) (count uint64, err error) {
	to := r.newPairSender(id)
	err = r.readStream(open, func(key, stored []byte) error {
		if keep(string(key)) {
			return nil
		}
		return to.add(ctx, key, stored[versionSize:])
	})
	if err != nil {
		return 0, err
	}
	return to.count, to.flush(ctx)
}

// pairSender replicates the pairs of a restore or a merge, many in each entry.
type pairSender struct {
	proposals *proposals
	id, count uint64
	entry     []byte
}

func (r *restorer) newPairSender(id uint64) *pairSender {
	return &pairSender{proposals: r.proposals, id: id, entry: encodePairs(id)}
}

func (p *pairSender) add(ctx context.Context, key, value []byte) error {
	p.count++
	if p.entry = appendPair(p.entry, key, value); len(p.entry) < restorePiece {
		return nil
	}
	return p.flush(ctx)
}

func (p *pairSender) flush(ctx context.Context) error {
	_, err := p.proposals.propose(ctx, p.entry, nil)
	p.entry = encodePairs(p.id) // Raft may still hold the old one
	return err
}

// end sends the last entry while no write is under way, so that the keys
// it names are exactly those to keep.
func (r *restorer) end(ctx context.Context, id, count uint64, keep func(string) bool) error {
	if err := r.proposals.inflight.Acquire(ctx, maxInflight); err != nil {
		return notChanged(err)
	}
	entry, err := r.lastEntry(ctx, id, count, keep)
	if err != nil {
		r.proposals.inflight.Release(maxInflight)
		return notChanged(err)
	}
	if _, err := r.proposals.submit(ctx, entry, maxInflight, nil); err != nil {
		return fmt.Errorf("raftstore: finish the restore: %w", err)
	}
	return nil
}

func (r *restorer) lastEntry(ctx context.Context, id, count uint64, keep func(string) bool) ([]byte, error) {
	entry := encodeEnd(id, count)
	for key, err := range r.reader.Keys(ctx, "", "") {
		if err != nil {
			return nil, err
		}
		if keep(key) {
			entry = appendField(entry, key)
		}
	}
	if len(entry) > storage.MaxBatch {
		return nil, fmt.Errorf("%w: the list of storage keys that the restore must keep is %d bytes long", storage.ErrTooLarge, len(entry))
	}
	return entry, nil
}

// abandon ends what a leader before this one has left unfinished.
func (r *restorer) abandon() {
	if id := r.proposals.peer.fsm.staging.Load(); id != 0 {
		if _, err := r.proposals.propose(context.Background(), encodeAbort(id), nil); err != nil && !r.proposals.peer.closing.Load() {
			r.logger.Warn("cannot clean up a restore that the previous leader left unfinished; the next leader will try again", "error", err)
		}
	}
}
