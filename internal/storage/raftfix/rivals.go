package raftfix

import (
	"encoding/json"
	"sync"

	"github.com/hashicorp/raft"
)

// rivalsKey holds a rivalSet as a JSON object.
const rivalsKey = "Rivals"

// rivalSet has the nodes that last showed another history than this node's, as its leader or as its follower.
// Unlike a census, it outlasts a term and a restart, because such a node may be down afterwards.
type rivalSet struct {
	mu      sync.Mutex
	rivals  map[raft.ServerID]rival
	changed chan struct{}
}

type rival struct {
	IsHidden bool   `json:"hidden"` // only the data shows the fork: the timelines match
	seenAt   uint64 // this node's last index when it saw the other history
}

// loadRivals ignores errors, because the key is usually missing, and stores report that in different ways.
func loadRivals(log raft.StableStore, lastIndex uint64) *rivalSet {
	var stored map[raft.ServerID]rival
	encoded, _ := log.Get([]byte(rivalsKey))
	_ = json.Unmarshal(encoded, &stored)

	s := &rivalSet{rivals: map[raft.ServerID]rival{}, changed: make(chan struct{}, 1)}
	for id, r := range stored {
		r.seenAt = lastIndex
		s.rivals[id] = r
	}
	return s
}

// storeChanges runs until stopped is closed. It keeps the other methods from waiting for the disk.
func (s *rivalSet) storeChanges(log raft.StableStore, stopped <-chan struct{}) {
	for {
		select {
		case <-s.changed:
		case <-stopped:
			return
		}

		s.mu.Lock()
		encoded, _ := json.Marshal(s.rivals) // cannot fail
		s.mu.Unlock()
		_ = log.Set([]byte(rivalsKey), encoded) // retries until the node stops
	}
}

func (s *rivalSet) markChanged() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

func (s *rivalSet) add(id raft.ServerID, r rival) {
	s.mu.Lock()
	defer s.mu.Unlock()

	before, found := s.rivals[id]
	s.rivals[id] = r
	if !found || before.IsHidden != r.IsHidden {
		s.markChanged()
	}
}

// recordMatchingTimeline removes a node, unless its timeline has never shown the fork.
func (s *rivalSet) recordMatchingTimeline(id raft.ServerID) {
	s.removeIf(id, func(r rival) bool { return !r.IsHidden })
}

// recordEqual removes a node that has this node's data at index, unless the histories may have parted after that index.
func (s *rivalSet) recordEqual(id raft.ServerID, index uint64) {
	s.removeIf(id, func(r rival) bool { return index > r.seenAt })
}

func (s *rivalSet) removeIf(id raft.ServerID, isRepaired func(rival) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if r, found := s.rivals[id]; found && isRepaired(r) {
		delete(s.rivals, id)
		s.markChanged()
	}
}

func (s *rivalSet) has(id raft.ServerID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, found := s.rivals[id]
	return found
}

func (s *rivalSet) hasHidden(id raft.ServerID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rivals[id].IsHidden
}

func (s *rivalSet) clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.rivals)
	s.markChanged()
}
