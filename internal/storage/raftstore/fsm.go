package raftstore

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
)

// chunk is about the most one Pebble batch holds: a Raft batch over it is
// committed in several, each with its own applied index.
const chunk = 4 << 20

// fsm applies committed entries to the state, on Raft's one FSM goroutine.
type fsm struct {
	home   *home
	logger hclog.Logger

	applied  atomic.Uint64 // index of the last entry in the state
	staging  atomic.Uint64 // index of the entry that began the restore under way; 0: none
	replaced atomic.Uint64 // how often the state was replaced as a whole
	settled  atomic.Uint64 // all batches up to this index are in the state

	// paused is the damage that kept an entry from being applied. Later entries are skipped, until the leader's state arrives.
	paused atomicError
	// peer is nil until Raft runs.
	peer atomic.Pointer[peer]

	// overlay holds the versions that the uncommitted Pebble batch gives its keys.
	overlay map[string]uint64
	moved   []storage.Move // keys that appear or vanish with it
	absent  absence        // reset before each commit

	mu      sync.Mutex
	waiting chan struct{} // closed and replaced when applied grows; nil if nobody waits
	failure error
	failed  chan struct{} // closed when failure is set
}

func newFSM(h *home, logger hclog.Logger) (*fsm, error) {
	s, err := h.acquire()
	if err != nil {
		return nil, err
	}
	defer s.release()
	applied, err := s.applied()
	if err != nil {
		return nil, err
	}
	f := &fsm{home: h, logger: logger, overlay: map[string]uint64{}, failed: make(chan struct{})}
	f.applied.Store(applied)
	s.folders.begin(applied)
	now, err := readStaging(s.db)
	if err != nil {
		return nil, err
	}
	f.staging.Store(now.id)
	return f, nil
}

// Apply implements raft.FSM.
func (f *fsm) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch implements raft.BatchingFSM: the answer to an entry is nil or an
// error of storage.
//
// An entry that cannot be decoded or applied stops this node for good: going on
// without it would make its state differ from its peers'. Damage only pauses it, if a peer can repair that.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	out := make([]any, len(logs))
	if f.halted() == nil {
		if err := f.apply(logs, out); err != nil {
			f.halt(err)
		}
	}

	if err := f.halted(); err != nil {
		for i := range out {
			out[i] = fmt.Errorf("%w: %w", storage.ErrUnknownOutcome, err)
		}
	}
	return out
}

// halt pauses or stops the state machine after err.
func (f *fsm) halt(err error) {
	p, damage := f.peer.Load(), f.home.stateDamage()
	if damage == nil || p == nil || p.isOnlyVoter() {
		f.fail(err)
		return
	}

	f.home.current.Load().trouble.markDamaged(damage) // for good
	f.paused.Store(damage)
	f.advance(f.applied.Load()) // wakes those who wait
}

// halted returns why no entries are applied, or nil.
func (f *fsm) halted() error { return cmp.Or(f.err(), f.paused.Load()) }

func (f *fsm) apply(logs []*raft.Log, out []any) error {
	s, err := f.home.acquire()
	if err != nil {
		return err
	}
	defer s.release()
	batch := s.db.NewBatch()
	defer func() { _ = batch.Close() }() // frees memory; Commit has reported
	defer f.absent.reset()
	clear(f.overlay)
	f.moved = nil
	last := f.applied.Load()
	commit := func() error {
		f.absent.reset()
		if last <= f.applied.Load() { // an entry whose checks failed counts too, or a copy of the state would seem to lag
			return nil
		}
		if err := batch.Set(appliedKey, binary.BigEndian.AppendUint64(nil, last), nil); err != nil {
			return err
		}
		if err := f.commit(s, batch, last); err != nil {
			return fmt.Errorf("raftstore: apply entry %d: %w", last, err)
		}
		f.advance(last)
		return nil
	}
	for i, l := range logs {
		if l.Type != raft.LogCommand || l.Index <= last { // already in the state: a replay
			continue
		}
		if len(l.Data) > 0 && l.Data[0] == restoreVersion {
			if err := commit(); err != nil {
				return err
			}
			answer, err := f.restore(s, l.Data, l.Index)
			if err != nil {
				return fmt.Errorf("raftstore: restore at entry %d: %w", l.Index, err)
			}
			if answer != nil {
				out[i] = answer
			}
			_ = batch.Close()
			batch = s.db.NewBatch()
			last = l.Index
			continue
		}
		answer, err := f.applyEntry(s, batch, l)
		if err != nil {
			return err
		}
		if answer != nil {
			out[i] = answer
		}
		last = l.Index

		marker, isMarker := decodeMarker(l.Data)
		if isMarker || batch.Len() > chunk {
			if err := commit(); err != nil {
				return err
			}
			_ = batch.Close()
			batch = s.db.NewBatch()
		}
		if isMarker {
			if err := f.home.beginDigest(s, l.Index, marker); err != nil {
				return fmt.Errorf("raftstore: begin the digest at entry %d: %w", l.Index, err)
			}
		}
	}
	return commit()
}

// commit makes batch, with the entries up to last, part of the state.
func (f *fsm) commit(s *state, batch *pebble.Batch, last uint64) error {
	err := s.folders.change(f.moved, last, func() error {
		return s.known.change(f.overlay, func() error { return batch.Commit(pebble.NoSync) })
	})
	clear(f.overlay)
	f.moved = nil
	return err
}

