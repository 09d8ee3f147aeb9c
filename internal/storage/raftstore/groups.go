package raftstore

import (
	"context"
	"runtime"
	"sync"
	"time"
)

// briefWait is how long the writers of a group wait on one shared timer. Most groups end sooner,
// so a writer seldom has to watch its context and the disk.
const briefWait = 20 * time.Millisecond

// groups commits one group of entries at a time; entries that arrive meanwhile form the next group.
// Raft puts a group into one write of the log and one message. So many writers share a sync of the disk,
// and a lone writer waits for nobody. More groups at a time were not faster.
type groups struct {
	commit func(group []*proposal) // gives each its outcome

	mu     sync.Mutex // guards what follows
	queue  []*proposal
	brief  <-chan struct{}    // closed when all of queue have their outcome, or after briefWait
	finish context.CancelFunc // closes brief
	flying bool               // fly runs
	gather gathering
	full   chan struct{} // closed when queue has gather.wanted entries; nil: nobody waits for that
}

// enqueue adds one to the next group, and returns that group's brief.
func (g *groups) enqueue(one *proposal) <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.queue) == 0 {
		brief, finish := context.WithTimeout(context.Background(), briefWait)
		g.brief, g.finish = brief.Done(), finish
	}
	g.queue = append(g.queue, one)
	if g.full != nil && len(g.queue) >= g.gather.wanted {
		close(g.full)
		g.full = nil
	}
	if !g.flying {
		g.flying = true
		go g.fly() // ends when nothing waits; Raft answers every entry, at the latest when it stops
	}
	return g.brief
}

// fly commits one group after the other until nothing waits.
func (g *groups) fly() {
	for {
		runtime.Gosched() // writers that are ready to run join this group
		group, finish := g.take()
		if len(group) == 0 {
			return
		}
		began := time.Now()
		g.commit(group)
		full := g.expect(len(group))
		finish()
		if full != nil {
			g.await(full, patience(time.Since(began)))
		}
	}
}

// take returns the next group, and the func that closes its brief. After an empty group, fly must end.
func (g *groups) take() ([]*proposal, context.CancelFunc) {
	g.mu.Lock()
	defer g.mu.Unlock()
	group := g.queue
	g.queue, g.full, g.flying = nil, nil, len(group) > 0
	return group, g.finish
}

// expect returns a channel that closes when the writers of a committed group are back; nil: the next group does not wait.
func (g *groups) expect(committed int) <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.gather.next(committed, len(g.queue)) {
		g.full = make(chan struct{})
	}
	return g.full
}

// await waits until full is closed, for at most limit.
func (g *groups) await(full <-chan struct{}, limit time.Duration) {
	began := time.Now()
	select {
	case <-full:
	case <-time.After(limit):
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(began) >= limit { // full may have won, because short timers fire late
		g.gather.miss()
	}
}
