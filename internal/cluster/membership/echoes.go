package membership

import (
	"context"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
)

// echoes holds the latest state that each member reported to this active node.
type echoes struct {
	own func(*member.Member) member.PeerState // this node's state

	mu    sync.Mutex
	since time.Time // when this node became active; the last contact of a member that has not responded
	last  map[string]echo
}

type echo struct {
	member.PeerState
	heard time.Time
	took  time.Duration
}

func (e *echoes) reset() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.since, e.last = time.Now(), map[string]echo{}
}

func (e *echoes) put(id string, st member.PeerState, took time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.last != nil {
		e.last[id] = echo{st, time.Now(), took}
	}
}

func (e *echoes) get(id string) (echo, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	got, ok := e.last[id]
	if !ok {
		got.heard = e.since
	}
	return got, ok
}

// survey polls all members concurrently, for at most a second. It returns their states and this node's.
func (e *echoes) survey(ctx context.Context, m *member.Member) map[string]member.PeerState {
	var mu sync.Mutex
	var asked sync.WaitGroup
	own := e.own(m)
	out := map[string]member.PeerState{own.NodeID: own}
	for _, s := range m.Others() {
		asked.Go(func() {
			begun := time.Now()
			st, err := m.AskState(ctx, s.Address)
			if err != nil || st.NodeID != s.ID {
				return
			}
			e.put(s.ID, st, time.Since(begun))
			mu.Lock()
			out[s.ID] = st
			mu.Unlock()
		})
	}
	asked.Wait()
	return out
}
