package raftstore

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/strongroom/strongroom/internal/storage"
)

// stateReader is the stream of one Pebble snapshot: no second copy of the data
// is ever made.
type stateReader struct {
	state   *state
	snap    *pebble.Snapshot
	place   place
	applied uint64
	staging staging // if set, its pairs follow the data
	iter    *pebble.Iterator
	sum     hash.Hash
	buf     bytes.Buffer
	count   uint64
	valid   bool // iter stands on a pair
	ended   bool
	err     error
	stop    *atomic.Bool // ends it early
	sent    func(bool)   // called by Close: whether all was read; nil for nothing
}

// openStateReader takes a snapshot of s, and takes over the caller's hold on s. Call begin before reading.
func openStateReader(s *state, stop *atomic.Bool) (_ *stateReader, err error) {
	r := &stateReader{state: s, snap: s.db.NewSnapshot(), sum: sha256.New(), stop: stop}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.Close())
		}
	}()

	if r.applied, err = readApplied(r.snap); err != nil {
		return nil, err
	}
	if r.place, err = readPlace(r.snap); err != nil {
		return nil, err
	}

	lower, upper := r.place.bounds("", "")
	if r.iter, err = r.snap.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper}); err != nil {
		return nil, fmt.Errorf("raftstore: iterate: %w", err)
	}
	return r, nil
}

// newStateReader is like openStateReader, but the stream is ready to read. size is its exact length, which Raft's
// transport announces first, so the data is read twice.
func newStateReader(s *state, stop *atomic.Bool) (_ *stateReader, size int64, err error) {
	r, err := openStateReader(s, stop)
	if err != nil {
		return nil, 0, err
	}

	size, err = r.measure(r.place)
	if err != nil {
		return nil, 0, errors.Join(err, r.Close())
	}

	r.begin()
	return r, int64(streamHeader+streamFooter) + size, nil
}

// includeStaged adds what a restore in progress has staged, and returns by how much the stream grows. Call it before Read.
func (r *stateReader) includeStaged() (size int64, err error) {
	r.staging, err = readStaging(r.snap)
	if err != nil || r.staging.id == 0 {
		return 0, err
	}

	size, err = r.measure(place{prefix: r.place.other()})
	return 1 + stagingSize + size, err
}

// measure returns the size of the records for the pairs in one place.
func (r *stateReader) measure(at place) (size int64, err error) {
	lower, upper := at.bounds("", "")
	iter, err := r.snap.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper})
	if err != nil {
		return 0, fmt.Errorf("raftstore: measure the state: %w", err)
	}
	defer iter.Close()

	for ok := iter.First(); ok; ok = iter.Next() {
		v, err := iter.ValueAndErr()
		if err != nil {
			return 0, fmt.Errorf("raftstore: measure the state: %w", err)
		}
		if r.stop.Load() {
			return 0, storage.ErrClosed
		}

		k := len(iter.Key()) - 1
		size += int64(1 + uvarintLen(k) + k + uvarintLen(len(v)) + len(v))
	}

	if err := iter.Error(); err != nil {
		return 0, fmt.Errorf("raftstore: measure the state: %w", err)
	}
	return size, nil
}

// begin emits the header, and moves to the first pair.
func (r *stateReader) begin() {
	r.valid = r.iter.First()
	r.emit(binary.BigEndian.AppendUint64([]byte(streamMagic), r.applied))
}

// beginStaged moves from the end of the data to the first staged pair.
func (r *stateReader) beginStaged() {
	r.emit(append([]byte{recordStaging}, r.staging.encode()...))
	r.staging = staging{}

	r.place = place{prefix: r.place.other()} // without a floor, version 0 stays 0
	r.iter.SetBounds(r.place.bounds("", ""))
	r.valid = r.iter.First()
}

func (r *stateReader) emit(b []byte) {
	r.sum.Write(b)
	r.buf.Write(b)
}

// Read implements io.Reader.
func (r *stateReader) Read(p []byte) (int, error) {
	for r.buf.Len() == 0 && r.err == nil {
		r.fill()
	}
	if r.buf.Len() == 0 {
		return 0, r.err
	}
	return r.buf.Read(p)
}

// fill emits the next 64 KiB or more.
func (r *stateReader) fill() {
	if r.ended {
		r.err = io.EOF
		return
	}
	if r.stop.Load() {
		r.err = storage.ErrClosed
		return
	}

	var head []byte
	for r.valid && r.buf.Len() < 64<<10 {
		k := r.iter.Key()[1:]
		version, value, err := r.pair()
		if err != nil {
			r.err = fmt.Errorf("raftstore: stream the state: %w", err)
			return
		}

		head = binary.AppendUvarint(append(head[:0], recordPair), uint64(len(k)))
		head = binary.AppendUvarint(append(head, k...), uint64(versionSize+len(value)))
		head = binary.BigEndian.AppendUint64(head, version)
		r.emit(head)
		r.emit(value)
		r.count++
		r.valid = r.iter.Next()
	}

	if r.valid {
		return
	}
	if err := r.iter.Error(); err != nil {
		r.err = fmt.Errorf("raftstore: stream the state: %w", err)
		return
	}
	if r.staging.id != 0 {
		r.beginStaged()
		return
	}

	r.emit(binary.BigEndian.AppendUint64([]byte{recordEnd}, r.count))
	r.buf.Write(r.sum.Sum(nil))
	r.ended = true
}

