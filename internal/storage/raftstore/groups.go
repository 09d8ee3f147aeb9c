package raftstore

import (
	"context"
	"runtime"
	"sync"
	"time"
)

// briefWait is how long a group's writers wait on one shared timer. Most groups finish sooner,
// so a writer rarely has to select on its context and the disk.
const briefWait = 20 * time.Millisecond

// groups implements group commit: entries that arrive during one commit form the next group.
// Raft puts a group into one log write and one message, so concurrent writers share an fsync, and a lone writer does not wait.
// Committing several groups at once was not faster.
type groups struct {
	commit func(group []*proposal) // delivers each proposal's outcome

	mu      sync.Mutex // guards what follows
	queue   []*proposal
	brief   <-chan struct{}    // closed when every proposal in queue has its outcome, or after briefWait
	finish  context.CancelFunc // closes brief
	running bool               // whether commitQueued is running
	gather  batchDelay
	full    chan struct{} // closed when queue has gather.wanted entries; nil unless commitQueued waits for that
}

// enqueue adds a proposal to the next group, and returns that group's brief channel.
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

	if !g.running {
		g.running = true
		go g.commitQueued() // exits when the queue is empty, unless Raft shuts down with one of its entries queued
	}
	return g.brief
}

// commitQueued commits groups until the queue is empty.
func (g *groups) commitQueued() {
	for {
		runtime.Gosched() // writers that are ready to run join this group
		group, finish := g.dequeue()
		if len(group) == 0 {
			return
		}

		began := time.Now()
		g.commit(group)
		full := g.expectWriters(len(group))
		finish()
		if full != nil {
			g.await(full, maxGroupWait(time.Since(began)))
		}
	}
}

// dequeue returns the next group, and the function that closes its brief channel. After an empty group, commitQueued must exit.
func (g *groups) dequeue() ([]*proposal, context.CancelFunc) {
	g.mu.Lock()
	defer g.mu.Unlock()

	group := g.queue
	g.queue = nil
	g.full = nil
	g.running = len(group) > 0
	return group, g.finish
}

// expectWriters returns a channel that closes when the committed group's writers write again, or nil if the next group does not wait.
func (g *groups) expectWriters(committed int) <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.gather.planWait(committed, len(g.queue)) {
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
		g.gather.backOff()
	}
}
