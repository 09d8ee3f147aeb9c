package raftstore

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage/raftfix"
)

// snapshots is Raft's view of home: it records where the log may begin instead
// of keeping copies, because Pebble's flushed state is the snapshot.
//
// A stream made from it may hold entries later than meta.Index says: it is read
// from the state as it is when a follower needs it. That is right, because
//   - the state holds only committed entries, so every node that ever applies
//     those indices applies the same entries;
//   - the stream carries the applied index, and the receiver's state machine
//     skips entries up to it when Raft feeds it from meta.Index+1 on;
//   - configuration entries are not skipped: Raft itself reads them from the
//     log from meta.Index+1 on;
//   - the receiver cannot become leader and give an index in that range to an
//     entry of its own: the committed entries are on a quorum that denies its
//     vote until its log holds them.
type snapshots struct{ home *home }

// List implements raft.SnapshotStore.
func (s snapshots) List() ([]*raft.SnapshotMeta, error) {
	meta, st, err := s.home.snapshot()
	if err != nil {
		return nil, err
	}
	st.release()
	if meta == nil {
		return nil, nil
	}
	return []*raft.SnapshotMeta{meta}, nil
}

// Open implements raft.SnapshotStore: the staged state of that id, or else the
// current state as a stream (a later one than asked for serves as well).
func (s snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if staged := s.home.stagedAs(id); staged != nil {
		return staged.meta.Load(), staged, nil
	}

	recorded, st, err := s.home.snapshot()
	if err != nil {
		return nil, nil, err
	}
	if recorded == nil {
		st.release()
		return nil, nil, errors.New("raftstore: no snapshot")
	}

	stream, size, err := s.home.export(st)
	if err != nil {
		return nil, nil, err
	}

	meta := *recorded
	meta.Size = size
	return &meta, stream, nil
}

// export returns s as a stream for a follower, and takes over the caller's hold on s.
func (h *home) export(s *state) (io.ReadCloser, int64, error) {
	if h.verdict.Load().SuspectSince != 0 {
		s.release()
		return nil, 0, errUnconfirmed
	}

	r, size, err := newStateReader(s, &h.closing)
	if err != nil {
		return nil, 0, err
	}
	r.sent = h.sending.begin()

	// A restore may need this very follower to finish or abort.
	staged, err := r.includeStaged()
	if err != nil {
		return nil, 0, errors.Join(err, r.Close())
	}
	return r, size + staged, nil
}

// SetPeers implements raftfix.Snapshots.
func (snapshots) SetPeers(to raft.SnapshotSink, peers []byte) { to.(*sink).meta.Peers = peers }

// Create implements raft.SnapshotStore.
func (s snapshots) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	return &sink{home: s.home, meta: &raft.SnapshotMeta{
		Version: version, ID: fmt.Sprintf("%d-%d", term, index), Index: index, Term: term,
		Configuration: configuration, ConfigurationIndex: configurationIndex,
	}}, nil
}

// Receive implements raftfix.Snapshots. It builds a durable state from a leader's stream, beside the current one.
func (s snapshots) Receive(stream io.Reader) (raftfix.Received, error) {
	if err := s.home.hasRoomForSnapshot(); err != nil {
		return nil, err
	}

	st, err := s.home.stage()
	if err != nil {
		return nil, err
	}

	w := newStateWriter(st)
	if err := w.fill(roomReader{stream, s.home}); err != nil {
		w.abandon()
		s.home.discard(st)
		return nil, err
	}
	return &staged{home: s.home, state: st, applied: w.applied, contradicted: s.home.findContradicted(st)}, nil
}

// sink carries no data. It records a snapshot for the local state, once that is flushed, or else for the staged one.
type sink struct {
	home    *home
	meta    *raft.SnapshotMeta
	flushed *state // set by point.Persist
	applied uint64 // of flushed
}

// ID implements raft.SnapshotSink.
func (s *sink) ID() string { return s.meta.ID }

// Write implements io.Writer.
func (s *sink) Write([]byte) (int, error) {
	return 0, errors.New("raftstore: a snapshot's data must go to Receive")
}

// Close implements raft.SnapshotSink. A staged state becomes the current one only in fsm.Restore.
func (s *sink) Close() error {
	if s.flushed != nil {
		return s.home.record(s.flushed, s.meta, s.applied)
	}

	st := s.home.staged.Load()
	if st == nil {
		return errors.New("raftstore: no snapshot was received")
	}
	st.meta.Store(s.meta)
	return nil
}

// Cancel implements raft.SnapshotSink.
func (s *sink) Cancel() error { return nil }

// staged is a received state that is complete and durable, but not in use. As a reader it is empty: fsm.Restore takes the state itself.
type staged struct {
	home    *home
	state   *state
	applied uint64
	meta    atomic.Pointer[raft.SnapshotMeta] // set by sink.Close
	taken   atomic.Bool                       // by fsm.Restore or Discard

	contradicted *state // the state that was current on arrival, if it is from another history
}

func (*staged) Read([]byte) (int, error) { return 0, io.EOF }
func (*staged) Close() error             { return nil }

// Applied implements raftfix.Received.
func (s *staged) Applied() uint64 { return s.applied }

// ContradictsState implements raftfix.Received. Another snapshot may have replaced the state since this one arrived.
func (s *staged) ContradictsState() bool {
	return s.contradicted != nil && s.contradicted == s.home.current.Load()
}

// Offer implements raftfix.Received.
func (s *staged) Offer() { s.home.staged.Store(s) }

// Discard implements raftfix.Received.
func (s *staged) Discard() {
	if first := s.take(); first {
		s.home.discard(s.state)
	}
}

// take withdraws the offer, and reports whether the caller now owns the state.
func (s *staged) take() bool {
	s.home.staged.CompareAndSwap(s, nil)
	return !s.taken.Swap(true)
}

// stagedAs returns the staged state if Raft has given it that snapshot ID.
func (h *home) stagedAs(id string) *staged {
	s := h.staged.Load()
	if s == nil {
		return nil
	}

	if meta := s.meta.Load(); meta == nil || meta.ID != id {
		return nil
	}
	return s
}
