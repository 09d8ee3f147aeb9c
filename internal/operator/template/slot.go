package template

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// maxBlockingTime is the wall time for which a Render may keep another namespace waiting for largeRender.
// maxTime does not bound that wait, because a tenant's other resources can slow its own Render down.
const maxBlockingTime = 10 * time.Second

var errBlocksOthers = fmt.Errorf("rendering delays other namespaces for longer than %s: "+
	"simplify the templates, or give the operator more CPU", maxBlockingTime)

// largeRender is a semaphore that lets one Render at a time exceed maxShared. All workers share the process's memory.
var largeRender = make(chan struct{}, 1)

// slotWaiters counts the Renders that wait for largeRender.
var slotWaiters atomic.Int32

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
		slotWaiters.Add(1)
		b.slot <- struct{}{}
		slotWaiters.Add(-1)
		b.holdsSlot = true
	}
}

// chargeBlocking fails once another namespace has waited too long for the slot that b holds.
func (b *budget) chargeBlocking() error {
	if !b.holdsSlot || slotWaiters.Load() == 0 {
		return nil
	}

	if b.blockingSince.IsZero() {
		b.blockingSince = time.Now()
	}
	if time.Since(b.blockingSince) > maxBlockingTime {
		return errBlocksOthers
	}
	return nil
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
