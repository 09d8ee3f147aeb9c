package template

import "sync"

// largeRender is a semaphore that lets one Render at a time exceed maxShared. All workers share the process's memory.
var largeRender = make(chan struct{}, 1)

// slotTurns lets one Render of each namespace wait for largeRender, so that the namespaces take turns.
var slotTurns = namespaceLocks{held: map[string]chan struct{}{}}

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
