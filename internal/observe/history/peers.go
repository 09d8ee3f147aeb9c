package history

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// Peers keeps a copy of each other member's history, so that it outlives that member. Times stay in the member's own clock.
// Copies are bounded by size, not by age, so the last index of a member that died hours ago is still known.
// The zero value is ready, and safe for concurrent use.
type Peers struct {
	mu   sync.Mutex
	byID map[string]peer
}

type peer struct {
	samples   []Sample // never changed in place
	offset    int64    // of its clock from ours, in milliseconds
	lastIndex uint64
	restored  bool
}

func (p *Peers) get(id string) peer {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.byID[id]
}

func (p *Peers) update(id string, change func(*peer)) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.byID == nil {
		p.byID = map[string]peer{}
	}
	c := p.byID[id]
	change(&c)
	p.byID[id] = c
}

// Series returns the copy of a member's history, which the caller must not change.
func (p *Peers) Series(id string) Series {
	c := p.get(id)
	return Series{Now: time.Now().UnixMilli() + c.offset, Samples: c.samples, LastIndex: c.lastIndex}
}

// Add stores what a member has just sent about itself.
func (p *Peers) Add(id string, s Series) {
	p.update(id, func(c *peer) {
		c.offset = s.Now - time.Now().UnixMilli()
		c.lastIndex = cmp.Or(s.LastIndex, c.lastIndex)
		c.samples = union(s.Samples, c.samples, s.Now)
	})
}

// Restore fills gaps in a member's history from a third node's copy, which may be older than ours.
func (p *Peers) Restore(id string, s Series) {
	p.update(id, func(c *peer) {
		now := time.Now().UnixMilli()
		if len(c.samples) == 0 {
			c.offset = s.Now - now
		}
		c.samples = union(c.samples, s.Samples, now+c.offset)
		c.lastIndex = max(c.lastIndex, s.LastIndex)
	})
}

// RestoreOnce calls restore, unless it has already succeeded for that member.
func (p *Peers) RestoreOnce(id string, restore func() bool) {
	if p.get(id).restored {
		return
	}
	if ok := restore(); ok {
		p.update(id, func(c *peer) { c.restored = true })
	}
}

// SetLastIndex records the Raft index that a member has just reported.
func (p *Peers) SetLastIndex(id string, index uint64) {
	p.update(id, func(c *peer) { c.lastIndex = index })
}

// Retain drops the copies of all nodes that are not in ids.
func (p *Peers) Retain(ids []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.byID, func(id string, _ peer) bool { return !slices.Contains(ids, id) })
}

// Restore adds the samples that this node took before it restarted, from another node's copy.
func (r *Recorder) Restore(s Series) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.samples = union(r.samples, s.Samples, time.Now().UnixMilli())
}

// Poll calls collect once in each interval, when all nodes have stored their samples, until ctx is done.
func (r *Recorder) Poll(ctx context.Context, collect func()) {
	for {
		// Wait for the end of the interval, and then for the time that nodes may take to store its sample.
		for _, period := range []time.Duration{r.interval, r.gaugeTimeout()} {
			select {
			case <-ctx.Done():
				return
			case <-timing.NextTick(period):
			}
		}
		collect()
	}
}

// union returns the newest samples of one node, one for each interval. It drops those from before its clock was set back to nowMilli.
func union(preferred, other []Sample, nowMilli int64) []Sample {
	limit := time.UnixMilli(nowMilli).Add(Interval / 2).Unix()
	all := slices.DeleteFunc(slices.Concat(preferred, other), func(s Sample) bool { return s.Time > limit })

	// The sort is stable and CompactFunc keeps the first duplicate, so preferred wins.
	slices.SortStableFunc(all, func(a, b Sample) int { return cmp.Compare(a.Time, b.Time) })
	all = slices.CompactFunc(all, func(a, b Sample) bool { return a.Time == b.Time })
	return slices.Delete(all, 0, max(0, len(all)-capacity))
}
