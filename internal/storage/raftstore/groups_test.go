package raftstore

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// crowd is clients that write to a disk, on the clock of synctest.
type crowd struct {
	clients, writes int
	commit          time.Duration
	think           func(*rand.Rand) time.Duration // before each write
}

// run returns the mean size of a group, and the mean and the longest time of a write, in commits.
func (c crowd) run(t *testing.T, seed uint64) (size, mean, longest float64) {
	synctest.Test(t, func(t *testing.T) {
		var commits atomic.Int64
		g := &groups{commit: func(group []*proposal) {
			commits.Add(1)
			time.Sleep(c.commit)
			for _, one := range group {
				one.done <- nil
			}
		}}
		var mu sync.Mutex
		var clients sync.WaitGroup
		for i := range c.clients {
			clients.Go(func() {
				random := rand.New(rand.NewPCG(seed, uint64(i)))
				for range c.writes {
					time.Sleep(c.think(random))
					began, one := time.Now(), &proposal{done: make(chan error, 1)}
					<-g.enqueue(one)
					<-one.done
					took := float64(time.Since(began)) / float64(c.commit)
					mu.Lock()
					mean, longest = mean+took, max(longest, took)
					mu.Unlock()
				}
			})
		}
		clients.Wait()
		time.Sleep(longestGather)
		synctest.Wait()
		if g.running || len(g.queue) > 0 {
			t.Errorf("after the last write, running is %t and %d entries wait", g.running, len(g.queue))
		}
		all := float64(c.clients * c.writes)
		size, mean = all/float64(commits.Load()), mean/all
	})
	return size, mean, longest
}

// between returns times from low to high, evenly.
func between(low, high time.Duration) func(*rand.Rand) time.Duration {
	return func(r *rand.Rand) time.Duration { return low + time.Duration(r.Int64N(int64(high-low))) }
}

func TestALoneWriterWaitsForNobody(t *testing.T) {
	c := crowd{clients: 1, writes: 100, commit: 5 * time.Millisecond, think: between(0, time.Millisecond)}
	if _, _, longest := c.run(t, 1); longest != 1 {
		t.Errorf("a write took %.2f commits", longest)
	}
}

// Without the wait, each group has half of the writers, and a write takes almost two commits.
func TestBusyWritersShareACommit(t *testing.T) {
	for _, clients := range []int{2, 10, 64} {
		for _, commit := range []time.Duration{2 * time.Millisecond, 50 * time.Millisecond} {
			c := crowd{clients: clients, writes: 100, commit: commit, think: between(commit/20, commit/10)}
			if size, mean, _ := c.run(t, 1); size < 0.95*float64(clients) || mean > 1.1 {
				t.Errorf("%d clients, commits of %s: groups have %.1f entries, and a write takes %.2f commits", clients, commit, size, mean)
			}
		}
	}
}

// Without any wait, such a write takes up to one and a half commits: the rest of the current one, and its own.
func TestIndependentWritersSeldomWait(t *testing.T) {
	const commit = 2 * time.Millisecond
	for seed, think := range []time.Duration{10 * commit, 50 * commit, 200 * commit, 1000 * commit} {
		c := crowd{clients: 64, writes: 300, commit: commit, think: between(0, 2*think)}
		if _, mean, longest := c.run(t, uint64(seed)); mean > 1.55 || longest > 4 {
			t.Errorf("a write every %s: it takes %.2f commits, and at most %.2f", think, mean, longest)
		}
	}
}

func TestTheWaitOnASlowDiskIsBounded(t *testing.T) {
	c := crowd{clients: 8, writes: 50, commit: 100 * longestGather, think: between(0, 1000*longestGather)}
	if _, _, longest := c.run(t, 1); longest > 2.01 {
		t.Errorf("a write took %.2f commits", longest)
	}
}
