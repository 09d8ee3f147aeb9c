package raftfix

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Raft's keys for its term, and for the two halves of a vote.
const (
	termKey          = "CurrentTerm"
	voteTermKey      = "LastVoteTerm"
	voteCandidateKey = "LastVoteCand"
)

// logStore is the Log as Raft sees it.
type logStore struct {
	Log
	history  *history
	election electionTimer

	voteTerm uint64 // not stored yet; only Raft's main loop uses it

	// phantom is an index beyond the log that Raft may still count as stored.
	// It is 0, except while Raft handles the first entries after a snapshot.
	phantom atomic.Uint64
	// rewinding is set while Raft handles the entry of inbox.rewind.
	rewinding atomic.Bool
}

// IsMonotonic implements raft.MonotonicLogStore.
func (l *logStore) IsMonotonic() bool { return true }

// SetUint64 postpones a vote's term until Set has stored its candidate.
func (l *logStore) SetUint64(key []byte, value uint64) error {
	if string(key) == voteTermKey {
		l.voteTerm = value
		return nil
	}

	defer l.election.recordWrite(time.Now())
	return l.Log.SetUint64(key, value)
}

// Set stores a vote's candidate before its term. In Raft's order, a crash gives the previous candidate a vote in the new term,
// without a check of its log. In this order, a crash changes only the vote of an earlier term, in which Raft grants no more votes.
func (l *logStore) Set(key, value []byte) error {
	if err := l.Log.Set(key, value); err != nil {
		return err
	}

	if string(key) == voteCandidateKey {
		defer l.election.recordWrite(time.Now())
		return l.Log.SetUint64([]byte(voteTermKey), l.voteTerm)
	}
	return nil
}

// GetLog returns an entry of term 0 for the phantom index.
//
// Raft empties the log when it installs a snapshot, but remembers where the log ended. It then rejects all entries up to there,
// because it cannot read its own. Term 0 conflicts with any entry, so Raft replaces the entries that it remembers.
func (l *logStore) GetLog(index uint64, entry *raft.Log) error {
	if l.isPhantom(index) {
		*entry = raft.Log{Index: index, Type: raft.LogNoop}
		return nil
	}
	return l.Log.GetLog(index, entry)
}

// DeleteRange ends the phantom, before Raft stores a real entry in its place.
func (l *logStore) DeleteRange(from, to uint64) error {
	if l.isPhantom(from) {
		l.phantom.Store(0)
		return nil
	}

	if err := l.Log.DeleteRange(from, to); err != nil {
		return err
	}
	l.history.recordDeleted(from, to)
	return nil
}

func (l *logStore) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs ends the phantom, which Raft did not read if it remembered a shorter log.
func (l *logStore) StoreLogs(entries []*raft.Log) error {
	l.phantom.Store(0)
	if l.rewinding.Load() {
		return nil
	}

	if err := l.Log.StoreLogs(entries); err != nil {
		return err
	}
	l.history.recordStored(entries)
	l.election.reset()
	return nil
}

func (l *logStore) isPhantom(index uint64) bool { return index != 0 && index == l.phantom.Load() }

// termAt returns the term of a stored entry, or 0 if the log does not have it.
func termAt(log Log, index uint64) (uint64, error) {
	var entry raft.Log
	err := log.GetLog(index, &entry)
	if errors.Is(err, raft.ErrLogNotFound) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read log entry %d: %w", index, err)
	}
	return entry.Term, nil
}

// bounds returns the indexes of the first and last entry, or zeros.
func bounds(log Log) (first, last uint64, err error) {
	first, err = log.FirstIndex()
	if err != nil {
		return 0, 0, err
	}

	last, err = log.LastIndex()
	return first, last, err
}

// DropStaleLog empties a log that ends before the snapshot, or contradicts it. Raft does that after it installs a snapshot,
// but a crash can come between the two. Start calls it, and so must whoever reads the log before that.
func DropStaleLog(log Log, snapshots raft.SnapshotStore) error {
	snapshot, err := latestSnapshot(snapshots)
	if err != nil {
		return err
	}

	first, last, err := bounds(log)
	if err != nil {
		return err
	}
	if last == 0 || first > snapshot.index {
		return nil
	}

	term, err := termAt(log, snapshot.index)
	if err != nil {
		return err
	}
	if term == snapshot.term {
		return nil
	}

	if err := log.DeleteRange(first, last); err != nil {
		return fmt.Errorf("empty the log: %w", err)
	}
	return nil
}

// recoveryTermGap is over twice as many terms as a survivor can have missed.
const recoveryTermGap = 100_000

// predatesRecovery reports whether SkipTerms ran between an entry's term and the current one.
func predatesRecovery(entryTerm, currentTerm uint64) bool {
	return entryTerm+recoveryTermGap/2 < currentTerm
}

// SkipTerms raises the stored term for a quorum recovery. The survivors may have missed the last terms, and would use them again.
// Raft and the inbox would then take one history's entries for the other's. known is a term that a new log no longer has.
func SkipTerms(log Log, known uint64) (term uint64, err error) {
	stored, err := log.GetUint64([]byte(termKey))
	if err != nil {
		return 0, fmt.Errorf("read the term: %w", err)
	}

	if err := log.Set([]byte(rivalsKey), []byte("{}")); err != nil { // the owner has overruled them
		return 0, fmt.Errorf("forget the nodes with another history: %w", err)
	}

	term = max(stored, known) + recoveryTermGap
	if err := log.SetUint64([]byte(termKey), term); err != nil {
		return 0, fmt.Errorf("raise the term: %w", err)
	}
	return term, nil
}