// pair returns the version and the value at the iterator.
func (r *stateReader) pair() (version uint64, value []byte, err error) {
	stored, err := r.iter.ValueAndErr()
	if err != nil {
		return 0, nil, err
	}
	if len(stored) < versionSize {
		return 0, nil, fmt.Errorf("a stored value is too short (%d bytes): %w", len(stored), errCorrupt)
	}
	return r.place.version(binary.BigEndian.Uint64(stored)), stored[versionSize:], nil
}

// Close gives the Pebble snapshot and the state back.
func (r *stateReader) Close() error {
	if r.state == nil {
		return nil
	}
	var err error
	if r.iter != nil {
		err = r.iter.Close()
	}
	err = errors.Join(err, r.snap.Close())
	r.state.release()
	r.state = nil
	if r.sent != nil {
		r.sent(r.ended)
	}
	return err
}

// stateWriter fills an empty state from a stream. The state is valid only after fill has succeeded.
type stateWriter struct {
	*parser
	state  *state
	batch  *pebble.Batch
	prefix byte // of the next pair
}

func newStateWriter(s *state) *stateWriter {
	w := &stateWriter{state: s, batch: s.db.NewBatch(), prefix: firstPrefix}
	w.parser = newParser(w.put)
	w.parser.staging = w.beginStaged
	return w
}

func (w *stateWriter) beginStaged(record []byte) error {
	w.prefix = secondPrefix
	return w.batch.Set(stagingKey, record, nil)
}

func (w *stateWriter) put(key, stored []byte) error {
	if err := setDeferred(w.batch, w.prefix, key, stored); err != nil {
		return fmt.Errorf("raftstore: store a received snapshot: %w", err)
	}
	if w.batch.Len() > 1<<20 {
		return w.commit()
	}
	return nil
}

// setDeferred adds prefix+key = the values, one after the other, to b.
func setDeferred[K string | []byte](b *pebble.Batch, prefix byte, key K, values ...[]byte) error {
	n := 0
	for _, v := range values {
		n += len(v)
	}
	op := b.SetDeferred(1+len(key), n)
	op.Key[0] = prefix
	copy(op.Key[1:], key)
	at := 0
	for _, v := range values {
		at += copy(op.Value[at:], v)
	}
	return op.Finish()
}

func (w *stateWriter) commit() error {
	if err := w.batch.Commit(pebble.NoSync); err != nil {
		return fmt.Errorf("raftstore: store a received snapshot: %w", err)
	}
	w.batch = w.state.db.NewBatch()
	return nil
}

// fill reads a stream, checks that it was whole, and makes the state durable.
func (w *stateWriter) fill(stream io.Reader) error {
	if _, err := io.Copy(w, stream); err != nil {
		return err
	}
	if err := w.parser.finish(); err != nil {
		return err
	}
	if err := w.batch.Set(appliedKey, binary.BigEndian.AppendUint64(nil, w.applied), nil); err != nil {
		return fmt.Errorf("raftstore: store a received snapshot: %w", err)
	}
	if err := w.commit(); err != nil {
		return err
	}
	w.abandon()
	if err := w.state.db.Flush(); err != nil {
		return fmt.Errorf("raftstore: flush a received snapshot: %w", err)
	}
	return nil
}

// abandon frees the batch; the state stays the caller's.
func (w *stateWriter) abandon() {
	if w.batch != nil {
		_ = w.batch.Close() // uncommitted or empty: nothing to lose
		w.batch = nil
	}
}

// Backup is the stream of a node's state as of one moment, to be read to its end
// and closed; reading fails once ctx of its making has ended.
type Backup struct {
	Index uint64 // of the last batch in it
	Term  uint64 // Raft's, when it was made
	Size  int64  // its exact length in bytes

	ctx    context.Context
	stream *stateReader
}

// Backup begins a stream of this node's own state, which on the leader holds
// everything acknowledged. A state stays on the disk until its streams are closed.
func (s *Store) Backup(ctx context.Context) (*Backup, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("raftstore: back up: %w", err)
	}
	st, err := s.home.acquire()
	if err != nil {
		return nil, err
	}
	r, size, err := newStateReader(st, &s.home.closing)
	if err != nil {
		return nil, err
	}
	return &Backup{Index: r.applied, Term: s.raft.CurrentTerm(), Size: size, ctx: ctx, stream: r}, nil
}

// Read implements io.Reader. io.EOF means that the stream was whole.
func (b *Backup) Read(p []byte) (int, error) {
	if err := b.ctx.Err(); err != nil {
		return 0, fmt.Errorf("raftstore: back up: %w", err)
	}
	return b.stream.Read(p)
}

// Close implements io.Closer.
func (b *Backup) Close() error { return b.stream.Close() }
