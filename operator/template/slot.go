package template

import "sync"

// largeRender is a semaphore that lets one Render at a time exceed maxShared. All workers share the process's memory.
var largeRender = make(chan struct{}, 1)

// namespaceTurns lets one slow or large Render of each namespace run, or wait for largeRender, so that the namespaces take turns.
var namespaceTurns = namespaceLocks{held: map[string]chan struct{}{}}

func (b *budget) acquireTurn() {
	if !b.holdsTurn {
		namespaceTurns.lock(b.namespace)
		b.holdsTurn = true
	}
}

func (b *budget) acquireSlot() {
	if b.slot != nil && !b.holdsSlot {
		b.acquireTurn()
		b.slot <- struct{}{}
		b.holdsSlot = true
	}
}

func (b *budget) release() {
	if b.holdsSlot {
		<-b.slot
	}
	if b.holdsTurn {
		namespaceTurns.unlock(b.namespace)
	}
}

type namespaceLocks struct {
	mu   sync.Mutex
	held map[string]chan struct{} // closed by unlock
}

func (l *namespaceLocks) lock(namespace string) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for l.held[namespace] != nil {
		unlocked := l.held[namespace]
		l.mu.Unlock()
		<-unlocked
		l.mu.Lock()
	}
	l.held[namespace] = make(chan struct{})
}

func (l *namespaceLocks) unlock(namespace string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.held[namespace])
	delete(l.held, namespace)
}
