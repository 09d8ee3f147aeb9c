package membership

import (
	"context"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
)

// peerReports holds the latest state that each member reported to this active node.
type peerReports struct {
	ownState func(*member.Member) member.PeerState // this node's state

	mu          sync.Mutex
	activeSince time.Time // when this node became active; the last contact of a member that has not responded
	last        map[string]peerReport
}

type peerReport struct {
	member.PeerState
	receivedAt time.Time
	roundTrip  time.Duration
}

func (e *peerReports) reset() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.activeSince = time.Now()
	e.last = map[string]peerReport{}
}

func (e *peerReports) put(id string, st member.PeerState, took time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.last != nil { // nil until the first reset
		e.last[id] = peerReport{st, time.Now(), took}
	}
}

// get returns the last report of id. If there is none, only its time is set, to when this node became active.
func (e *peerReports) get(id string) (peerReport, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	got, ok := e.last[id]
	if !ok {
		got.receivedAt = e.activeSince
	}
	return got, ok
}

// pollMembers polls all members concurrently, for at most a second. It returns their states and this node's.
func (e *peerReports) pollMembers(ctx context.Context, m *member.Member) map[string]member.PeerState {
	var mu sync.Mutex
	var asked sync.WaitGroup
	own := e.ownState(m)
	out := map[string]member.PeerState{own.NodeID: own}

	for _, s := range m.OtherMembers() {
		asked.Go(func() {
			begun := time.Now()
			st, err := m.FetchPeerState(ctx, s.Address)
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
