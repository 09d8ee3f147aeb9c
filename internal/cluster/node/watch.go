package node

import "sync"

// Condition is the part of a node's state that determines its role. It rarely changes.
type Condition struct {
	Initialized bool
	Sealed      bool
	Active      bool
	ServesReads bool // an unsealed standby that serves reads itself
}

// watch holds the last published condition, and wakes those who wait for a change.
type watch struct {
	mu      sync.Mutex
	last    Condition
	changed chan struct{}
}

// Watch returns the node's condition, and a channel that is closed when it changes.
func (n *Node) Watch() (Condition, <-chan struct{}) {
	n.watch.mu.Lock()
	defer n.watch.mu.Unlock()
	return n.watch.last, n.watch.changed
}

func (n *Node) condition() Condition {
	c := Condition{Sealed: true}
	m := n.member.Load()
	if m == nil {
		_, invited := n.Joiner.Invitation()
		c.Initialized = invited || n.config.Volume.Notice() != nil // the cluster exists, or Vault's data does
		return c
	}
	c.Initialized, c.Sealed = true, m.Barrier.Sealed()
	c.Active = n.isActive(m) && !c.Sealed
	c.ServesReads = n.Reader() != nil && !c.Active && !c.Sealed
	return c
}

// notifyWatchers wakes the watchers if the condition has changed.
func (n *Node) notifyWatchers() {
	w := &n.watch
	w.mu.Lock()
	defer w.mu.Unlock()

	if now := n.condition(); now != w.last {
		w.last = now
		close(w.changed)
		w.changed = make(chan struct{})
	}
}
