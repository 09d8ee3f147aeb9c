package raftstore

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
)

// barrierRetry is the pause before a new leader repeats a failed barrier.
const barrierRetry = 10 * time.Millisecond

// leadership announces the term in which this node leads with an up-to-date state.
type leadership struct {
	peer     *peer
	terms    chan uint64
	current  atomic.Uint64      // the last term that was announced
	elected  func()             // runs before a new term is announced
	shutdown func() raft.Future // stops Raft
}

// watch converts Raft's notifications to terms. Term 0 means that this node is not the leader.
func (l *leadership) watch() {
	defer close(l.terms)
	for {
		select {
		case <-l.peer.raft.LeaderCh(): // keeps only the last change, which may be older than the announced term
			isAnnounced := l.peer.raft.State() == raft.Leader && l.current.Load() == l.peer.raft.CurrentTerm()
			if isAnnounced {
				continue
			}

			if l.current.Load() != 0 {
				l.announce(0)
			}
			if term, ok := l.awaitEarlierTerms(); ok {
				l.peer.disk.renewAllowance()
				l.elected()
				l.announce(term)
			}
		case <-l.peer.fsm.failed:
			l.announce(0)
			// This node cannot apply entries, so another must lead. Do not wait for the shutdown: it may not finish before Close.
			l.shutdown()
			<-l.peer.closed
			return
		case <-l.peer.closed:
			l.announce(0)
			return
		}
	}
}

// awaitEarlierTerms waits until this leader has applied every entry of earlier terms.
func (l *leadership) awaitEarlierTerms() (term uint64, ok bool) {
	for l.peer.raft.State() == raft.Leader {
		term := l.peer.raft.CurrentTerm()
		// Unlike peer.barrier, this also waits while a disk blocks commits.
		err := l.peer.await(context.Background(), func() error { return l.peer.raft.Barrier(0).Error() })
		if l.peer.fsm.halted() != nil { // a barrier bypasses the state machine
			return 0, false
		}
		if errors.Is(err, storage.ErrClosed) || errors.Is(err, raft.ErrRaftShutdown) {
			return 0, false
		}
		if err != nil {
			time.Sleep(barrierRetry)
			continue
		}

		if last := l.peer.raft.LastIndex(); l.peer.fsm.applied.Load() > last {
			// New entries would look like replays, and be acknowledged without being applied.
			l.peer.fsm.fail(fmt.Errorf("this node is the leader, but its log ends at entry %d, "+
				"although its state machine has already applied entry %d: %w", last, l.peer.fsm.applied.Load(), errCorrupt))
			return 0, false
		}
		return term, true
	}
	return 0, false
}

// announce replaces any unread term. Only watch sends, so the send cannot block.
func (l *leadership) announce(term uint64) {
	l.current.Store(term)

	select {
	case <-l.terms:
	default:
	}
	l.terms <- term
}
