package raftstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
)

// leadership says in which term this node leads with a complete state.
type leadership struct {
	peer     *peer
	notify   chan bool // Raft says whether this node leads
	terms    chan uint64
	elected  func()             // runs before a new term is announced
	shutdown func() raft.Future // stops Raft
}

// watch turns Raft's notices into terms.
func (l *leadership) watch() {
	defer close(l.terms)
	for {
		select {
		case leads := <-l.notify:
			if !leads {
				l.announce(0)
			} else if term, ok := l.settle(); ok {
				l.elected()
				l.announce(term)
			}
		case <-l.peer.fsm.failed:
			l.announce(0)
			// Another node must lead: this one can apply nothing. Raft's answer
			// can come only after Close does, so nobody waits for it.
			l.shutdown()
			<-l.peer.closed
			return
		case <-l.peer.closed:
			l.announce(0)
			return
		}
	}
}

// settle waits until this leader's state holds every entry of earlier terms.
func (l *leadership) settle() (term uint64, ok bool) {
	for l.peer.raft.State() == raft.Leader {
		term := l.peer.raft.CurrentTerm()
		err := l.peer.barrier(context.Background())
		if l.peer.fsm.err() != nil { // a barrier passes by the state machine
			return 0, false
		}
		if last := l.peer.raft.LastIndex(); err == nil && l.peer.fsm.applied.Load() > last {
			// New entries would pass for repetitions, and be answered without being applied.
			l.peer.fsm.fail(fmt.Errorf("this node is the leader, but its log ends at entry %d, although its state machine has already applied entry %d: %w", last, l.peer.fsm.applied.Load(), errCorrupt))
			return 0, false
		}
		if err == nil {
			return term, true
		}
		if errors.Is(err, storage.ErrClosed) || errors.Is(err, raft.ErrRaftShutdown) {
			return 0, false
		}
	}
	return 0, false
}

// announce replaces what nobody has read yet. Only watch sends, so the room it
// makes is its own.
func (l *leadership) announce(term uint64) {
	select {
	case <-l.terms:
	default:
	}
	l.terms <- term
}
