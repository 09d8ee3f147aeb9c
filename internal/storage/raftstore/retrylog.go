package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// A change that must not fail doubles its pause after each try, between these bounds.
// A brief fault then costs little time, and a full disk costs little work.
const (
	firstMendPause   = time.Millisecond
	longestMendPause = time.Second
)

// retryLog is the log as Raft takes it to be: a change of it has happened or
// has not. raft-wal alone is not: after a file that could not be begun it takes
// nothing more, and after an fsync that failed nobody knows what is on the disk,
// not even a second fsync that succeeds.
//
// So after a change that failed the files are opened again, what was never said
// to be stored is cut off (which begins a new file), and the change is made once
// more. Most faults end there; the others reach Raft, and the next change tries
// the same. Until it succeeds, reads go on from the files as they were.
//
// A change whose failure Raft does not survive is tried until it succeeds, or
// until the Store closes: saving the term and the vote; cutting off the end of
// the log; storing what takes the place of an end that was cut off; and storing a
// membership change, which a leader adopts even if the write failed. The node
// is like a paused one meanwhile.
type retryLog struct {
	reopen func() (*wal.WAL, error) // opens the files beside the one that is open
	size   func() (int64, error)    // of all files, in bytes
	meta   io.Closer                // outlives every opening
	logger hclog.Logger
	done   <-chan struct{} // the Store closes

	now     atomic.Pointer[wal.WAL]
	readers sync.RWMutex // keeps mend from closing files that are being read
	recent  recentLog

	failure  atomic.Pointer[logFailure] // of the last attempt to store entries
	retrying atomic.Pointer[logFailure] // of a change that must not fail, until it succeeds
	damage   atomicError                // of a log file or the manifest

	begun atomic.Pointer[time.Time] // when the change under way began; nil: there is none

	mu     sync.Mutex // held by the one change
	broken bool       // now takes nothing more
	cut    bool       // Raft still counts entries that were cut off
	ended  error      // a term was not saved, at the end: nothing may be stored on it
}

// logFailure is a write that has failed.
type logFailure struct {
	err error
	at  time.Time
}

// LastFailure returns nil unless a change is being retried, or the last attempt to store entries has failed.
func (l *retryLog) LastFailure() *logFailure { return cmp.Or(l.retrying.Load(), l.failure.Load()) }

func (l *retryLog) markDamaged(err error) {
	if l.damage.Load() == nil {
		l.logger.Error("a file is damaged; this node is replacing it", "error", err)
	}
	l.damage.Store(err)
}

// newRetryLog opens the log; ctx ends the changes that wait.
func newRetryLog(ctx context.Context, reopen func() (*wal.WAL, error), size func() (int64, error), meta io.Closer, logger hclog.Logger) (*retryLog, error) {
	w, err := reopen()
	if err != nil {
		return nil, err
	}
	l := &retryLog{reopen: reopen, size: size, meta: meta, logger: logger, done: ctx.Done()}
	l.now.Store(w)
	return l, nil
}

// Close implements io.Closer.
func (l *retryLog) Close() error { return errors.Join(l.now.Load().Close(), l.meta.Close()) }

// begin waits until no other change is under way; end must be called after this one.
func (l *retryLog) begin() (end func()) {
	l.mu.Lock()
	now := time.Now() // as it is, so that no jump of the clock counts
	l.begun.Store(&now)
	return func() {
		l.begun.Store(nil)
		l.mu.Unlock()
	}
}

// Busy is for how long the change under way has lasted; 0 if there is none.
func (l *retryLog) Busy() time.Duration {
	begun := l.begun.Load()
	if begun == nil {
		return 0
	}
	return time.Since(*begun)
}

// change makes a change, twice if need be, or until it succeeds if it must.
func (l *retryLog) change(must bool, do func(checkedLog) error) error {
	if l.ended != nil {
		return l.ended
	}
	pause := firstMendPause
	for try := 0; ; try++ {
		err := l.attempt(do)
		switch {
		case err == nil && try > 0:
			l.retrying.Store(nil)
			l.logger.Info("the Raft log is writable again")
			return nil
		case err == nil, try > 0 && !must:
			return err
		case try == 0:
			l.logger.Error("cannot write to the Raft log; retrying in a new file", "error", err)
			continue
		case try%60 == 1:
			l.logger.Error("cannot write to the Raft log; this node is waiting until the log is writable", "error", err)
		}

		l.retrying.Store(&logFailure{err, time.Now()})
		select {
		case <-time.After(pause):
			pause = timing.NextBackoff(pause, firstMendPause, longestMendPause)
		case <-l.done:
			return err
		}
	}
}