// applyEntry adds what l writes to batch. Its answer is storage.ErrConflict if a check
// does not hold.
func (f *fsm) applyEntry(s *state, batch *pebble.Batch, l *raft.Log) (answer, err error) {
	entry, err := decodeEntry(l.Data)
	if err != nil {
		return nil, fmt.Errorf("raftstore: entry %d: %w", l.Index, err)
	}
	if err := f.check(s, entry.Checks); errors.Is(err, storage.ErrConflict) {
		return err, nil
	} else if err != nil {
		return nil, fmt.Errorf("raftstore: check entry %d: %w", l.Index, err)
	}
	if err := f.write(batch, s.place.Load().prefix, entry, l.Index); err != nil {
		return nil, fmt.Errorf("raftstore: apply entry %d: %w", l.Index, err)
	}
	return nil, nil
}

// check compares checks with the state and what the batch has done to it.
func (f *fsm) check(s *state, checks []storage.Check) error {
	for _, c := range checks {
		version, ok := f.overlay[c.Key]
		var err error
		switch {
		case ok:
		case c.Version == 0:
			version, err = f.absent.version(s, c.Key)
		default:
			version, err = s.version(c.Key)
		}
		if err != nil {
			return err
		}
		if version != c.Version {
			return storage.ErrConflict
		}
	}
	return nil
}

// write adds the writes of an entry whose checks hold.
func (f *fsm) write(batch *pebble.Batch, at byte, entry storage.Batch, index uint64) error {
	version := binary.BigEndian.AppendUint64(nil, index)
	for _, w := range entry.Writes {
		if moves(entry.Checks, w) {
			f.moved = append(f.moved, storage.Move{Key: w.Key, Gone: w.Delete})
		}
		if w.Delete {
			op := batch.DeleteDeferred(1 + len(w.Key))
			op.Key[0] = at
			copy(op.Key[1:], w.Key)
			if err := op.Finish(); err != nil {
				return err
			}
			f.overlay[w.Key] = 0
			continue
		}
		if err := setDeferred(batch, at, w.Key, version, w.Value); err != nil {
			return err
		}
		f.overlay[w.Key] = index
	}
	return nil
}

// moves says whether the key of w may appear or vanish. checks hold, and ascend if a
// transaction made them: those that do not are not all found.
func moves(checks []storage.Check, w storage.Write) bool {
	i, found := slices.BinarySearchFunc(checks, w.Key, func(c storage.Check, key string) int { return strings.Compare(c.Key, key) })
	return !found || w.Delete == (checks[i].Version != 0)
}

// Snapshot implements raft.FSM.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	if err := f.halted(); err != nil {
		return nil, err
	}
	if f.home.sending.needsLog() {
		return nil, raft.ErrNothingNewToSnapshot // Raft retries soon; raftLogger drops its error message
	}
	s, err := f.home.acquire()
	if err != nil {
		return nil, err
	}
	return point{s}, nil
}

// point is the state at the moment of a snapshot, or later: see snapshots.
type point struct{ state *state }

// Persist makes the state durable, after which the log before it may go.
func (p point) Persist(to raft.SnapshotSink) error {
	applied, err := p.state.applied()
	if err != nil {
		return err
	}

	sink := to.(*sink)
	if err := sink.home.flush(p.state); err != nil {
		return fmt.Errorf("raftstore: flush the state: %w", err)
	}
	sink.flushed, sink.applied = p.state, applied
	return nil
}

// Release implements raft.FSMSnapshot.
func (p point) Release() { p.state.release() }

// Restore implements raft.FSM: it switches to the state a leader has sent.
func (f *fsm) Restore(from io.ReadCloser) error {
	for {
		w, ok := from.(raft.ReadCloserWrapper)
		if !ok {
			break
		}
		from = w.WrappedReadCloser()
	}
	received, ok := from.(*staged)
	if !ok {
		return errors.New("raftstore: cannot restore, because no state was received")
	}
	if first := received.take(); !first {
		return errors.New("raftstore: cannot restore, because the received state was discarded")
	}

	restore, err := readStaging(received.state.db)
	if err != nil {
		f.home.discard(received.state)
		return err
	}

	received.state.folders.begin(received.applied)
	if err := f.home.switchTo(received.state, received.applied, received.meta.Load()); err != nil {
		received.state.release()
		f.fail(err)
		return err
	}
	f.staging.Store(restore.id)
	f.settled.Store(0)
	f.paused.Store(nil)
	f.replaced.Add(1)
	f.advance(received.applied)
	return nil
}

// advance makes index known as applied and wakes who waits for it.
func (f *fsm) advance(index uint64) {
	f.applied.Store(index)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.waiting != nil {
		close(f.waiting)
		f.waiting = nil
	}
}

// next is closed when applied has grown.
func (f *fsm) next() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.waiting == nil {
		f.waiting = make(chan struct{})
	}
	return f.waiting
}

// fail stops the state machine for good.
func (f *fsm) fail(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failure != nil {
		return
	}
	f.failure = err
	f.logger.Error("the state machine has stopped; this node cannot apply any more entries", "error", err)
	close(f.failed)
}

func (f *fsm) err() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failure
}