func (l *retryLog) attempt(do func(checkedLog) error) error {
	if l.broken {
		if err := l.mend(); err != nil {
			return err
		}
	}
	if err := do(checkedLog{l.now.Load()}); err != nil {
		l.broken = true
		return err
	}
	return nil
}

// mend opens the files again and makes them say what Raft was told.
func (l *retryLog) mend() error {
	old := l.now.Load()
	told, err := old.LastIndex()
	if err != nil {
		return err
	}
	fresh, err := l.reopen()
	if err != nil {
		return fmt.Errorf("raftstore: reopen the log: %w", err)
	}
	last, err := fresh.LastIndex()
	if err == nil && last > told {
		err = checkedLog{fresh}.DeleteRange(told+1, last)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("raftstore: truncate log entries left by a failed write: %w", err), fresh.Close())
	}
	// A log that is shorter now is one whose end was cut off although the cut was
	// reported as failed: then change is about to cut it off again.
	l.readers.Lock()
	l.now.Store(fresh)
	l.readers.Unlock()

	l.broken = false
	if err := old.Close(); err != nil {
		l.logger.Warn("cannot close the old log files", "error", err)
	}
	return nil
}

// read reads from the files as they are.
func (l *retryLog) read(do func(checkedLog) error) error {
	l.readers.RLock()
	defer l.readers.RUnlock()
	return do(checkedLog{l.now.Load()})
}

// StoreLog implements raft.LogStore.
func (l *retryLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (l *retryLog) StoreLogs(entries []*raft.Log) error {
	defer l.begin()()
	changesMembers := slices.ContainsFunc(entries, func(e *raft.Log) bool { return e.Type == raft.LogConfiguration })
	err := l.change(l.cut || changesMembers, func(w checkedLog) error { return w.StoreLogs(entries) })
	l.cut = l.cut && err != nil
	if err != nil {
		l.failure.Store(&logFailure{err, time.Now()})
		return err
	}

	l.failure.Store(nil)
	l.recent.add(entries)
	return nil
}

// DeleteRange implements raft.LogStore.
func (l *retryLog) DeleteRange(from, to uint64) error {
	defer l.begin()()
	last, err := l.now.Load().LastIndex()
	if err != nil {
		return err
	}
	l.recent.clear()
	end := to >= last && from <= last
	l.cut = l.cut || end
	return l.change(end, func(w checkedLog) error { return w.DeleteRange(from, to) })
}

// Set implements raft.StableStore.
func (l *retryLog) Set(key, value []byte) error {
	defer l.begin()()
	return l.change(true, func(w checkedLog) error { return w.Set(key, value) })
}

// SetUint64 implements raft.StableStore. Raft panics when it cannot save the
// term it is in. Where that is because the Store closes it is spared: this node
// votes for nobody and takes no entry in that term, so nothing depends on its
// having known it.
func (l *retryLog) SetUint64(key []byte, value uint64) error {
	defer l.begin()()
	err := l.change(true, func(w checkedLog) error { return w.SetUint64(key, value) })
	if err != nil && string(key) == "CurrentTerm" {
		l.ended = err
		return nil
	}
	return err
}

// Get implements raft.StableStore.
func (l *retryLog) Get(key []byte) (value []byte, err error) {
	err = l.read(func(w checkedLog) error { value, err = w.Get(key); return err })
	return value, err
}

// GetUint64 implements raft.StableStore.
func (l *retryLog) GetUint64(key []byte) (value uint64, err error) {
	err = l.read(func(w checkedLog) error { value, err = w.GetUint64(key); return err })
	return value, err
}

// FirstIndex implements raft.LogStore.
func (l *retryLog) FirstIndex() (index uint64, err error) {
	err = l.read(func(w checkedLog) error { index, err = w.FirstIndex(); return err })
	return index, err
}

// LastIndex implements raft.LogStore.
func (l *retryLog) LastIndex() (index uint64, err error) {
	err = l.read(func(w checkedLog) error { index, err = w.LastIndex(); return err })
	return index, err
}

// GetLog implements raft.LogStore.
func (l *retryLog) GetLog(index uint64, entry *raft.Log) error {
	if e := l.recent.get(index); e != nil {
		*entry = *e
		return nil
	}

	err := l.read(func(w checkedLog) error { return w.GetLog(index, entry) })
	if IsDamage(err) {
		l.markDamaged(fmt.Errorf("damage in entry %d of the Raft log", index))
	}
	return err
}

// Size is what the log takes of the disk, in bytes.
func (l *retryLog) Size() (int64, error) { return l.size() }
